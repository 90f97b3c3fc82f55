/*
 * The definitions of the indexes, which are stored as an item of the collection.
 *
 * Each write reads the definitions in its transaction, and never from a cache. So a write maintains all indexes, also
 * those that its process has not declared, and it is retried if an index is added before its commit.
 */
import { andThen, encodeJson, type MaybePromise, utf8 } from "@holdfast/environment/internal";
import { buildKeysOf } from "@holdfast/item-store/internal";
import { VALUES_FORMAT } from "@holdfast/values";
import { declarationOf, type Declared, type Field, isNotes, notesNameOf, shapeOf } from "./declared.ts";
import { IndexError } from "./errors.ts";
import { DEFINITIONS, GARBAGE, newId } from "./layout.ts";
import type { QueryReads, Subject, Writes } from "./ports.ts";
import type { IndexInfo } from "./types.ts";

/** A stored index. During a rebuild, two have the same name: the one that answers queries, and its successor. */
export interface Index extends Declared {
  readonly id: string;
  /** The id of the build that fills it. Absent once it is ready. */
  readonly build?: string | undefined;
  /** True if it leaves out so many records that it keeps no notes of them. See `left-out.ts`. */
  readonly isSparse?: true | undefined;
  /** For each field, the type that all its entries have, if that is noted. See `field-types.ts`. */
  readonly types?: readonly (string | null)[] | undefined;
}

/** What the item of the definitions holds. */
export interface Definitions {
  readonly indexes: readonly Index[];
  /** Present once the collection holds what only this format of the volume can. Clients that do not know it cannot write there. */
  readonly format?: number | undefined;
}

/** The stored JSON. The notes of types stand apart, because release 0.7 would export them as options of their indexes. */
interface StoredDefinitions extends Pick<Definitions, "format"> {
  readonly indexes: readonly StoredIndex[];
  readonly types?: Readonly<Record<string, Index["types"]>>;
}

/** An index in its stored JSON form. */
export interface StoredIndex extends Omit<Index, "fields" | "fieldOptions" | "types"> {
  readonly fields: readonly (string | Field)[];
}

/** The name of a dummy index that releases 0.5 and 0.6 stored for release 0.4. Readers skip it. */
const BARRIER_NAME = "(an index has options: upgrade Holdfast to write here)";

/** Limit of the cache of parsed definitions, in characters of their JSON. */
const PARSED_LENGTH_MAX = 1_000_000;

/** Each version of the definitions is parsed once. The results are shared, and must not be changed. */
const parsed: Map<string, Definitions> = new Map();
let parsedLength = 0;

const texts: WeakMap<Declared, string> = new WeakMap();

export function readDefinitions(items: QueryReads): MaybePromise<Definitions> {
  return andThen(items.get(DEFINITIONS), definitionsIn);
}

export function readIndexes(items: QueryReads): MaybePromise<readonly Index[]> {
  return andThen(items.get(DEFINITIONS), (bytes) => definitionsIn(bytes).indexes);
}

function definitionsIn(bytes: Uint8Array | undefined): Definitions {
  if (bytes === undefined) return { indexes: [] };
  const text = utf8.decode(bytes);
  const known = parsed.get(text);
  if (known !== undefined) return known;
  const { indexes, types, format } = storedIn(text);
  const definitions = {
    indexes: indexes.map((index) => ({
      ...index,
      ...shapeOf(index.fields, index.where),
      types: types?.[index.id],
    })),
    format,
  };
  if (parsedLength > PARSED_LENGTH_MAX) parsed.clear();
  parsedLength = (parsed.size === 0 ? 0 : parsedLength) + text.length;
  parsed.set(text, definitions);
  return definitions;
}

/** The definitions as they are stored, with whatever options a later release has given them. */
export function storedIn(text: string): StoredDefinitions {
  // The cast is safe: only this package writes the stored index definitions.
  const stored = JSON.parse(text) as StoredDefinitions;
  return { ...stored, indexes: stored.indexes.filter(({ name }) => name !== BARRIER_NAME) };
}

