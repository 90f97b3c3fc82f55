/*
 * Job events for the subscribers (followers) of a queue (Q25 in docs/internals/protocols/queues.md).
 *
 * Each commit overwrites one item with its events and the next serial number. So the log of a watch is their only history, and a queue
 * that nobody has ever followed has no such item.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems, TextReads } from "@holdfast/item-store/internal";
import { type Decode, type Ending, EVENTS_KEY, type Reason, reasonOf, resultKey } from "./records.ts";

/** Something that has happened to a job. `atMs` is its time, in milliseconds since 1970. */
export type JobEvent<Result = unknown> = { readonly id: string; readonly atMs: number } & (
  | { readonly type: "active"; readonly attempt: number }
  | { readonly type: "progress"; readonly progress: unknown }
  | {
      readonly type: "completed";
      readonly result?: Result | undefined;
      /** False if the result was not stored, and so is absent. */
      readonly isKept: boolean;
      /** True if a job that was added with `runAgain` follows under the same id. */
      readonly runsAgain?: true | undefined;
    }
  | ({ readonly type: "retried" } & Reason)
  | ({ readonly type: "failed"; readonly runsAgain?: true | undefined } & Reason)
  | { readonly type: "delayed"; readonly dueAtMs: number }
  | { readonly type: "returned" }
  | {
      readonly type: "removed";
      /** True if `cancel` has removed the job. */
      readonly isCancelled?: true | undefined;
    }
  | { readonly type: "missed" }
);

/** An event whose result or progress is still JSON text. The server never parses the values of programs. */
export type StoredEvent = JobEvent<string>;

/** The events of one commit. */
export type EventBatch = readonly [serial: number, events: readonly StoredEvent[]];

/** Collects the events of one transaction. */
export class Events {
  readonly #items: ProcedureItems;
  readonly #told: StoredEvent[] = [];
  #savedCount = 0;
  #formerSerial: number | undefined;

  constructor(items: ProcedureItems) {
    this.#items = items;
  }

  tell(event: StoredEvent): void {
    this.#told.push(event);
  }

  /** Writes the collected events, if the queue has ever had a subscriber. It may be called again after further events. */
  async save(): Promise<void> {
    if (this.#told.length === this.#savedCount) return;
    this.#savedCount = this.#told.length;
    this.#formerSerial ??= await lastSerialOf(this.#items);
    if (this.#formerSerial === undefined) return;
    this.#items.put(EVENTS_KEY, encodeJson([this.#formerSerial + 1, this.#told] satisfies EventBatch));
  }
}

/** The serial number of the latest batch of events. Undefined if the queue has never had a subscriber. */
export async function lastSerialOf(items: TextReads): Promise<number | undefined> {
  const [text] = await items.getMany([EVENTS_KEY]);
  return text === undefined ? undefined : Number(text.slice(1, text.indexOf(",")));
}

/** Rebuilds the "completed" or "failed" event of a kept job from its record. */
export async function outcomeEventOf(items: TextReads, ending: Ending): Promise<StoredEvent> {
  const { id } = ending.ticket;
  if ("failedAtMs" in ending) return { type: "failed", id, atMs: ending.failedAtMs, ...reasonOf(ending) };
  const [result] = ending.resultLength === undefined ? [] : await items.getMany([resultKey(id)]);
  return { type: "completed", id, atMs: ending.finishedAtMs, isKept: ending.isResultLost !== true, result };
}

/** Decodes the values of a stored event. Each call returns a separate copy of them. */
export function decodedEvent<Result>(event: StoredEvent, decode: Decode): JobEvent<Result> {
  if (event.type === "progress") return { ...event, progress: decode(String(event.progress)) };
  if (event.type !== "completed") return { ...event };
  const { result, ...rest } = event;
  return result === undefined ? rest : { ...rest, result: decode<Result>(result) };
}
