/* Follows all jobs of a queue. It never leaves out an event: serial numbers show whether an expired watch has lost one. */
import { cancellable, defer, MIB } from "@holdfast/environment/internal";
import { WatchExpiredError } from "@holdfast/item-store";
import { type Decode, decodedEvent, type JobEvent, type StoredEvent } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import type { Scope } from "../handle/scope.ts";
import type { Feed, Subscriber } from "./feed.ts";
import { Inbox } from "./inbox.ts";

/** The dependencies of a {@link QueueFollower}. */
export interface QueueFollowerParts {
  readonly scope: Pick<Scope, "isClosing">;
  readonly identity: { readonly name: string };
}

type EventSource = Pick<Feed, "subscribe" | "position" | "catchUp">;

/** An event, or the place at which a new watch has begun. */
type Entry =
  | { readonly serial: number; readonly event: StoredEvent; readonly sizeBytes: number }
  | { readonly resumed: Promise<number>; readonly expiry: unknown };

/** The maximum size of the events buffered for a slow consumer. It equals the change log of the largest database. */
const UNREAD_BYTES_MAX = 64 * MIB;

/** The approximate size of an event in memory, without its texts. */
const EVENT_BYTES = 128;

/** A CPU-bound consumer yields to the event loop at this interval, so that the feed keeps reading. */
const TIME_SLICE_MS = 10;

const WHAT = "the stream of events";

/** Subscribes to all jobs on construction. The start is ordered with the other calls on the queue. */
export class QueueFollower implements Subscriber {
  readonly begun: Promise<number>;
  readonly inbox: Inbox<Entry>;
  readonly #feed: EventSource;
  readonly #dataset: string;
  readonly #signal: AbortSignal | undefined;
  #unreadBytes = 0;

  constructor({ scope, identity }: QueueFollowerParts, feed: EventSource, signal: AbortSignal | undefined) {
    this.#feed = feed;
    this.#dataset = identity.name;
    this.#signal = signal;
    this.inbox = new Inbox(scope, signal, WHAT);
    this.inbox.open(feed.subscribe(this));
    this.begun = this.#position();
  }

  receive(serial: number, event: StoredEvent): void {
    const sizeBytes = EVENT_BYTES + Object.values(event).join().length;
    this.#unreadBytes += sizeBytes;
    if (this.#unreadBytes > UNREAD_BYTES_MAX)
      this.fail(new WatchExpiredError({ dataset: this.#dataset, reason: "trimmed" }));
    else this.inbox.push({ serial, event, sizeBytes });
  }

  miss(expiry: unknown): void {
    this.inbox.push({ resumed: this.#position(), expiry });
  }

  fail(error: unknown): void {
    this.inbox.fail(error);
  }

  async catchUp(): Promise<void> {
    await this.#feed.catchUp();
    await this.inbox.drained();
  }

  interrupt(): void {
    this.inbox.close();
  }

  async *events<Result>(decode: Decode): AsyncGenerator<JobEvent<Result>, void, void> {
    const { inbox } = this;
    using _ = defer(() => inbox.close());
    try {
      let formerSerial = await this.begun;
      let [lastSerial, yieldedAtMs] = [formerSerial, nodeClock.now()];
      for (let entry = await inbox.next(); entry !== undefined; entry = await inbox.next()) {
        if ("resumed" in entry) {
          formerSerial = await entry.resumed;
          if (formerSerial !== lastSerial) throw entry.expiry;
          continue;
        }
        this.#unreadBytes -= entry.sizeBytes;
        if (entry.serial <= formerSerial) continue;
        lastSerial = entry.serial;
        yield decodedEvent<Result>(entry.event, decode);
        if (nodeClock.now() - yieldedAtMs < TIME_SLICE_MS) continue;
        await nodeClock.yield();
        yieldedAtMs = nodeClock.now();
      }
    } catch (error) {
      // A stream that was closed ends without an error, even if it had not begun.
      if (!inbox.isClosed) throw error;
    }
  }

  #position(): Promise<number> {
    const position = cancellable(this.#feed.position(this.#signal), this.#signal, WHAT);
    position.catch((error: unknown) => this.fail(error));
    return position;
  }
}
