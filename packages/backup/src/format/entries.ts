/*
 * A moment is one sorted map, and a piece holds the entries in which two moments differ (docs/internals/formats/continuous-backup.md). So one merge
 * serves restores and the merging of pieces. Keys have the ids of datasets and stores, so a rename changes one entry.
 */
import { isUtf8 } from "node:buffer";
import { utf8 } from "@holdfast/environment";
import type { ChangedEntry } from "@holdfast/item-store";
import { SavedStore } from "@holdfast/member/internal";
import { ObjectHead } from "@holdfast/object-store/internal";
import { ChangedDataset, IdCounters } from "@holdfast/volume/internal";
import {
  binary,
  message,
  type MessageCodec,
  optional,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { isBlobKey } from "./names.ts";

/** An entry of the map. One without a value is a deletion. */
export type BackupEntry = ChangedEntry;

/** Entries in the order of their keys. A page is valid until the next one is requested. */
export type Pages = AsyncIterable<readonly BackupEntry[]>;

/** The first byte of a key. The sections before `data` are the catalog. */
export const Section = { volume: 0, dataset: 1, store: 2, object: 3, data: 4, item: 5, blob: 6 } as const;

/** Longer data of an object is a file of its own, a blob, so that merges need not copy it. */
export const INLINE_BYTES_MAX: number = 64 * 1024;

const WORD_BYTES = 8;

/** What a restore needs to know of the volume. Each piece has it. */
export interface VolumeFacts {
  readonly fsid: bigint;
  readonly label: string;
  readonly votes: number;
  readonly sizeBytes: number;
  readonly unusedBytes: number;
  readonly tokenEpoch: bigint;
  /** A restored volume takes this over, so that it does not shorten the history. */
  readonly keepMs?: number | undefined;
  /** Absent in pieces of release 0.3.0. */
  readonly counters?: IdCounters | undefined;
}

const FIRST_FACTS = {
  fsid: uint64,
  label: string(64),
  votes: uint,
  sizeBytes: uint53,
  unusedBytes: uint53,
  tokenEpoch: uint64,
  keepMs: optional(uint53),
};

const FirstFacts = message<Omit<VolumeFacts, "counters">>("VolumeFacts", FIRST_FACTS);
const CountedFacts = message<VolumeFacts>("VolumeFacts", { ...FIRST_FACTS, counters: optional(IdCounters) });

/** MessagePack begins an array of seven fields with this byte. */
const FIRST_FACTS_HEAD = 0x97;

export const VolumeFacts: Pick<MessageCodec<VolumeFacts>, "encode" | "decode"> = {
  encode: (facts) => (facts.counters === undefined ? FirstFacts : CountedFacts).encode(facts),
  decode: (bytes) => (bytes[0] === FIRST_FACTS_HEAD ? FirstFacts : CountedFacts).decode(bytes),
};

/** A range of an object: the bytes themselves, or the blob that has them. */
export interface ObjectData {
  readonly bytes?: Uint8Array | undefined;
  readonly blob?: { readonly key: string; readonly sizeBytes: number } | undefined;
}

export const ObjectData: MessageCodec<ObjectData> = message<ObjectData>("ObjectData", {
  bytes: optional(binary(INLINE_BYTES_MAX)),
  blob: optional(message("Blob", { key: string(128), sizeBytes: uint53 })),
});

/** The entries of each section, by its number. */
const SHAPES: readonly {
  readonly wordsCount: number;
  readonly codec?: { decode(bytes: Uint8Array): unknown };
}[] = [
  { wordsCount: 0, codec: VolumeFacts },
  { wordsCount: 1, codec: ChangedDataset },
  { wordsCount: 1, codec: SavedStore },
  { wordsCount: 1, codec: ObjectHead },
  { wordsCount: 3, codec: { decode: checkData } },
  { wordsCount: 1 },
  { wordsCount: 1 },
];

/** A section, big-endian words of 8 bytes, and text. */
export function encodeEntryKey(
  section: number,
  words: readonly (number | bigint)[] = [],
  text: string = "",
): Uint8Array {
  const head = Buffer.alloc(1 + WORD_BYTES * words.length, section);
  for (const [index, word] of words.entries()) head.writeBigUInt64BE(BigInt(word), 1 + WORD_BYTES * index);
  return text === "" ? head : Buffer.concat([head, utf8.encode(text)]);
}

/** A word of a key. @throws RangeError if the key is too short. */
export function wordOf(key: Uint8Array, index: number): bigint {
  return new DataView(key.buffer, key.byteOffset, key.length).getBigUint64(1 + WORD_BYTES * index);
}

/** The part of a key behind its first word. */
export function tailOf(key: Uint8Array): Uint8Array {
  return key.subarray(1 + WORD_BYTES);
}

/** A key in the form that a `Map` or a `Set` compares by content. */
export function textOf(key: Uint8Array): string {
  return Buffer.from(key).toString("latin1");
}

/** Checks an entry of a file, so that its users can decode it. @throws RangeError or `MessageError` */
export function checkEntry({ key, value }: BackupEntry): void {
  const shape = SHAPES[key[0] ?? SHAPES.length];
  if (shape === undefined || key.length < 1 + WORD_BYTES * shape.wordsCount)
    throw new RangeError("it has an unknown key");
  if (key[0] === Section.object && !isUtf8(tailOf(key)))
    throw new RangeError("the name of an object is not text");
  if (value !== undefined) shape.codec?.decode(value);
}

/** A key from a file must not lead out of the backup's folder. */
function checkData(value: Uint8Array): void {
  const { blob } = ObjectData.decode(value);
  if (blob !== undefined && !isBlobKey(blob.key))
    throw new RangeError("it refers to a file that is not a blob");
}
