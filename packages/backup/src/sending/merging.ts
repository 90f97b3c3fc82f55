/*
 * Keeps the chain to the newest moment short, so that a restore is quick. Merges read the bucket and not the volume: steps go on meanwhile,
 * and each piece is read back once.
 */
import { invariant, MIB } from "@holdfast/environment/internal";
import { ObjectHead } from "@holdfast/object-store/internal";
import type { BucketEntry } from "../buckets/bucket.ts";
import { catalogOf, isLive, readCatalogEntries } from "../format/catalog.ts";
import { ChainCursor } from "../format/chain-cursor.ts";
import { type BackupEntry, encodeEntryKey, type Pages, Section, wordOf } from "../format/entries.ts";
import { type History, type Level, type Piece, pieceKey, STEP_LEVELS } from "../format/names.ts";
import { type BucketAccess, writeEntries } from "../format/piece-file.ts";
import type { Sent } from "../history/sender-state.ts";

/** Consecutive pieces, and the level of the piece that replaces them in a chain. */
export interface Merge {
  readonly inputs: readonly Piece[];
  readonly level: Level;
}

/** At one step a second, the levels have pieces of half a minute, 17 minutes and 9 hours. */
export const MERGED_COUNT = 32;

/** Fewer bytes of steps are not worth a new base. */
const STEPS_BYTES_MIN = MIB;

/** Each backup file counts as at least this many bytes, because even a small file takes a whole disk block. */
const FILE_BYTES_MIN = 4096;

/**
 * The least bytes of steps before `hasOutgrown` asks for a new base. It doubles with each base that is kept, because
 * each listing includes all bases.
 */
const SENT_BYTES_MIN = MIB / 4;

/**
 * The full copies (bases) in the bucket, and the bytes sent since the current one. They help to decide whether a new
 * full copy is due.
 */
export interface Growth {
  readonly bases: readonly Piece[];
  readonly sent?: Sent | undefined;
}

/** Adds the files of a new step to the count of bytes that were sent since the chain's base. */
export function sentAfter(
  before: Sent | undefined,
  [base]: readonly Piece[],
  files: readonly BucketEntry[],
): Sent | undefined {
  if (base === undefined) return undefined;
  const sentBytes = before?.[0] === base.to.number ? before[1] : 0;
  return [
    base.to.number,
    files.reduce((sum, { sizeBytes }) => sum + Math.max(sizeBytes, FILE_BYTES_MIN), sentBytes),
  ];
}

/**
 * True if more bytes were sent since the base than the base has. If a database overwrites its data, merges keep its
 * chain small, but their inputs and replaced objects fill the bucket. Those can be pruned only up to a later base, and a
 * full bucket has no room for one. So the base is written early.
 */
function hasOutgrown(base: Piece, { bases, sent }: Growth): boolean {
  return (
    sent?.[0] === base.to.number &&
    sent[1] > Math.max(base.sizeBytes, SENT_BYTES_MIN * 2 ** (bases.length - 1))
  );
}

/**
 * The merge of backup files that a chain needs, if any. Merges of incremental files go before a new full copy, which a
 * short-lived process may never finish.
 */
export function dueMerge(
  chain: readonly Piece[],
  keepMs: number,
  growth: Growth = { bases: [] },
): Merge | undefined {
  const [base, ...steps] = chain;
  const last = steps.at(-1);
  if (base === undefined || last === undefined) return undefined;
  let count = 0;
  for (const [index, piece] of steps.entries()) {
    count = piece.level === steps[index - 1]?.level ? count + 1 : 1;
    if (count < MERGED_COUNT) continue;
    const level = STEP_LEVELS[Number(piece.level) + 1];
    return level === undefined
      ? { inputs: chain, level: "base" }
      : { inputs: steps.slice(index + 1 - count, index + 1), level };
  }
  const stepsBytes = steps.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const isOutweighed = hasOutgrown(base, growth) || stepsBytes > Math.max(base.sizeBytes, STEPS_BYTES_MIN);
  // A base that is more than `keepMs` from the last step is replaced too. Pruning needs a later base, and does not use
  // one whose time lies in the future.
  return isOutweighed || Math.abs(last.to.timeMs - base.to.timeMs) > keepMs
    ? { inputs: chain, level: "base" }
    : undefined;
}

/** Writes the merged piece. Its inputs stay, because each is a moment that can be restored. */
export async function writeMerged(
  access: BucketAccess,
  history: History,
  { inputs, level }: Merge,
): Promise<Piece> {
  const [from, to] = [inputs[0]?.from, inputs.at(-1)?.to];
  invariant(to !== undefined, "a merge has inputs");
  invariant(
    inputs.every((piece, at) => at === 0 || piece.from?.name === inputs[at - 1]?.to.name),
    "each input of a merge begins where the one before it ends",
  );
  invariant((level === "base") === (from === undefined), "only a merge that includes a base gives a base");
  await using cursor = new ChainCursor(access, inputs);
  const pages = neededEntries(cursor, level === "base" ? to.timeMs : undefined);
  const place = { level, from, to };
  return { ...place, ...(await writeEntries(access, pieceKey(history, place), pages)) };
}

/**
 * The entries of the merged input files that the output file must contain.
 *
 * @param baseMs - The time of the output's moment, if the output is a full copy. That needs neither deletions nor the
 * items that have expired by then.
 */
async function* neededEntries(cursor: ChainCursor, baseMs: number | undefined): Pages {
  const entries = await readCatalogEntries(cursor);
  const catalog = catalogOf(entries);
  const isNeeded = (entry: BackupEntry): boolean =>
    baseMs === undefined || (isLive(catalog, entry) && (entry.expiresAtMs ?? Infinity) > baseMs);
  const needed = entries.filter(isNeeded);
  yield needed;
  // A piece with an object's data also has the object's metadata entry (head). So data without a head belongs to a
  // replaced object, and is left out.
  const objects = new Set(
    needed.flatMap(({ key, value }) =>
      key[0] === Section.object && value ? ObjectHead.decode(value).id : [],
    ),
  );
  for await (const page of cursor.under(encodeEntryKey(Section.data)))
    yield page.filter(({ key }) => objects.has(Number(wordOf(key, 1))));
  for await (const page of cursor.under(encodeEntryKey(Section.item))) yield page.filter(isNeeded);
}
