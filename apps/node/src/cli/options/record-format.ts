/* An exported record is {"key", "value"}. A record that is not UTF-8 is written in base64, and marked with "encoding". */
import { isUtf8 } from "node:buffer";
import type { Entry } from "@holdfast/item-store";
import { keyText } from "../output/item-text.ts";
import { structuredText } from "../output/structured-text.ts";

/** One line of an export. */
export interface ExportedRecord {
  readonly key: string;
  readonly value: string;
  /** Present when key or value are not UTF-8. */
  readonly encoding?: "base64";
}

/** The line of an item. */
export function toExported({ key, value }: Entry): ExportedRecord {
  const [keyBytes, valueBytes] = [Buffer.from(key), Buffer.from(value)];
  return isUtf8(keyBytes) && isUtf8(valueBytes)
    ? { key: keyBytes.toString("utf8"), value: valueBytes.toString("utf8") }
    : { key: keyBytes.toString("base64"), value: valueBytes.toString("base64"), encoding: "base64" };
}

/** An item for `--json`. */
export interface ShownRecord extends ExportedRecord {
  /** Present for a structured value. An import ignores it. */
  readonly readable?: { readonly key: string; readonly value: string };
}

/** The line of an export, and what its base64 stands for. */
export function toShown(entry: Entry): ShownRecord {
  const [record, value] = [toExported(entry), structuredText(entry.value)];
  return value === undefined
    ? record
    : { ...record, readable: { key: keyText(entry.key, "utf8", false), value } };
}

/** A key in the form of an export. */
export function toExportedKey(key: Buffer): Pick<ExportedRecord, "key" | "encoding"> {
  return isUtf8(key) ? { key: key.toString("utf8") } : { key: key.toString("base64"), encoding: "base64" };
}
