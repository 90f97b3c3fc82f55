/* Keys and values as lines of text. Bytes that are neither text nor a structured value are shown in base64, after a mark. */
import { isUtf8 } from "node:buffer";
import { visible } from "@holdfast/environment";
import type { Entry } from "@holdfast/item-store";
import type { KeyEncoding } from "@holdfast/text";
import { typedText, type ValueReader } from "./structured-text.ts";

const MARK = "base64:";

/** Key and value with a tab between. */
export function itemText(
  { key, value }: Entry,
  keyEncoding: KeyEncoding,
  read: ValueReader,
  isTerminal: boolean = process.stdout.isTTY,
): string {
  return `${keyText(key, keyEncoding, isTerminal)}\t${fieldText(valueText(value, read, isTerminal), isTerminal)}`;
}

/** A key alone. */
export function keyText(
  key: Uint8Array,
  encoding: KeyEncoding,
  isTerminal: boolean = process.stdout.isTTY,
): string {
  return encoding === "utf8" ? fieldText(markedText(key), isTerminal) : Buffer.from(key).toString(encoding);
}

/** A value alone on a terminal, with its lines and tabs. */
export function valueOnTerminal(value: Uint8Array, read: ValueReader): string {
  return `${valueText(value, read, true)
    .split(/\r?\n/)
    .map((line) => line.replaceAll(/[^\t]+/g, visible))
    .join("\n")}\n`;
}

function valueText(value: Uint8Array, read: ValueReader, isTerminal: boolean): string {
  const typed = read.typed(value);
  return typed === undefined ? markedText(value) : typedText(typed, isTerminal);
}

function fieldText(text: string, isTerminal: boolean): string {
  return isTerminal ? visible(text) : text;
}

/** Bytes as text, or in base64 after a mark. */
export function markedText(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes);
  const text = isUtf8(buffer) ? buffer.toString() : undefined;
  // Text that begins with the mark could not be distinguished from marked bytes.
  return text === undefined || text.startsWith(MARK) ? MARK + buffer.toString("base64") : text;
}
