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

/** The longest name of a schedule, in characters. The name plus the time of a tick must fit into a job id. */
export const SCHEDULE_NAME_LENGTH_MAX = 200;

/** The states of a job. */
export const JOB_STATES = ["waiting", "delayed", "active", "failed", "completed"] as const;

/** One of {@link JOB_STATES}. */
export type JobState = (typeof JOB_STATES)[number];

/** A job, with its last record if it has ended. */
export interface Located extends Placed {
  readonly ending?: Ending | undefined;
}

/**
 * Finds a job's record by id. Returns undefined if the job does not exist or is not indexed. Outside a transaction, it
 * also does so if the job moves between two reads.
 */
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

/** Derives a job's state from its key. Returns undefined for a waiting or active job. */
export function stateByKey({ key, ending }: Located): "failed" | "completed" | "delayed" | undefined {
  if (ending !== undefined) return "failedAtMs" in ending ? "failed" : "completed";
  return key.startsWith("q/later") ? "delayed" : undefined;
}

/** Uses the head record to distinguish a waiting job from an active one, which the key alone cannot do. */
export function stateByHead({ key, ticket }: Placed, { next, returned }: Head): "waiting" | "active" {
  const isInLine = isReadyKey(key) && numberIn(key) >= (next[ticket.priority ?? 0] ?? 0);
  return isInLine || returned.some((job) => job.key === key) ? "waiting" : "active";
}
