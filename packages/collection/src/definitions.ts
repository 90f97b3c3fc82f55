/*
 * The definitions of the indexes, which are data in the collection.
 *
 * Each write reads them in its transaction, and never from a cache. So it keeps all indexes, also those that its process has not declared,
 * and it runs again if an index is added before its commit.
 */
import { IndexError } from "./errors.ts";
import { DEFINITIONS, GARBAGE, newId, readJson } from "./layout.ts";
import type { Reads, Subject, Writes } from "./ports.ts";
import type { IndexInfo } from "./types.ts";

/** A checked declaration. */
export type Declared = Omit<IndexInfo, "state">;

/** A stored index. During a rebuild, a name has two: the one that answers, and its successor. */
export interface Index extends Declared {
  readonly id: string;
  /** The id of the build that fills it. Absent once it is ready. */
  readonly build?: string | undefined;
}

export async function readIndexes(items: Reads): Promise<readonly Index[]> {
  return (await readJson<{ indexes: Index[] }>(items, DEFINITIONS))?.indexes ?? [];
}

/** Replaces the definitions, and notes if that leaves entries behind. */
export async function writeIndexes(items: Writes, indexes: readonly Index[]): Promise<void> {
  const kept = new Set(indexes.map(({ id }) => id));
  if ((await readIndexes(items)).some(({ id }) => !kept.has(id))) items.put(GARBAGE, JSON.stringify(newId()));
  items.put(DEFINITIONS, JSON.stringify({ indexes }));
}

/** The index of this name. A successor stands later in the list, so this is the ready one if there is any. */
export function named<T extends Declared>(indexes: readonly T[], name: string): T | undefined {
  return indexes.find((index) => index.name === name);
}

export function infosOf(indexes: readonly Index[]): IndexInfo[] {
  return indexes
    .filter((index) => named(indexes, index.name) === index)
    .map(({ name, fields, unique, build }) => ({
      name,
      fields,
      unique,
      state: build === undefined ? "ready" : "building",
    }));
}

/** @throws {@link IndexError} unless the index answers queries. */
export function readyIndex(subject: Subject, indexes: readonly Index[], name: string): Index {
  const index = named(indexes, name);
  if (index !== undefined && index.build === undefined) return index;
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

/** @throws {@link IndexError} if a declaration has the name of this index, but means another one. */
export function checkDeclared(subject: Subject, index: Index, declared: readonly Declared[]): void {
  const wanted = named(declared, index.name);
  if (wanted === undefined || shapeOf(wanted) === shapeOf(index)) return;
  throw new IndexError(
    "ERR_HOLDFAST_INDEX_DIFFERS",
    { collection: subject.name, index: index.name },
    `is ${shapeOf(index)}, but is declared as ${shapeOf(wanted)}: give the new index another name, and remove the old one with dropIndex()`,
  );
}

function shapeOf({ fields, unique }: Declared): string {
  return `${unique ? "unique " : ""}${JSON.stringify(fields)}`;
}
