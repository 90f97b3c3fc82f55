import type { Readable, Writable } from "node:stream";

/** The standard input and output of a program on a host. A socket may be both. */
export interface Channel {
  readonly input: Writable;
  /** It must end when the program ends. */
  readonly output: Readable;
}
