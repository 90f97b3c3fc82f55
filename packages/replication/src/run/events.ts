/*
 * What a run tells while it goes on. Nobody has to listen, and who listens slowly neither stops the run nor makes it need more memory:
 * of the progress of a dataset only the newest word waits.
 */
import type { DatasetVersion } from "@holdfast/environment";
import type { DatasetOutcome } from "./outcome.ts";

/** Events that wait for a reader at most, progress not counted; the oldest go first. */
const WAITING_EVENTS_MAX = 10_000;

/** Something that happened to one dataset; `path` is its path at the source. The objects of a volume's stores go last, as streams of `main`. */
export type ReplicationEvent =
  /** The steps to be sent are planned. */
  | {
      readonly type: "planned";
      readonly path: string;
      readonly stepsCount: number;
      readonly state: string;
    }
  /** A stream begins. */
  | {
      readonly type: "step";
      readonly path: string;
      readonly from?: DatasetVersion;
      readonly to: DatasetVersion;
    }
  /** Bytes moved, about once a second. */
  | {
      readonly type: "progress";
      readonly path: string;
      readonly to: DatasetVersion;
      readonly bytes: number;
      /** How many it will be; an estimate, and absent where there is none. */
      readonly expectedBytes?: number;
      readonly bytesPerSecond: number;
    }
  /** An attempt has failed, and will be repeated. */
  | {
      readonly type: "retry";
      readonly path: string;
      readonly error: Error;
      readonly waitMs: number;
    }
  /** The replication of this dataset has ended. */
  | { readonly type: "finished"; readonly path: string; readonly outcome: DatasetOutcome };

/** Hands events from the run to one reader. */
export class EventFeed implements AsyncIterable<ReplicationEvent> {
  /** True once somebody reads. */
  isRead = false;
  #isOver = false;
  #error: unknown;
  readonly #waiting: Map<string, ReplicationEvent> = new Map();
  #count = 0;
  #news: PromiseWithResolvers<void> = Promise.withResolvers();

  tell(event: ReplicationEvent): void {
    if (!this.isRead) return;
    this.#count += 1;
    const key = event.type === "progress" ? event.path : `${this.#count}`;
    // The newest word of a dataset stands behind all that was said before it.
    this.#waiting.delete(`${event.type} ${key}`);
    this.#waiting.set(`${event.type} ${key}`, event);
    const [oldest] = this.#waiting.keys();
    if (this.#waiting.size > WAITING_EVENTS_MAX && oldest !== undefined) this.#waiting.delete(oldest);
    this.#news.resolve();
  }

  /** Nothing more will happen; `error` is why the run as a whole did not work. */
  end(error?: unknown): void {
    this.#isOver = true;
    this.#error = error;
    this.#news.resolve();
  }

  [Symbol.asyncIterator](): AsyncIterator<ReplicationEvent> {
    this.isRead = true;
    return this.#read();
  }

  async *#read(): AsyncGenerator<ReplicationEvent> {
    for (;;) {
      for (const [key, event] of this.#waiting) {
        this.#waiting.delete(key);
        yield event;
      }
      if (this.#waiting.size > 0) continue;
      if (this.#error !== undefined) throw this.#error;
      if (this.#isOver) return;
      this.#news = Promise.withResolvers();
      await this.#news.promise;
    }
  }
}
