/*
 * Whole reads and writes over one file descriptor.
 */
import { readSync, writeSync } from "node:fs";

/** A range of memory and the place on the device it belongs to. */
export interface Transfer {
  readonly verb: "read" | "write";
  readonly descriptor: number;
  readonly bytes: Uint8Array;
  /** Byte offset on the device. */
  readonly position: number;
}

/** Transfers the whole range, in as many calls of `some` as it takes; rejects at the end of the file. */
export async function transferWhole(
  transfer: Transfer,
  some: (descriptor: number, bytes: Uint8Array, position: number) => Promise<number>,
): Promise<void> {
  const { descriptor, bytes, position } = transfer;
  for (let done = 0; done < bytes.length;) {
    const count = await some(descriptor, done === 0 ? bytes : bytes.subarray(done), position + done);
    if (count === 0) throw endedEarly(transfer, done);
    done += count;
  }
}

/** Transfers the whole range on the calling thread. */
export function transferNow(transfer: Transfer): void {
  const { verb, descriptor, bytes, position } = transfer;
  for (let done = 0; done < bytes.length;) {
    const count =
      verb === "read"
        ? readSync(descriptor, bytes, done, bytes.length - done, position + done)
        : writeSync(descriptor, bytes, done, bytes.length - done, position + done);
    if (count === 0) throw endedEarly(transfer, done);
    done += count;
  }
}

/** No progress would repeat itself for ever. */
function endedEarly({ verb, bytes }: Transfer, done: number): Error {
  return new Error(`the ${verb} ended after ${done} of ${bytes.length} bytes`);
}
