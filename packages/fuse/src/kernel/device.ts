import { closeSync, writevSync } from "node:fs";
import { constants } from "node:os";
import { type Errno, errnoOf } from "../errno.ts";

/** The request has been answered already, or the mount is gone. */
const TOO_LATE: ReadonlySet<Errno> = new Set(["ENOENT", "ENODEV"]);

/** An open /dev/fuse. Any process that shares it may reply to a request; the first reply counts. */
export class Device {
  readonly descriptor: number;
  /** `fuse_out_header`. */
  readonly #header: Buffer = Buffer.alloc(16);
  #isClosed = false;

  constructor(descriptor: number) {
    this.descriptor = descriptor;
  }

  /** Replies with a body or an error. It never waits. */
  reply(unique: bigint, outcome: Uint8Array | Errno): void {
    // The descriptor's number may belong to another file by now.
    if (this.#isClosed) return;
    const header = this.#header;
    const isError = typeof outcome === "string";
    header.writeUInt32LE(header.length + (isError ? 0 : outcome.length), 0);
    header.writeInt32LE(isError ? -constants.errno[outcome] : 0, 4);
    header.writeBigUInt64LE(unique, 8);
    try {
      writevSync(this.descriptor, isError || outcome.length === 0 ? [header] : [header, outcome]);
    } catch (error) {
      if (!TOO_LATE.has(errnoOf(error))) throw error;
    }
  }

  /** When the last process closes the device, the kernel fails all requests of the mount. */
  close(): void {
    if (!this.#isClosed) closeSync(this.descriptor);
    this.#isClosed = true;
  }
}
