/* What users see of a watch. */
/// <reference lib="esnext.disposable" preserve="true" />

/** Options of watching a dataset. */
export interface WatchOptions {
  /** Only keys that begin with it. */
  readonly prefix?: Uint8Array | string | undefined;
  /** A position, from any process: the watch begins behind it. By default it begins when it is `ready`. */
  readonly from?: string | undefined;
  /** Ends the watch with `ERR_HOLDFAST_CANCELLED`. */
  readonly signal?: AbortSignal | undefined;
}

/** A put or a deletion. */
export interface WatchEvent<Key = Uint8Array, Value = Uint8Array> {
  readonly key: Key;
  /** Undefined: the key was deleted. */
  readonly value: Value | undefined;
  /** A watch `from` here begins with the next change. */
  readonly position: string;
}

/** The changes of a dataset, for one loop. Leaving the loop ends the watch. */
export interface Watcher<Event = WatchEvent>
  extends AsyncIterableIterator<Event, void, void>, AsyncDisposable {
  /** Resolves with the starting position. The watch has each write that begins afterwards. */
  readonly ready: Promise<string>;
  /** Behind all that the loop has got. Changes of other keys move it too. Undefined until `ready`. */
  readonly position: string | undefined;
  /** The same changes for bulk: as many at a time as have arrived, up to about 256 KiB. */
  pages(): AsyncIterable<readonly Event[]>;
  /** Ends the loop without an error. */
  close(): void;
  /** The same, also while `next` waits. */
  return(): Promise<IteratorResult<Event, void>>;
}
