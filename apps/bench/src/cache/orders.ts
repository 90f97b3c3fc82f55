export const STORE = "cache";

/** So many readers of one process read an object from its first byte to its last. */
export interface Order {
  readonly name: string;
  readonly sizeBytes: number;
  readonly readers: number;
  /** The URL below which the object lies; without it the readers use the library. */
  readonly base: string | undefined;
}
