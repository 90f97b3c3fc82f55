/*
 * An exported record is {"key", "value"}, and its value is the stored text. A value with types becomes the text of its JSON, with the types
 * beside it. Any other record that is not UTF-8 is written in base64, and marked with "encoding".
 */
import { isUtf8 } from "node:buffer";
import { MIB } from "@holdfast/environment/internal";
import type { Entry } from "@holdfast/item-store";
import { TYPES_FIELD } from "@holdfast/records";
import type { TypedValue, ValueReader } from "../output/structured-text.ts";

/** One line of an export, or an item for `--json`. */
export interface ExportedRecord {
  readonly key: string;
  readonly value: string;
  /** Present when key and value are in base64. */
  readonly encoding?: "base64";
  /** The types by their paths. Present when the value is not stored as JSON. */
  readonly "holdfast:types"?: Readonly<Record<string, string>>;
}

/** An import reads lines of eight times the longest value, which has at least 1 MiB. The rest is left for the other fields. */
const GROWTH_MAX = 7;

/** The line of an item. */
export function toExported({ key, value }: Entry, read: ValueReader): ExportedRecord {
  const [keyBytes, valueBytes] = [Buffer.from(key), Buffer.from(value)];
  if (isUtf8(keyBytes)) {
    if (isUtf8(valueBytes)) return { key: keyBytes.toString(), value: valueBytes.toString() };
    const typed = read.typed(value);
    if (typed !== undefined && fits(typed, GROWTH_MAX * Math.max(MIB, value.length)))
      return { key: keyBytes.toString(), value: typed.json, [TYPES_FIELD]: Object.fromEntries(typed.notes) };
  }
  return { key: keyBytes.toString("base64"), value: valueBytes.toString("base64"), encoding: "base64" };
}

/** A key in the form of an export. */
export function toExportedKey(key: Buffer): Pick<ExportedRecord, "key" | "encoding"> {
  return isUtf8(key) ? { key: key.toString("utf8") } : { key: key.toString("base64"), encoding: "base64" };
}

/** Each path repeats the names above it, so the notes may be far longer than the value. */
function fits({ json, notes }: TypedValue, lengthMax: number): boolean {
  let length = JSON.stringify(json).length;
  for (const note of notes) {
    if (length > lengthMax) return false;
    length += JSON.stringify(note).length;
  }
  return length <= lengthMax;
}
