/*
 * A connection within one process.
 *
 * A write copies its bytes, so the two ends share no memory. The bytes arrive in a later iteration of the event loop, as a socket's do:
 * no handler runs inside a call of the other end, and a busy pair cannot starve timers or other connections. After a slow iteration, a
 * few deliveries run as microtasks. Otherwise, in a busy process, a request and its answer would each wait for a long iteration.
 */
import {
  type ByteStream,
  type ByteStreamHandlers,
  type Clock,
  copyBytes,
  invariant,
  MIB,
} from "@holdfast/environment/internal";

/** A writer is told to stop when more than this is undelivered; sockets have the same limit. */
const QUEUE_HIGH_BYTES = MIB;

/** An event loop iteration of this many milliseconds counts as slow. */
const SLOW_ITERATION_MS = 100;

/** After a slow iteration, this many deliveries in each direction run as microtasks. */
const HURRIED_MAX = 4;

/** The properties that both ends have. */
export type PairOptions = Pick<ByteStream, "needsNoHeartbeat">;

/** Returns the two ends of a new connection. */
export function streamPair(
  clock: Pick<Clock, "now" | "yield">,
  options: PairOptions = {},
): readonly [ByteStream, ByteStream] {
  const near = new PairedStream(clock, options);
  return [near, near.other];
}

class PairedStream implements ByteStream {
  readonly peer = "this process";
  readonly needsNoHeartbeat: boolean;
  readonly other: PairedStream;
  readonly #clock: Pick<Clock, "now" | "yield">;
  readonly #inbox: Uint8Array[] = [];
  #inboxBytes = 0;
  #handlers: ByteStreamHandlers | undefined;
  /** `ending`: the other end has closed, and its last bytes are still to be delivered. `closing`: only `closed` is still to be called. */
  #state: "open" | "ending" | "closing" | "closed" = "open";
  #isFull = false;
  #isScheduled = false;
  #hurriedLeft = 0;

  constructor(clock: Pick<Clock, "now" | "yield">, options: PairOptions, other?: PairedStream) {
    this.needsNoHeartbeat = options.needsNoHeartbeat ?? false;
    this.#clock = clock;
    this.other = other ?? new PairedStream(clock, options, this);
  }

  get queuedBytes(): number {
    return this.other.#inboxBytes;
  }

  start(handlers: ByteStreamHandlers): void {
    invariant(this.#handlers === undefined, "a stream is started once");
    this.#handlers = handlers;
    this.#schedule();
  }

  write(bytes: Uint8Array): boolean {
    if (this.#state !== "open") return false;
    if (bytes.length > 0) this.other.#enqueue(copyBytes(bytes));
    this.#isFull ||= this.queuedBytes > QUEUE_HIGH_BYTES;
    return !this.#isFull;
  }

  close(): void {
    if (this.#state === "closed") return;
    this.#state = "closing";
    this.#schedule();
    if (this.other.#state !== "open") return;
    this.other.#state = "ending";
    this.other.#schedule();
  }

  /** Written bytes are at the other end already, so there is nothing to cut off. */
  destroy(): void {
    this.close();
  }

  #enqueue(bytes: Uint8Array): void {
    this.#inbox.push(bytes);
    this.#inboxBytes += bytes.length;
    this.#schedule();
  }

  #schedule(): void {
    const handlers = this.#handlers;
    if (this.#isScheduled || handlers === undefined) return;
    this.#isScheduled = true;
    // An error of a handler is a defect. It stays unhandled, as in a socket's callback.
    if (this.#hurriedLeft > 0) {
      this.#hurriedLeft -= 1;
      return void Promise.resolve().then(() => this.#deliver(handlers));
    }
    const beganMs = this.#clock.now();
    void this.#clock.yield().then(() => {
      if (this.#clock.now() - beganMs >= SLOW_ITERATION_MS)
        this.#hurriedLeft = this.other.#hurriedLeft = HURRIED_MAX;
      this.#deliver(handlers);
    });
  }

  #deliver(handlers: ByteStreamHandlers): void {
    this.#isScheduled = false;
    this.#inboxBytes = 0;
    for (const bytes of this.#inbox.splice(0)) if (this.#state !== "closing") handlers.data(bytes);
    if (this.#state === "open") return this.other.#resume();
    // If a handler has closed an end just now, the next delivery reports that.
    if (this.#isScheduled) return;
    this.#state = "closed";
    handlers.closed();
  }

  #resume(): void {
    if (!this.#isFull) return;
    this.#isFull = false;
    this.#handlers?.drained();
  }
}
