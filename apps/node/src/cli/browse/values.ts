/* Values in readable form: JSON, structured values, text or bytes. */
import { isUtf8 } from "node:buffer";
import { StringDecoder } from "node:string_decoder";
import { visibleJson } from "@holdfast/environment/internal";
import { type Content, markup } from "@holdfast/http";
import { shortened } from "@holdfast/monitoring";
import { TYPES_FIELD } from "@holdfast/records";
import { problemOfItem, toTypedJson } from "@holdfast/values";
import { isShownItem } from "../input/shown-item.ts";
import { inspected } from "../output/inspected.ts";
import { NUMBER_BYTES_MAX, structuredValueOf } from "../output/structured-text.ts";
import { shownText } from "./stored-text.ts";
import type { ShownValue } from "./view.ts";

/** How much of a value is shown. */
interface Room {
  readonly lengthMax: number;
  /** The most bytes that are shown of a value that is not text. */
  readonly bytesMax: number;
  readonly hasLines: boolean;
}

/** How much of a value is shown in a cell of a table. */
export const IN_CELL: Room = { lengthMax: 60, bytesMax: 24, hasLines: false };

/** How much of a value is shown in a list: about two lines of a wide window. */
export const IN_LIST: Room = { lengthMax: 200, bytesMax: 24, hasLines: false };

/** For a value that has a page of its own: as much as a browser lays out without delay. */
export const ALONE: Room = { lengthMax: 65_536, bytesMax: 4096, hasLines: true };

/** Deeper levels are not indented further. */
const INDENTS_MAX = 32;

const AMBIGUOUS =
  /^(?:|true|false|null|NaN|-?Infinity|-?\d[\d.e+-]*n?|\d{4}-[\d-]+T[\d:.]+Z)$|^[\s"'`[{]|\s$/;
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;
const LITERAL =
  /("(?:[^"\\]|\\.)*"?|'(?:[^'\\]|\\.)*'?|`(?:[^`\\]|\\.)*`?|-?\b\d[\w.:+-]*|\b(?:true|false|null|undefined)\b)/;

/** @param encoding - What programs have recorded for the dataset. */
export function shownBytes(value: Uint8Array, room: Room, encoding: string | undefined): ShownValue {
  const sizeBytes = value.length;
  const mayBeStructured = encoding === "json" || (encoding === undefined && sizeBytes > NUMBER_BYTES_MAX);
  const structured = mayBeStructured ? structuredValueOf(value) : undefined;
  if (structured !== undefined) return { ...shownRecord(structured, room), format: "structured", sizeBytes };
  if (!isUtf8(value) || (encoding !== "text" && value.includes(0)))
    return { ...hexOf(value, room), sizeBytes };
  // A character takes up to four bytes, so a truncated text still has enough characters to fill `room.lengthMax`.
  const text = new StringDecoder().write(value.subarray(0, 4 * room.lengthMax));
  if (encoding === "text" || problemOfItem("json", { key: new Uint8Array(), value }) !== undefined)
    return { ...cut(text, room, shownText), format: "text", sizeBytes };
  const { content, isCut } = cut(spacedJson(text, room), room, coloured);
  return { content, isCut: isCut || sizeBytes > 4 * room.lengthMax, format: "JSON", sizeBytes };
}

/** A decoded value, as Node.js prints it. */
export function shownRecord(value: unknown, room: Room): ShownValue {
  const layout = room.hasLines ? { breakLength: 60 } : { breakLength: Infinity, compact: true };
  const text = inspected(value, {
    depth: Infinity,
    maxArrayLength: room.lengthMax,
    maxStringLength: room.lengthMax,
    ...layout,
  });
  return cut(text, room, coloured);
}

/** A field in a table. Text has quotes only if it could be taken for something else. */
export function shownField(value: unknown): Content {
  if (value === undefined) return false;
  const isPlain = typeof value === "string" && !AMBIGUOUS.test(value);
  return (isPlain ? cut(value, IN_CELL, shownText) : shownRecord(value, IN_CELL)).content;
}

/** A whole record, in JSON that `put` takes. One with types is an item that names them, and so is one that looks like an item. */
export function recordJson(key: string, record: unknown): string {
  const { plain, notes } = toTypedJson(record);
  const isBare = notes.length === 0 && !isShownItem(plain);
  const shown = isBare ? plain : { key, value: plain, [TYPES_FIELD]: Object.fromEntries(notes) };
  return `${visibleJson(JSON.stringify(shown, undefined, 2))}\n`;
}

/** An array, a set, a map or a typed array. */
export function isIterable(value: unknown): value is Iterable<unknown> {
  return typeof value === "object" && value !== null && Symbol.iterator in value;
}

/** The first bytes of an object, which may end within a character. */
export function shownBeginning(bytes: Uint8Array, sizeBytes: number): ShownValue {
  if (bytes.length === sizeBytes) return shownBytes(bytes, ALONE, "none");
  const whole = bytes.subarray(0, Buffer.byteLength(new StringDecoder().write(bytes)));
  return { ...shownBytes(whole, ALONE, "none"), sizeBytes, isCut: true };
}

function cut(text: string, { lengthMax, hasLines }: Room, show: (line: string) => Content): ShownValue {
  const kept = shortened(text, lengthMax);
  const lines = hasLines ? kept.split("\n") : [kept];
  return { content: lines.map((line, at) => [at > 0 && markup`<br>`, show(line)]), isCut: kept !== text };
}

/** Changes only the white space. Parsing and printing would round long numbers. */
function spacedJson(json: string, { hasLines }: Room): string {
  let depth = 0;
  const gap = (step: number): string => {
    depth += step;
    return hasLines ? `\n${"  ".repeat(Math.min(depth, INDENTS_MAX))}` : " ";
  };
  return json.replaceAll(JSON_TOKEN, (token) => {
    if (token === "{" || token === "[") return token + gap(1);
    if (token === "}" || token === "]") return gap(-1) + token;
    if (token === ",") return token + gap(0);
    return token === ":" ? ": " : token.trim();
  });
}

function coloured(line: string): Content {
  return line.split(LITERAL).map((part, at, parts) => {
    if (at % 2 === 0 || parts[at + 1]?.startsWith(":") === true) return shownText(part);
    return markup`<span class="${/^["'`]/.test(part) ? "string" : "scalar"}">${shownText(part)}</span>`;
  });
}

function hexOf(value: Uint8Array, { bytesMax, hasLines }: Room): ShownValue {
  const bytes = Buffer.from(value.subarray(0, bytesMax));
  const isCut = value.length > bytesMax;
  if (!hasLines) return { format: "bytes", isCut, content: [pairsOf(bytes), isCut && "…"] };
  const content = Array.from({ length: Math.ceil(bytes.length / 16) }, (_, at) => {
    const line = bytes.subarray(16 * at, 16 * at + 16);
    const letters = line.toString("latin1").replaceAll(/[^ -~]/g, ".");
    return markup`<span class="scalar">${(16 * at).toString(16).padStart(4, "0")}</span>  ${pairsOf(line).padEnd(48)} <span class="string">${letters}</span><br>`;
  });
  return { format: "bytes", isCut, content: markup`<span class="dump" tabindex="0">${content}</span>` };
}

function pairsOf(bytes: Buffer): string {
  return bytes.toString("hex").replaceAll(/../g, "$& ");
}
