/* Makes a job of the arguments of `add`. */
import { randomUUID } from "node:crypto";
import type { NewJob, Rules } from "@holdfast/job-queue/internal";
import { jsonTextOf } from "../json-text.ts";
import type { JobOptions, JobRules } from "./options.ts";

/** The result of `add`. */
export interface AddedJob {
  readonly id: string;
  /** False if the id was taken, and nothing was added. */
  readonly isNew: boolean;
}

const DEFAULT_ATTEMPTS = 3;

const DEFAULT_BACKOFF_MS = 1000;

/** @throws TypeError for data that JSON cannot hold. */
export function newJob(
  data: unknown,
  options: JobOptions,
  { defaults, nowMs }: { readonly defaults: JobRules; readonly nowMs: number },
): NewJob {
  const { delayMs = 0, id, replace = false, runAgain = false } = options;
  if (id === undefined && (replace || runAgain))
    throw new TypeError(`${replace ? "replace" : "runAgain"} needs the option id, which names the other job`);
  return {
    id: id ?? randomId(nowMs),
    rules: rulesOf(options, defaults),
    dueAtMs: Math.ceil(nowMs + delayMs),
    text: jsonTextOf(data, "data"),
    // What is false need not travel.
    isDelayed: delayMs > 0 || undefined,
    isNamed: id !== undefined || undefined,
    replaces: replace || undefined,
    runsAgain: runAgain || undefined,
  };
}

/** The rules of a job, with the defaults of its handle. */
export function rulesOf(own: JobRules, defaults: JobRules): Rules {
  return {
    attempts: own.attempts ?? defaults.attempts ?? DEFAULT_ATTEMPTS,
    backoffMs: own.backoffMs ?? defaults.backoffMs ?? DEFAULT_BACKOFF_MS,
    keepIdMs: own.keepIdMs ?? defaults.keepIdMs ?? 0,
    priority: (own.priority ?? defaults.priority) || undefined,
    timeoutMs: own.timeoutMs ?? defaults.timeoutMs,
  };
}

/** The time, and 80 random bits. Node.js draws the bytes of many UUIDs at once. */
function randomId(nowMs: number): string {
  const uuid = randomUUID();
  return `${nowMs.toString(36)}-${uuid.slice(0, 8)}${uuid.slice(-12)}`;
}
