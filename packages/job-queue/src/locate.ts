/* Finds a job by its id. */
import type { TextReads } from "@holdfast/item-store/internal";
import {
  completedKey,
  type Ending,
  failedKey,
  isReadyKey,
  keyAt,
  numberIn,
  parsed,
  type Placed,
  type Pointer,
  pointerKey,
  wokenKey,
} from "./records.ts";
import type { Head } from "./states.ts";

/** The longest id of a job, in characters. At three bytes for each character, an id still fits a key. */
export const ID_LENGTH_MAX = 256;

/** The longest name of a schedule, in characters. With the time of a tick it makes an id. */
export const SCHEDULE_NAME_LENGTH_MAX = 200;

/** The states of a job. */
export const JOB_STATES = ["waiting", "delayed", "active", "failed", "completed"] as const;

/** One of {@link JOB_STATES}. */
export type JobState = (typeof JOB_STATES)[number];

/** A job, with its last record if it has ended. */
export interface Located extends Placed {
  readonly ending?: Ending | undefined;
}

/** Undefined if there is no such job, or it lacks its pointer. Outside of a transaction also if it has moved between two reads. */
export async function locate(items: TextReads, id: string): Promise<Located | undefined> {
  const keys = [failedKey(id), completedKey(id), wokenKey(id), pointerKey(id)] as const;
  const [failed, completed, woken, pointer] = await items.getMany(keys);
  const ending = parsed<Ending>(failed ?? completed);
  if (ending !== undefined) return { key: keys[failed === undefined ? 1 : 0], ticket: ending.ticket, ending };
  if (woken !== undefined) return { key: wokenKey(id), ticket: parsed(woken) };
  if (pointer === undefined) return undefined;
  const key = keyAt(id, parsed<Pointer>(pointer));
  const [text] = await items.getMany([key]);
  return text === undefined ? undefined : { key, ticket: parsed(text) };
}

/** The state of a job if its key tells it. Otherwise it is waiting or active. */
export function stateByKey({ key, ending }: Located): "failed" | "completed" | "delayed" | undefined {
  if (ending !== undefined) return "failedAtMs" in ending ? "failed" : "completed";
  return key.startsWith("q/later") ? "delayed" : undefined;
}

/** The state of a job whose key does not tell it. */
export function stateByHead({ key, ticket }: Placed, { next, returned }: Head): "waiting" | "active" {
  const isInLine = isReadyKey(key) && numberIn(key) >= (next[ticket.priority ?? 0] ?? 0);
  return isInLine || returned.some((job) => job.key === key) ? "waiting" : "active";
}