/** Replaces the indexes. If that removes one, it sets the mark that orphaned entries must be deleted. */
export async function writeIndexes(items: Writes, indexes: readonly Index[]): Promise<void> {
  const [kept, before] = [new Set(indexes.map(({ id }) => id)), await readDefinitions(items)];
  if (before.indexes.some(({ id }) => !kept.has(id))) items.put(GARBAGE, encodeJson(newId()));
  const isOfNewFormat = indexes.some((index) => index.include !== undefined || isNotes(index));
  writeDefinitions(items, { indexes, format: isOfNewFormat ? VALUES_FORMAT : before.format });
}

/** Writes these indexes without the chosen ones, their notes and their builds. False if none is chosen. */
export async function removeIndexes(
  items: Writes,
  indexes: readonly Index[],
  isChosen: (index: Index) => boolean,
): Promise<boolean> {
  const others = indexes.filter((index) => !isChosen(index));
  if (others.length === indexes.length) return false;
  const kept = others.filter(
    (index) => !isNotes(index) || others.some(({ name }) => notesNameOf(name) === index.name),
  );
  for (const { build } of indexes)
    if (build !== undefined && !kept.some((index) => index.build === build))
      for (const key of buildKeysOf(build)) items.delete(key);
  await writeIndexes(items, kept);
  return true;
}

export function writeDefinitions(items: Writes, { indexes, format }: Definitions): void {
  const stored = indexes.map((index) => ({
    ...index,
    ...declarationOf(index),
    fieldOptions: undefined,
    types: undefined,
  }));
  const types = Object.fromEntries(indexes.map((index) => [index.id, index.types]));
  items.put(DEFINITIONS, encodeJson({ indexes: stored, types, format }));
}

/**
 * The index of this name. During a rebuild two have it, and the new copy stands later in the list. So this finds the
 * ready one, if there is any.
 */
export function named<T extends Declared>(indexes: readonly T[], name: string): T | undefined {
  return indexes.find((index) => index.name === name);
}

/** The indexes that programs see. */
export function infosOf(indexes: readonly Index[]): IndexInfo[] {
  return indexes
    .filter((index) => named(indexes, index.name) === index && !isNotes(index))
    .map(({ id: _id, types: _types, isSparse: _isSparse, build, ...declared }) => ({
      ...structuredClone(declared),
      state: build === undefined ? "ready" : "building",
    }));
}

/** @throws {@link IndexError} unless the index answers queries. */
export function readyIndex(subject: Subject, indexes: readonly Index[], name: string): Index {
  const index = named(indexes, name);
  if (index !== undefined && index.build === undefined && !isNotes(index)) return index;
  const others =
    infosOf(indexes)
      .map((other) => other.name)
      .join(", ") || "none";
  throw new IndexError(
    "ERR_HOLDFAST_INDEX_UNKNOWN",
    { collection: subject.name, index: name },
    `${index === undefined ? `does not exist (the collection has ${others})` : "is not built yet"}: db.collection() builds the indexes that it declares`,
  );
}

/** @throws {@link IndexError} if an index is declared under the name of this stored index, but with another definition. */
export function checkDeclared(subject: Subject, index: Index, declared: readonly Declared[]): void {
  const wanted = named(declared, index.name);
  if (wanted === undefined || textOf(wanted) === textOf(index)) return;
  throw new IndexError(
    "ERR_HOLDFAST_INDEX_DIFFERS",
    { collection: subject.name, index: index.name },
    `is ${textOf(index)}, but is declared as ${textOf(wanted)}: give the new index another name, and remove the old one with dropIndex()`,
  );
}

/** The canonical text of a declaration, for comparisons and messages. It is cached. */
function textOf(index: Declared): string {
  return texts.getOrInsertComputed(index, () => {
    const { fields, unique, where } = declarationOf(index);
    return `${unique === true ? "unique " : ""}${JSON.stringify(fields)}${where === undefined ? "" : ` where ${JSON.stringify(where)}`}`;
  });
}
