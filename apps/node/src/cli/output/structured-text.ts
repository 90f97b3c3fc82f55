/* Values of the encoding "structured" that are not stored as JSON: finds them, and shows them to people and to scripts. */
import { type DatasetInfo, isCollection } from "@holdfast/item-store/internal";
import { describeDatasets } from "@holdfast/remote";
import {
  copyOf,
  MARK,
  pack,
  shownEncodingOf,
  STRUCTURED,
  toTypedJson,
  type TypeNote,
} from "@holdfast/values";
import type { CommandAccess } from "@holdfast/volume-node";
import { inspected } from "./inspected.ts";

/** A decoded value, and its form in JSON. */
export interface TypedValue {
  readonly value: unknown;
  readonly json: string;
  readonly notes: readonly TypeNote[];
}

/** How the values of one dataset are read. */
export interface ValueReader {
  /** The encoding that the dataset has recorded. */
  readonly encoding: string | undefined;
  /** Undefined if the bytes are shown as they are. */
  typed(bytes: Uint8Array): TypedValue | undefined;
}

/** A binary number of this length may also be a valid structured value, as the float -20.25 is. */
export const NUMBER_BYTES_MAX = 8;

/** For records, and for a dataset that has recorded JSON. */
export const JSON_READER: ValueReader = { encoding: "json", typed: typedValueOf };

const WHOLE_IN_ONE_LINE = {
  depth: Infinity,
  maxArrayLength: Infinity,
  maxStringLength: Infinity,
  breakLength: Infinity,
  compact: true,
};

/** The decoded value; undefined for other bytes, which may begin with the same mark by chance. */
export function structuredValueOf(bytes: Uint8Array): unknown {
  if (bytes[0] !== MARK) return undefined;
  try {
    // The codec would return each Uint8Array within a Buffer as a Buffer.
    return STRUCTURED.decode(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
  } catch {
    // The codec has no other way to say that the bytes are not its own.
    return undefined;
  }
}

/** A value in the form with types, also if JSON could hold it. So an import stores the bytes that an export has read. */
export function packed(value: unknown): Uint8Array {
  return pack(copyOf(value, { isPassing: true }));
}

/** A terminal shows the types, as Node.js prints them. A script gets JSON. */
export function typedText({ value, json }: TypedValue, isTerminal: boolean): string {
  return isTerminal ? inspected(value, WHOLE_IN_ONE_LINE) : json;
}

/** The reader for a dataset or a snapshot. */
export async function valueReaderOf(access: CommandAccess, source: string): Promise<ValueReader> {
  return readerFor(await infoOf(access, source));
}

/** The description of a dataset, or of the dataset of a snapshot. */
export async function infoOf(access: CommandAccess, source: string): Promise<DatasetInfo | undefined> {
  const { infos } = await access.call(describeDatasets, {
    name: source.replace(/@.*/, ""),
    recursive: false,
  });
  return infos[0];
}

/** The reader for a dataset or a collection. */
export function readerFor(info: DatasetInfo | undefined): ValueReader {
  return readerOfEncoding(info && (isCollection(info) ? "json" : shownEncodingOf(info.user)));
}

/** Without a recorded encoding, bytes count as a structured value only if an import would restore them exactly. */
export function readerOfEncoding(encoding: string | undefined): ValueReader {
  if (encoding === "json") return JSON_READER;
  return {
    encoding,
    typed(bytes) {
      const typed =
        encoding === undefined && bytes.length > NUMBER_BYTES_MAX ? typedValueOf(bytes) : undefined;
      return typed !== undefined && isPackedAs(typed.value, bytes) ? typed : undefined;
    },
  };
}

function typedValueOf(bytes: Uint8Array): TypedValue | undefined {
  const value = structuredValueOf(bytes);
  if (value === undefined) return undefined;
  try {
    const { plain, notes } = toTypedJson(value);
    return { value, json: JSON.stringify(plain), notes };
  } catch (error) {
    // The codec has not written these bytes.
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

function isPackedAs(value: unknown, bytes: Uint8Array): boolean {
  try {
    return Buffer.compare(packed(value), bytes) === 0;
  } catch (error) {
    // The codec refuses the value, so it has not written these bytes.
    if (error instanceof TypeError) return false;
    throw error;
  }
}
