/*
 * The log output of a long-lived process. Writing never blocks, and memory is bounded.
 *
 * The reader of a log may stop reading, its disk may be full or stalled, and a terminal may be stopped with Ctrl-S. None of that may
 * stop a member. So a pipe or a terminal is reopened in non-blocking mode. The flag belongs to the new descriptor, so other
 * programs that write to the same pipe are not affected. A file is written by another thread. If neither is possible, as for a
 * socket of the system's journal, the stream of Node.js is used.
 *
 * Lines that cannot be written are queued in memory up to a limit. Further lines are dropped and counted until the queue is
 * empty. Then the count is logged in place of the missing lines.
 */
import { constants, openSync, write, writeSync } from "node:fs";
import { hasCode, utf8 } from "@holdfast/environment/internal";
import { currentHost } from "@holdfast/host";
import { factsOfDescriptor } from "@holdfast/volume-node";

/** Limit on queued lines, in bytes. Further lines are dropped. */
const WAITING_BYTES_MAX: number = 1024 * 1024;

/** The most bytes of lines that are written to a file in one call. */
const TOGETHER_BYTES_MAX: number = 64 * 1024;

/** A write to a full pipe or disk is retried after this time. */
const RETRY_MS = 100;

/** At exit, the last lines wait this long for a slow reader. */
const LAST_LINES_MS = 500;

/** Receives the number of bytes written, or the error. */
type Done = (error: Error | null | undefined, writtenBytes: number) => void;

/** A writer that does not block this thread. */
interface Writer {
  readonly descriptor: number;
  /** Whether several lines may share a write. A pipe gets one line per write, so that other writers cannot split it. */
  readonly isTogether: boolean;
  readonly write: (bytes: Buffer, done: Done) => void;
}

/** The log of a process. */
export class LogOutput {
  readonly #writer: Writer;
  readonly #onDropped: (count: number) => void;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #inFlight: Buffer | undefined;
  #droppedCount = 0;
  #retry: NodeJS.Timeout | undefined;

  /**
   * @param descriptor - Open for writing. It stays open and keeps its flags, also for other processes that share it.
   * @param onDropped - Called with the number of dropped lines when writing works again, so that the caller can log it.
   */
  constructor(descriptor: number, onDropped: (count: number) => void = () => {}) {
    this.#writer = writerFor(descriptor);
    this.#onDropped = onDropped;
    process.on("exit", () => this.#writeLast());
  }

  /** Writes a line at once if possible. Otherwise the line is queued, or dropped if the queue is full. */
  write(line: string): void {
    const bytes = Buffer.from(utf8.encode(line));
    if (this.#droppedCount > 0 || this.#waitingBytes + bytes.length > WAITING_BYTES_MAX) {
      this.#droppedCount += 1;
      return;
    }
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
    if (this.#retry === undefined) this.#pump();
  }

  #pump(): void {
    while (this.#inFlight === undefined && this.#retry === undefined) {
      const next = this.#take();
      if (next === undefined) return this.#tellDropped();
      this.#inFlight = next;
      this.#writer.write(next, (error, writtenBytes) => this.#written(next, error, writtenBytes));
    }
  }

  #take(): Buffer | undefined {
    const [first] = this.#waiting;
    if (first === undefined || !this.#writer.isTogether) return this.#waiting.shift();
    let count = 0;
    for (let bytes = 0; count < this.#waiting.length && bytes < TOGETHER_BYTES_MAX; count += 1)
      bytes += this.#waiting[count]?.length ?? 0;
    return count === 1 ? this.#waiting.shift() : Buffer.concat(this.#waiting.splice(0, count));
  }

  #written(bytes: Buffer, error: Error | null | undefined, writtenBytes: number): void {
    this.#inFlight = undefined;
    const isFailed = error !== null && error !== undefined;
    const rest = isFailed ? bytes : bytes.subarray(writtenBytes);
    this.#waitingBytes -= bytes.length - rest.length;
    if (rest.length > 0) this.#waiting.unshift(rest);
    if (isFailed) this.#retryLater();
    else if (this.#writer.isTogether) this.#pump();
  }

  #retryLater(): void {
    this.#retry = setTimeout(() => {
      this.#retry = undefined;
      this.#pump();
    }, RETRY_MS);
    this.#retry.unref();
  }

  #tellDropped(): void {
    const count = this.#droppedCount;
    this.#droppedCount = 0;
    if (count > 0) this.#onDropped(count);
  }

  /** At exit, writes the queued lines synchronously, as far as the reader accepts them. */
  #writeLast(): void {
    clearTimeout(this.#retry);
    const sleeper = new Int32Array(new SharedArrayBuffer(4));
    const untilMs = performance.now() + LAST_LINES_MS;
    // Only the queued lines are written here. An asynchronous write that is already in flight is completed by another
    // thread, for which the exiting process waits.
    for (let next = this.#waiting.shift(); next !== undefined;) {
      try {
        next = next.subarray(writeSync(this.#writer.descriptor, next));
        if (next.length === 0) next = this.#waiting.shift();
      } catch (error) {
        if (!hasCode(error, "EAGAIN") || performance.now() > untilMs) return;
        Atomics.wait(sleeper, 0, 0, 10);
      }
    }
  }
}

function writerFor(descriptor: number): Writer {
  if (!currentHost().isPosix) return streamWriter(descriptor);
  if (factsOfDescriptor(descriptor).isFile())
    return {
      descriptor,
      isTogether: true,
      write: (bytes, done) => write(descriptor, bytes, done),
    };
  try {
    const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants;
    const own = openSync(`/proc/self/fd/${descriptor}`, O_WRONLY | O_NONBLOCK | O_NOCTTY);
    return { descriptor: own, isTogether: false, write: (bytes, done) => writeNow(own, bytes, done) };
  } catch {
    // The descriptor cannot be reopened: it is a socket or another user's pipe, or the system is not Linux.
    return streamWriter(descriptor);
  }
}

function streamWriter(descriptor: number): Writer {
  const stream = descriptor === 1 ? process.stdout : process.stderr;
  stream.on("error", () => {});
  const send = (bytes: Buffer, done: Done): void => {
    stream.write(bytes, (error) => done(error, bytes.length));
  };
  return { descriptor, isTogether: true, write: send };
}

function writeNow(descriptor: number, bytes: Buffer, done: Done): void {
  let writtenBytes: number;
  try {
    writtenBytes = writeSync(descriptor, bytes);
  } catch (error) {
    return done(error instanceof Error ? error : new Error(String(error)), 0);
  }
  done(null, writtenBytes);
}
