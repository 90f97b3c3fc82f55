/* Finds a job by its id. */
import type { TextReads } from "@holdfast/item-store/internal";
import {
  failedKey,
  type Failure,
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

/** The states of a job that is not done. */
export const JOB_STATES = ["waiting", "delayed", "active", "failed"] as const;

/** One of {@link JOB_STATES}. */
export type JobState = (typeof JOB_STATES)[number];

/** A job, with its failure if it has failed. */
export interface Located extends Placed {
  readonly failure?: Failure | undefined;
}

/** Undefined if there is no such job, or it is done, or it lacks its pointer. Outside of a transaction also if it has moved between two reads. */
export async function locate(items: TextReads, id: string): Promise<Located | undefined> {
  const [failed, woken, pointer] = await items.getMany([failedKey(id), wokenKey(id), pointerKey(id)]);
  const failure = parsed<Failure>(failed);
  if (failure !== undefined) return { key: failedKey(id), ticket: failure.ticket, failure };
  if (woken !== undefined) return { key: wokenKey(id), ticket: parsed(woken) };
  if (pointer === undefined) return undefined;
  const key = keyAt(id, parsed<Pointer>(pointer));
  const [text] = await items.getMany([key]);
  return text === undefined ? undefined : { key, ticket: parsed(text) };
}

/** The state of a job if its key tells it. Otherwise it is waiting or active. */
export function stateByKey({ key, failure }: Located): "failed" | "delayed" | undefined {
  if (failure !== undefined) return "failed";
  return key.startsWith("q/later") ? "delayed" : undefined;
}

/** The state of a job whose key does not tell it. */
export function stateByHead({ key, ticket }: Placed, { next, returned }: Head): "waiting" | "active" {
  const isInLine = isReadyKey(key) && numberIn(key) >= (next[ticket.priority ?? 0] ?? 0);
  return isInLine || returned.some((job) => job.key === key) ? "waiting" : "active";
}
