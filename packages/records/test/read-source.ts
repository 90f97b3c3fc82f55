/* Reads a source as an import does, in pieces of several sizes. All must give the same. */
import { expect } from "vitest";
import type { KeyRule, SourceNotes, SourceOptions } from "../src/source-record.ts";
import { recordsOf } from "../src/source-records.ts";
import { toChange } from "../src/to-change.ts";
import { decodeSource } from "../src/source-text.ts";

/** Pieces of one byte, of few, and such as files come in. */
const PIECE_BYTES = [1, 7, 65_536];

/** Longer sources come in the last of them alone. */
const SHORT_BYTES = 4096;

export const BY_ID: KeyRule = { type: "field", fields: ["id"] };
export const NUMBERED: KeyRule = { type: "number", prefix: Buffer.from("n") };
export const EXPORTED: KeyRule = { type: "exported" };

export interface ReadOptions extends Omit<SourceOptions, "rule"> {
  readonly encoding?: string | undefined;
  readonly skips?: boolean;
}

interface Reading {
  /** `key=value`. */
  readonly items: string[];
  /** The lines of skipped records. */
  skipped?: number[];
  warnings?: readonly string[];
  error?: string;
}

export async function read(
  source: string | Uint8Array,
  rule: KeyRule,
  options: ReadOptions = {},
): Promise<Reading> {
  const bytes = Buffer.from(source);
  const lengths = PIECE_BYTES.slice(bytes.length > SHORT_BYTES ? -1 : 0);
  const readings = await Promise.all(
    lengths.map((length) => readPieces(pieces(bytes, length), rule, options)),
  );
  for (const reading of readings) expect(reading).toEqual(readings[0]);
  return readings[0] ?? { items: [] };
}

async function readPieces(
  chunks: AsyncIterable<Uint8Array>,
  rule: KeyRule,
  options: ReadOptions,
): Promise<Reading> {
  const reading: Reading = { items: [] };
  const notes: SourceNotes = { warnings: [] };
  try {
    for await (const record of recordsOf(
      decodeSource(chunks, options.encoding),
      { ...options, rule },
      notes,
    )) {
      if (options.skips === true && record.problem !== undefined) {
        (reading.skipped ??= []).push(record.line);
        continue;
      }
      const { key, value } = toChange(record, reading.items.length, rule);
      reading.items.push(`${key.toString()}=${value.toString()}`);
    }
  } catch (error) {
    reading.error = String(error);
  }
  if (notes.warnings.length > 0) reading.warnings = notes.warnings;
  return reading;
}

async function* pieces(bytes: Buffer, length: number): AsyncGenerator<Uint8Array, void, void> {
  for (let at = 0; at < bytes.length; at += length) yield bytes.subarray(at, at + length);
}
