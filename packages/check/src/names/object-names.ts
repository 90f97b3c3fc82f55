/* Finds the names of objects. The tree leads only from names to ids, so this reads all names. */
import { utf8 } from "@holdfast/environment";
import {
  ObjectKey,
  ObjectSection,
  type ObjectTreeEntry,
  objectTreeEntry,
} from "@holdfast/object-store/internal";
import { compareBytes } from "@holdfast/wire-format/internal";
import type { CheckRun } from "../check-run.ts";
import type { MetadataCommitCopy, WalkedNode } from "../metadata-commit-copy.ts";
import type { DamagedObject } from "../report.ts";

/** The store of a table of names, and the bytes that its names begin with. */
interface Table {
  readonly store: string;
  readonly prefix: readonly number[];
}

/** The wanted objects that have a name. A table is younger than the one that leads to it, so it comes later. */
export async function* namedObjects(
  run: CheckRun,
  copy: MetadataCommitCopy,
  isWanted: (id: number) => boolean,
): AsyncGenerator<readonly [number, DamagedObject], void, void> {
  const tables = new Map<number, Table>();
  for (const entry of entriesUpTo(copy, ObjectSection.name)) {
    await run.pause();
    if (entry.type === "store") tables.set(entry.id, { store: entry.name, prefix: [] });
    const table = entry.type === "name" ? tables.get(entry.parent) : undefined;
    if (entry.type !== "name" || table === undefined) continue;
    const { store, prefix } = table;
    if (entry.table !== 0) tables.set(entry.table, { store, prefix: [...prefix, ...entry.part] });
    if (entry.object !== 0 && isWanted(entry.object))
      yield [entry.object, { store, name: utf8.decode(Uint8Array.of(...prefix, ...entry.part)) }];
  }
}

/** The objects whose heads or extents may be in these nodes, which are in the order of their keys. */
export async function* objectsUnder(
  run: CheckRun,
  copy: MetadataCommitCopy,
  lost: readonly WalkedNode[],
): AsyncGenerator<DamagedObject, void, void> {
  const isLost = (id: number): boolean => {
    const [head, next] = [
      ObjectKey.of(ObjectSection.object, [id]),
      ObjectKey.of(ObjectSection.object, [id + 1]),
    ];
    const node = lost.find(({ upper }) => upper === undefined || compareBytes(head, upper) < 0);
    return node !== undefined && compareBytes(node.lower, next) < 0;
  };
  for await (const [, object] of namedObjects(run, copy, isLost)) yield object;
}

/** The end of a message about a lost node: the stores whose names it may have held. */
export function lostNamesText(copy: MetadataCommitCopy, { lower, upper }: WalkedNode): string {
  if ((lower[0] ?? 0) <= ObjectSection.store) return "; all stores may be concerned";
  const stores = [...entriesUpTo(copy, ObjectSection.store)].flatMap((entry) => {
    if (entry.type !== "store") return [];
    const [first, next] = [
      ObjectKey.of(ObjectSection.name, [entry.id]),
      ObjectKey.of(ObjectSection.name, [entry.id + 1]),
    ];
    return compareBytes(lower, next) < 0 && (upper === undefined || compareBytes(first, upper) < 0)
      ? [entry.name]
      : [];
  });
  return stores.length === 0 ? "" : `; it held names of objects in ${stores.join(", ")}`;
}

function* entriesUpTo(copy: MetadataCommitCopy, section: number): Generator<ObjectTreeEntry, void, void> {
  for (const entry of copy.items("objects", (key, value) =>
    (key[0] ?? 0) > section ? "end" : objectTreeEntry(key, value),
  )) {
    if (entry === "end") return;
    yield entry;
  }
}
