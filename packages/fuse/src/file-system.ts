/*
 * What a mount shows. Calls name paths, versions and cursors, never node numbers, so a new process can answer them without its predecessor's state.
 */

/** The attributes of a file. The content of one version never changes: different content must have a different `version`. */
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

/** The attributes of the file or folder at a path. */
export type Attributes = FileAttributes | { readonly type: "folder" };

/** One name in a folder. */
export interface FolderEntry {
  /** 1 to 1,024 bytes without "/" and NUL, and neither "." nor "..". Other names are logged and left out. */
  readonly name: string;
  /** For a file, the type alone is enough. The mount then calls `stat` for the other attributes. */
  readonly attributes: Attributes | { readonly type: "file" };
  /** The value of `after` that resumes a listing after this entry. Default: the entry's name. */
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

/** The figures that `df` shows for the mount. */
export interface Usage {
  readonly usedBytes: number;
  readonly freeBytes: number;
  readonly fileCount?: number;
}

/**
 * A read-only tree of files. The path of the root is "", and other paths look like "models/llama.gguf".
 *
 * If a method throws an error whose `code` is an errno name, such as "EACCES", the calling program gets that errno. Other errors become EIO.
 */
export interface FileSystem {
  /** Returns the attributes of a path, or undefined if the path does not exist. Never called for the root. */
  stat(path: string, options: CallOptions): Promise<Attributes | undefined>;
  /** Lists the entries of a folder, always in the same order. The mount may stop a long listing early and resume it with `after`. */
  list(
    path: string,
    options: CallOptions & { readonly after: string | undefined },
  ): AsyncIterable<FolderEntry> | Iterable<FolderEntry>;
  /** Opens one version of a file. Resolves with undefined if that version no longer exists. */
  open(path: string, options: CallOptions & { readonly version: string }): Promise<OpenFile | undefined>;
  usage?(options: CallOptions): Promise<Usage>;
}
