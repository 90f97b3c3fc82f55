/*
 * The ordered queue of a server's outgoing messages, with flow control.
 *
 * A new folder keeps only 512 KiB of changes for watchers, and a burst would push messages out before the other servers have read them.
 * So the outbox asks them now and then to confirm what they have read, and holds messages back while too much is unconfirmed.
 */
import { Buffer } from "node:buffer";
import { KIB, MIB } from "@holdfast/environment/internal";
import { CommitQueueFullError, WEIGHTS } from "@holdfast/item-store/internal";
import { pendingCalls } from "@holdfast/memory-budget";
import type { Envelope } from "./envelope.ts";

/** Half the size of the change log of a new database. A larger message is sent alone. */
const UNCONFIRMED_BYTES_MAX = 256 * KIB;

/** The maximum size of queued messages. It equals the limit for a handle's pending writes. */
const WAITING_BYTES_MAX = 1024 * MIB;

/** The approximate size of a change without its message. */
const CHANGE_BYTES = 200;

/** The callbacks through which the outbox sends messages. */
export interface Outlet {
  /** Nothing is written before it resolves. */
  readonly ready: Promise<void>;
  /** Writes take effect in the order of the calls. */
  readonly write: (envelope: Envelope) => Promise<void>;
  /** Resolves when all servers have read the earlier writes, and rejects if one is overdue. */
  readonly confirm: () => Promise<void>;
}

/** The outgoing messages of one server. An idle outbox has no timer, and writes nothing. */
export class Outbox {
  readonly #outlet: Outlet;
  #emptied: Promise<unknown>;
  #confirmed: Promise<void> | undefined;
  #isReady = false;
  #waitingBytes = 0;
  /** The weight of the queued messages. They become pending calls only when they are written, so a backlog gets no other call refused. */
  #weight = 0;
  #unconfirmedBytes = 0;
  /** The bytes written since the last request for confirmation. */
  #unaskedBytes = 0;

  constructor(outlet: Outlet) {
    this.#outlet = outlet;
    this.#emptied = outlet.ready.then(() => (this.#isReady = true));
  }

  /** Resolves when the writes of all earlier messages have begun. */
  get emptied(): Promise<unknown> {
    return this.#emptied;
  }

  /** Resolves when the message is written. */
  async send(envelope: Envelope): Promise<void> {
    const sizeBytes = sizeOf(envelope);
    if (this.#waitingBytes > 0 && this.#waitingBytes + sizeBytes > WAITING_BYTES_MAX)
      throw new CommitQueueFullError(this.#waitingBytes, WAITING_BYTES_MAX);
    const weight = WEIGHTS.usual + WEIGHTS.character * envelope.json.length;
    const refusal = pendingCalls.errorOf("socket.io", undefined, this.#weight + weight);
    if (refusal !== undefined) throw refusal;
    // The write starts synchronously if possible, so that a `close` of the handle right afterwards waits for it.
    if (this.#isReady && this.#waitingBytes === 0 && this.#hasRoomFor(sizeBytes))
      return await this.#write(envelope, sizeBytes);
    this.#waitingBytes += sizeBytes;
    this.#weight += weight;
    await new Promise<void>((resolve) => {
      this.#emptied = this.#emptied.then(async () => {
        if (!this.#hasRoomFor(sizeBytes)) await this.#confirmed;
        if (!this.#hasRoomFor(sizeBytes)) await this.#confirm();
        this.#waitingBytes -= sizeBytes;
        this.#weight -= weight;
        resolve(this.#write(envelope, sizeBytes));
      });
    });
  }

  #hasRoomFor(sizeBytes: number): boolean {
    return this.#unconfirmedBytes === 0 || this.#unconfirmedBytes + sizeBytes <= UNCONFIRMED_BYTES_MAX;
  }

  #write(envelope: Envelope, sizeBytes: number): Promise<void> {
    const written = this.#outlet.write(envelope);
    this.#unconfirmedBytes += sizeBytes;
    this.#unaskedBytes += sizeBytes;
    // Confirmation is requested early, so that a steady flow need not wait.
    if (this.#unaskedBytes >= UNCONFIRMED_BYTES_MAX / 2) this.#confirmed = this.#confirm();
    return written;
  }

  async #confirm(): Promise<void> {
    const askedBytes = this.#unaskedBytes;
    this.#unaskedBytes = 0;
    // One server that is stuck must not stop the others. It warns by itself if it has missed messages.
    await Promise.allSettled([this.#outlet.confirm()]);
    this.#unconfirmedBytes -= askedBytes;
  }
}

function sizeOf({ json, binaries }: Envelope): number {
  return binaries.reduce((sum, { length }) => sum + length, CHANGE_BYTES + Buffer.byteLength(json));
}
