/* Turns what a handler returns, reports or throws into what a queue stores. */
import { inspect } from "node:util";
import { KIB, messageOf, MIB } from "@holdfast/environment/internal";
import type { Outcome, Reason } from "@holdfast/job-queue/internal";
import { DelayedError, RateLimitError, UnrecoverableError } from "./handler-errors.ts";
import type { JobValues } from "./job-values.ts";

/** A result is sent in a step and then to every process that follows the queue. Progress is stored inside the job's ticket. */
const BYTES_MAX = { result: MIB, progress: 8 * KIB } as const;

/** The most characters that are kept of a message, of a stack, and of all causes. */
const REASON_LENGTH_MAX = 2000;

/** The most characters that are kept of a name and of a code. */
const NAME_LENGTH_MAX = 100;

const CAUSES_MAX = 8;

/**
 * Serializes a handler's result.
 * @throws {@link UnrecoverableError} if it cannot be stored: the job has had its effect, so it must not run again.
 */
export function resultTextOf(result: unknown, values: JobValues): string | undefined {
  try {
    return result === undefined ? undefined : boundedTextOf(result, "result", values);
  } catch (cause) {
    throw new UnrecoverableError(
      `the handler has returned, but its result cannot be stored: ${messageOf(cause)}`,
      { cause },
    );
  }
}

/**
 * Serializes a progress report.
 * @throws TypeError or RangeError if it cannot be stored.
 */
export function progressTextOf(progress: unknown, values: JobValues): string {
  return boundedTextOf(progress, "progress", values);
}

/**
 * Converts a thrown value to an outcome. A handler may throw anything, including an error of another realm or of
 * another copy of this package.
 */
export function outcomeOf(thrown: unknown): Outcome {
  const holdsQueue = thrown instanceof RateLimitError;
  if (holdsQueue || thrown instanceof DelayedError)
    return { type: "delayed", delayMs: thrown.facts.delayMs, holdsQueue };
  const { stack, name, code, cause } = fieldsOf(thrown);
  const causes = causesOf(thrown).map((each) =>
    describeThrown(each).slice(0, REASON_LENGTH_MAX / CAUSES_MAX),
  );
  return {
    type: "threw",
    reason: {
      error: summaryOf(thrown).slice(0, REASON_LENGTH_MAX),
      ...(typeof name === "string" && name !== "Error" && { errorName: name.slice(0, NAME_LENGTH_MAX) }),
      ...(typeof code === "string" && { errorCode: code.slice(0, NAME_LENGTH_MAX) }),
      ...(typeof code === "number" && Number.isFinite(code) && { errorCode: code }),
      ...(typeof stack === "string" && { stack: stackWith(stack, cause) }),
      ...(causes.length > 0 && { causes }),
    },
    isFinal: code === "ERR_HOLDFAST_UNRECOVERABLE" || name === "UnrecoverableError",
  };
}

/** True if a closed handle has caused an error. */
export function comesFromClose(thrown: unknown): boolean {
  return [thrown, ...causesOf(thrown)].some((error) => fieldsOf(error)["code"] === "ERR_HOLDFAST_CLOSED");
}

/** The characters that an outcome adds to a request, roughly. */
export function lengthOf(outcome: Outcome): number {
  if (outcome.type === "done") return outcome.result?.length ?? 0;
  return "reason" in outcome ? JSON.stringify(outcome.reason).length : 0;
}

/** Rebuilds an Error from a stored failure reason. */
export function errorOf({
  error,
  errorName: name,
  errorCode: code,
  stack = `${name ?? "Error"}: ${error}`,
  causes,
}: Reason): Error {
  return Object.assign(
    new Error(error),
    { stack },
    name !== undefined && { name },
    code !== undefined && { code },
    causes && { causes },
  );
}

function boundedTextOf(value: unknown, name: keyof typeof BYTES_MAX, values: JobValues): string {
  const text = values.encode(name, value);
  // The marks of types do not count, so that a program can compute the size.
  const [sizeBytes, bytesMax] = [Buffer.byteLength(text.trimEnd()), BYTES_MAX[name]];
  if (sizeBytes > bytesMax)
    throw new RangeError(`${name} must have at most ${bytesMax} bytes as JSON, not ${sizeBytes}`);
  return text;
}

/**
 * The message to store. An `AggregateError` without a message, as from a refused connection to a host with two
 * addresses, gets the messages of its members.
 */
function summaryOf(thrown: unknown): string {
  const members = fieldsOf(thrown)["message"] === "" ? membersOf(thrown) : [];
  return members.length === 0 ? describeThrown(thrown) : members.map(describeThrown).join("; ");
}

/** Collects the causes of an error, nearest first. Causes may form a cycle. */
function causesOf(thrown: unknown): readonly unknown[] {
  const found = new Set([thrown]);
  for (const error of found)
    for (const next of [fieldsOf(error)["cause"], ...membersOf(error)])
      if (next !== undefined && found.size <= CAUSES_MAX) found.add(next);
  return [...found].slice(1);
}

function membersOf(thrown: unknown): readonly unknown[] {
  const { errors } = fieldsOf(thrown);
  return Array.isArray(errors) ? errors.slice(0, CAUSES_MAX) : [];
}

function describeThrown(thrown: unknown): string {
  const { message, name } = fieldsOf(thrown);
  const text = [thrown, message, name].find((each) => typeof each === "string" && each !== "");
  return typeof text === "string" ? text : inspect(thrown);
}

function fieldsOf(thrown: unknown): Readonly<Record<string, unknown>> {
  return Object(thrown);
}

/**
 * Appends the cause to the stack, since an error such as a failed `fetch` is useless without it. Each gets half of the
 * length limit.
 */
function stackWith(stack: string, cause: unknown): string {
  const whole =
    cause === undefined ? stack : `${stack.slice(0, REASON_LENGTH_MAX / 2)}\ncause: ${inspect(cause)}`;
  return whole.slice(0, REASON_LENGTH_MAX);
}
