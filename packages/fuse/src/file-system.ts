/*
 * What a mount shows. Calls name paths, versions and cursors, never node numbers, so a new process can answer them without its predecessor's state.
 */

/** A file. Its bytes never change: other bytes have another version. */
export interface FileAttributes {
  readonly type: "file";
  /** In bytes. */
  readonly size: number;
  /** Any text. Each version of a path has its own inode and page cache. */
  readonly version: string;
  /** Milliseconds since 1970; by default the time of mounting. */
  readonly modifiedMs?: number;
  readonly isExecutable?: boolean;
}

/** What a path names. */
export type Attributes = FileAttributes | { readonly type: "folder" };

/** One name in a folder. */
export interface FolderEntry {
  /** 1 to 1,024 bytes without "/" and NUL, and neither "." nor "..". Other names are logged and left out. */
  readonly name: string;
  /** A file may give its type only; `stat` is then asked for the rest. */
  readonly attributes: Attributes | { readonly type: "file" };
  /** The `after` that continues a listing behind this entry; by default its name. */
  readonly cursor?: string;
}

/** The signal aborts when the answer is no longer needed. */
export interface CallOptions {
  readonly signal: AbortSignal;
}

/** One version of a file, shared by all programs that have it open. */
export interface OpenFile {
  /** Resolves with the count of bytes read, at least 1. Calls may overlap, and never reach past the file's size. */
  read(offset: number, into: Uint8Array, options: CallOptions): Promise<number>;
  close?(): Promise<void>;
}

/** What `df` shows. */
export interface Usage {
  readonly usedBytes: number;
  readonly freeBytes: number;
  readonly fileCount?: number;
}

/**
 * A read-only tree. The root's path is "", others look like "models/llama.gguf".
 *
 * An error whose `code` is the name of an errno, such as "EACCES", reaches the program as that. Any other becomes EIO.
 */
export interface FileSystem {
  /** Undefined if the path names nothing. Never called for the root. */
  stat(path: string, options: CallOptions): Promise<Attributes | undefined>;
  /** The entries of a folder, always in the same order. A long listing is ended early and continued with `after`. */
  list(
    path: string,
    options: CallOptions & { readonly after: string | undefined },
  ): AsyncIterable<FolderEntry> | Iterable<FolderEntry>;
  /** Undefined if that version is gone. */
  open(path: string, options: CallOptions & { readonly version: string }): Promise<OpenFile | undefined>;
  usage?(options: CallOptions): Promise<Usage>;
}
