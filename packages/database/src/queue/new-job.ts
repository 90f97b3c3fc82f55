/* Builds a job from the arguments of `add`. */
import { isTypeError, type OptionChecks, optionsOf } from "@holdfast/environment/internal";
import type { KeepRule, KeepRuleName, NamedRules, NewJob, Rules } from "@holdfast/job-queue/internal";
import { randomId } from "./job-ids.ts";
import type { JobValues } from "./job-values.ts";
import { DURATION_MS_MAX, type JobOptions, type JobRules } from "./options.ts";

/** The result of `add`. */
export interface AddedJob {
  readonly id: string;
  /** False if the id was taken, and nothing was added. */
  readonly isNew: boolean;
}

const DEFAULT_ATTEMPTS = 3;

const DEFAULT_BACKOFF_MS = 1000;

const RETRY_RULES = ["attempts", "backoffMs"] as const;

const KEEP_RULES = ["keepIdMs", "keepCompleted", "keepFailed"] as const;

const NO_RULE = { keepIdMs: 0, keepCompleted: false, keepFailed: true } as const;

/** The error message for a call with BullMQ's signature. */
export const NO_NAME: string = "add takes (data, options), not (name, data, options): a job has no name";

/**
 * Checks the options of `add`. If `data` is a string, invalid options suggest BullMQ's `add(name, data)`, so the error
 * gets a hint.
 */
export function addOptionsOf<T extends JobOptions>(
  data: unknown,
  options: T | undefined,
  checks: OptionChecks<T>,
): T {
  try {
    return optionsOf<T>(options, checks);
  } catch (cause) {
    if (typeof data !== "string" || !isTypeError(cause)) throw cause;
    throw new TypeError(`${cause.message} (${NO_NAME})`, { cause });
  }
}

/** @throws TypeError for data that cannot be stored. */
export function newJob(
  data: unknown,
  options: JobOptions,
  {
    defaults,
    values,
    nowMs,
  }: { readonly defaults: JobRules; readonly values: JobValues; readonly nowMs: number },
): NewJob {
  const { delayMs = 0, id, replace = false, runAgain = false } = options;
  if (id === undefined && (replace || runAgain))
    throw new TypeError(`${replace ? "replace" : "runAgain"} needs the option id, which names the other job`);
  return {
    id: id ?? randomId(nowMs),
    rules: rulesOf(options, defaults),
    dueAtMs: Math.ceil(nowMs + delayMs),
    text: values.encode("data", data),
    // False flags are omitted, to keep the request small.
    isDelayed: delayMs > 0 || undefined,
    isNamed: id !== undefined || undefined,
    replaces: replace || undefined,
    runsAgain: runAgain || undefined,
  };
}

/** The rules of a job, with the defaults of its handle. */
export function rulesOf(own: JobRules, defaults: JobRules): Rules {
  const unset = RETRY_RULES.filter((name) => (own[name] ?? defaults[name]) === undefined);
  const declined = declinedIn(own, defaults);
  const timeoutMs = own.timeoutMs ?? defaults.timeoutMs;
  return {
    attempts: own.attempts ?? defaults.attempts ?? DEFAULT_ATTEMPTS,
    backoffMs: own.backoffMs ?? defaults.backoffMs ?? DEFAULT_BACKOFF_MS,
    keepIdMs: own.keepIdMs ?? defaults.keepIdMs ?? 0,
    priority: (own.priority ?? defaults.priority) || undefined,
    // JSON has no Infinity.
    timeoutMs: timeoutMs && Math.min(timeoutMs, DURATION_MS_MAX),
    keepCompleted: copyOf(own.keepCompleted ?? defaults.keepCompleted),
    keepFailed: copyOf(own.keepFailed ?? defaults.keepFailed),
    unset: unset.length === 0 ? undefined : unset,
    declined: declined.length === 0 ? undefined : declined,
  };
}

/** The rules that a worker of this handle stores with the queue. Undefined if it names none. */
export function namedRulesOf(defaults: JobRules): NamedRules | undefined {
  const { attempts, backoffMs, timeoutMs, keepIdMs, keepCompleted, keepFailed } = defaults;
  if ((attempts ?? backoffMs ?? timeoutMs ?? keepIdMs ?? keepCompleted ?? keepFailed) === undefined)
    return undefined;
  const hasNoLimit = timeoutMs === Infinity;
  return {
    attempts,
    backoffMs,
    timeoutMs: hasNoLimit ? undefined : timeoutMs,
    keepIdMs,
    keepCompleted: copyOf(keepCompleted),
    keepFailed: copyOf(keepFailed),
    declined: [...declinedIn({}, defaults), ...(hasNoLimit ? (["timeoutMs"] as const) : [])],
  };
}

/** A copy of the rules that a handle was opened with. */
export function defaultsOf(given: JobRules): JobRules {
  const { keepCompleted, keepFailed } = given;
  return {
    ...given,
    keepCompleted: copyOf(keepCompleted) ?? keepCompleted,
    keepFailed: copyOf(keepFailed) ?? keepFailed,
  };
}

function declinedIn(own: JobRules, defaults: JobRules): readonly KeepRuleName[] {
  return KEEP_RULES.filter((name) => (own[name] ?? defaults[name]) === NO_RULE[name]);
}

/** Copies a rule, because the program may change its object after validation. */
function copyOf(rule: KeepRule | boolean | undefined): KeepRule | undefined {
  return typeof rule === "object" ? { ageMs: rule.ageMs, count: rule.count } : undefined;
}
