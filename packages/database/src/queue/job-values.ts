/*
 * The data, results and progress of one handle's jobs, as their stored texts (docs/internals/formats/queues.md#values-of-programs).
 *
 * Release 0.7 and a handle with "json" read only the JSON of a text. That is right for a date, whose JSON is its text. It would be wrong for
 * a map, whose JSON is a list of pairs. So such a value waits for format 8, and a handle with "json" refuses to read it.
 */
import { messageOf, wrongType } from "@holdfast/environment/internal";
import { encodeUserJson } from "@holdfast/datasets/internal";
import type { Decode } from "@holdfast/job-queue/internal";
import {
  checkFormat,
  copyOf,
  type FormatState,
  fromMarkedJson,
  isPlainJson,
  lostByJson,
  toMarkedJson,
} from "@holdfast/values";

/** Which value of a job is meant. */
export type ValueName = "data" | "result" | "progress";

/** The encoding of one handle of a queue. */
export interface JobValues {
  /** @throws TypeError that names the field, if the encoding refuses it; `UpgradePendingError`. */
  encode(name: ValueName, value: unknown): string;
  /** @throws TypeError if this handle or this process cannot make a type of the value. */
  readonly decode: Decode;
}

/** The encoding "json". */
export const JSON_VALUES: JobValues = {
  encode: (name, value) => encodeUserJson(name, value, { takesGaps: takesGaps(name) }),
  decode(text) {
    const lost = lostByJson(text, { takesGaps: true });
    if (lost === undefined) return JSON.parse(text);
    throw new TypeError(`a value of a job has ${lost}: open the queue without the encoding "json"`);
  },
};

/** The encoding "structured", on a volume with this format. */
export function structuredValues(format: FormatState): JobValues {
  return {
    encode(name, value) {
      if (isPlainJson(value)) return JSON.stringify(value);
      const copy = copyOf(value, { name, isPassing: true }).value;
      if (copy === undefined) throw wrongType(name, "a value other than undefined, such as null", value);
      const text = toMarkedJson(copy);
      const lost =
        format.olderProcesses === undefined ? undefined : lostByJson(text, { takesGaps: takesGaps(name) });
      checkFormat(format, lost && `${name} has ${lost}`);
      return text;
    },
    decode<Value>(text: string): Value {
      try {
        // The caller declares the type of its values.
        return fromMarkedJson(text) as Value;
      } catch (cause) {
        throw new TypeError(`a value of a job cannot be decoded: ${messageOf(cause)}`, { cause });
      }
    },
  };
}

/** A handler often returns `Promise.all` of calls without results. That must not fail its job after the effect. */
function takesGaps(name: ValueName): boolean {
  return name !== "data";
}
