/*
 * Whole reads and writes over one file descriptor, out of a pool's memory.
 *
 * The callback interface of `node:fs` on a raw descriptor: no object per request beside its promise.
 */
import { close, fdatasync, open, read, readSync, write, writeSync } from "node:fs";
import { promisify } from "node:util";

/** Opens a file with the flags of open(2). */
export const openDescriptor: (path: string, flags: number) => Promise<number> = promisify(
  (path: string, flags: number, done: (error: Error | null, descriptor: number) => void) =>
    open(path, flags, done),
);

/** Closes a descriptor. */
export const closeDescriptor: (descriptor: number) => Promise<void> = promisify(
  (descriptor: number, done: (error: Error | null) => void) => close(descriptor, done),
);

/** fdatasync(2). */
export const syncDescriptor: (descriptor: number) => Promise<void> = promisify(
  (descriptor: number, done: (error: Error | null) => void) => fdatasync(descriptor, done),
);

/** A range of memory and the place on the device it belongs to. */
export interface Transfer {
  readonly descriptor: number;
  readonly memory: Uint8Array;
  readonly start: number;
  readonly lengthBytes: number;
  /** Byte offset on the device. */
  readonly position: number;
}

/** Reads the whole range, in as many system calls as it takes; rejects at the end of the file. */
export function readWhole(transfer: Transfer): Promise<void> {
  return transferWhole(transfer, "read", read);
}

/** Writes the whole range, in as many system calls as it takes. */
export function writeWhole(transfer: Transfer): Promise<void> {
  return transferWhole(transfer, "write", write);
}

/** Reads or writes the whole range on the calling thread. */
export function transferNow(transfer: Transfer, verb: "read" | "write"): void {
  const { descriptor, memory, start, lengthBytes, position } = transfer;
  for (let done = 0; done < lengthBytes;) {
    const count =
      verb === "read"
        ? readSync(descriptor, memory, start + done, lengthBytes - done, position + done)
        : writeSync(descriptor, memory, start + done, lengthBytes - done, position + done);
    if (count === 0) throw endedEarly(verb, { done, lengthBytes });
    done += count;
  }
}

/** No progress would repeat itself for ever. */
function endedEarly(
  verb: string,
  { done, lengthBytes }: Readonly<Record<"done" | "lengthBytes", number>>,
): Error {
  return new Error(`the ${verb} ended after ${done} of ${lengthBytes} bytes`);
}

type SystemCall = (
  descriptor: number,
  memory: Uint8Array,
  start: number,
  length: number,
  position: number,
  done: (error: Error | null, count: number) => void,
) => void;

function transferWhole(transfer: Transfer, verb: string, call: SystemCall): Promise<void> {
  const { descriptor, memory, start, lengthBytes, position } = transfer;
  return new Promise((resolve, reject) => {
    let done = 0;
    next();

    function next(): void {
      call(descriptor, memory, start + done, lengthBytes - done, position + done, (error, count) => {
        if (error !== null) return reject(error);
        if (count === 0) return reject(endedEarly(verb, { done, lengthBytes }));
        done += count;
        return done < lengthBytes ? next() : resolve();
      });
    }
  });
}
