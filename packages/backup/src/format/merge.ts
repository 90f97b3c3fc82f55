/* Reads several pieces as one. It holds one page of each in memory. */
import { partitionPoint, Semaphore } from "@holdfast/environment/internal";
import { compareBytes } from "@holdfast/wire-format/internal";
import type { BackupEntry } from "./entries.ts";
import type { Piece } from "./names.ts";
import { type BucketAccess, readEntries } from "./piece-file.ts";

interface Source {
  readonly pages: ReturnType<typeof readEntries>;
  /** The rest of its current page; empty at its end. */
  entries: readonly BackupEntry[];
}

/** Files whose first page is requested at a time. */
const OPENINGS_MAX = 16;

/** The newest entry of each key, deletions included. @param chain - Oldest first. */
export async function* mergePieces(
  access: BucketAccess,
  chain: readonly Piece[],
): AsyncGenerator<readonly BackupEntry[], void, void> {
  let sources = chain.map((piece): Source => ({ pages: readEntries(access, piece), entries: [] }));
  const openings = new Semaphore(OPENINGS_MAX);
  const refill = async (source: Source): Promise<void> => {
    source.entries = (await openings.run(() => source.pages.next())).value ?? [];
  };
  try {
    for (;;) {
      await Promise.all(sources.filter(({ entries }) => entries.length === 0).map(refill));
      sources = sources.filter(({ entries }) => entries.length > 0);
      if (sources.length === 0) return;
      yield takeSettled(sources);
    }
  } finally {
    await Promise.all(sources.map(({ pages }) => pages.return()));
  }
}

/** Takes the entries up to the lowest last key. No later page can have one of their keys. */
function takeSettled(sources: readonly Source[]): readonly BackupEntry[] {
  const lastKeys = sources.flatMap(({ entries }) => entries.slice(-1)).map(({ key }) => key);
  const bound = lastKeys.reduce((least, key) => (compareBytes(key, least) < 0 ? key : least));
  const runs = sources.map((source) => {
    const { entries } = source;
    const count = countWhile(entries, (key) => compareBytes(key, bound) <= 0);
    if (count > 0) source.entries = entries.slice(count);
    return entries.slice(0, count);
  });
  return mergeRuns(runs.filter((run) => run.length > 0));
}

function mergeRuns(runs: readonly (readonly BackupEntry[])[]): readonly BackupEntry[] {
  if (runs.length < 2) return runs[0] ?? [];
  const half = runs.length >> 1;
  const [older, newer] = [mergeRuns(runs.slice(0, half)), mergeRuns(runs.slice(half))];
  const merged: BackupEntry[] = [];
  let index = 0;
  for (const entry of newer) {
    for (let old = older[index]; old !== undefined; old = older[(index += 1)]) {
      const order = compareBytes(old.key, entry.key);
      if (order > 0) break;
      if (order < 0) merged.push(old);
    }
    merged.push(entry);
  }
  return merged.concat(older.slice(index));
}

/** The number of entries before the first one that fails `test`. All later ones must fail it too. */
export function countWhile(entries: readonly BackupEntry[], test: (key: Uint8Array) => boolean): number {
  return partitionPoint(entries.length, (index) => {
    const key = entries[index]?.key;
    return key !== undefined && test(key);
  });
}
