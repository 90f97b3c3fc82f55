/* Values of the encoding "structured", for people to read. */
import { inspect } from "node:util";
import { MARK, STRUCTURED } from "@holdfast/database/light";
import { isCollection } from "@holdfast/item-store/internal";
import { describeDatasets } from "@holdfast/remote/internal";
import { type CommandAccess, ENCODING_PROPERTY } from "@holdfast/volume-node/light";

/** The readable form of a value; undefined if its bytes are shown. */
export type ValueReader = (bytes: Uint8Array) => string | undefined;

/** A binary number of this length may also be a valid structured value, as the float -20.25 is. */
export const NUMBER_BYTES_MAX = 8;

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

/** The value as Node.js prints it; undefined for other bytes. */
export function structuredText(bytes: Uint8Array): string | undefined {
  const value = structuredValueOf(bytes);
  return value === undefined ? undefined : inspect(value, WHOLE_IN_ONE_LINE);
}

/** How lines show the values of a dataset or snapshot. Scripts that decode the base64 of binary values must still get it. */
export async function valueReaderOf(access: CommandAccess, source: string): Promise<ValueReader> {
  const { infos } = await access.call(describeDatasets, {
    name: source.replace(/@.*/, ""),
    recursive: false,
  });
  const encoding = infos[0]?.user[ENCODING_PROPERTY];
  if (encoding === "json" || infos.some(isCollection)) return structuredText;
  return (bytes) =>
    encoding === undefined && bytes.length > NUMBER_BYTES_MAX ? structuredText(bytes) : undefined;
}
