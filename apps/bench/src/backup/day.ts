/*
 * Restores a day of steps, beside a backup file with the same content. A database writes the base. The product's writer and merge policy
 * make the rest in moved time, with one shortcut: a piece of level 1 is written directly, and the steps that it replaces are empty files.
 */
import { createReadStream, mkdirSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import {
  type BackupEntry,
  type BucketAccess,
  Chains,
  dueMerge,
  listTail,
  MERGED_COUNT,
  newMoment,
  openBucket,
  type Piece,
  pieceKey,
  readEntries,
  Section,
  surveyAddress,
  tailOf,
  withMoment,
  writeEntries,
  writeMerged,
} from "@holdfast/backup";
import { invariant } from "@holdfast/environment";
import { processWarnings } from "@holdfast/platform-node";
import { open, restoreVolume } from "holdfast";
import { measureRow, type Row } from "../contest.ts";
import { withDirectory } from "../scratch.ts";
import { fill, newValue } from "./content.ts";

/** The history that is restored. */
export interface DaySizes {
  readonly keysCount: number;
  readonly stepsCount: number;
  /** In each step. */
  readonly changesCount: number;
  readonly runs: number;
}

const PEER = "a backup file";

/** Measures the restore, after checking that it gives the last value of each key. */
export function measureDay(sizes: DaySizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const [backup, file, target] = [
      join(directory, "copies"),
      join(directory, "file"),
      join(directory, "restored/"),
    ];
    const db = await open(join(directory, "data"));
    await fill(db, sizes).finally(() => db.close());
    const sender = await open(join(directory, "data"), { backup });
    await sender.flushBackup().finally(() => sender.close());
    const access = {
      bucket: await openBucket(backup),
      signal: new AbortController().signal,
      log: processWarnings,
    };
    const { items, chain } = await addSteps(access, sizes);
    const restoreSteps = (): Promise<unknown> =>
      withMoment(access, {}, ({ read }) => restoreVolume(read(), target));
    await restoreSteps();
    await checkAndSave({ target, file }, items);
    const timed = (restore: () => Promise<unknown>) => async (): Promise<number> => {
      await rm(target, { recursive: true });
      const beganMs = performance.now();
      await restore();
      return performance.now() - beganMs;
    };
    return [
      await measureRow({
        row: `restore after ${sizes.stepsCount.toLocaleString("en")} steps, from ${chain.length} files`,
        unit: "ms",
        isLowerBetter: true,
        runs: sizes.runs,
        ours: timed(restoreSteps),
        peers: {
          [PEER]: timed(() => restoreVolume(createReadStream(file, { highWaterMark: 1 << 20 }), target)),
        },
        goals: { [PEER]: 0.2 },
      }),
    ];
  });
}

async function addSteps(
  access: BucketAccess,
  { stepsCount, changesCount }: DaySizes,
): Promise<{ readonly items: readonly BackupEntry[]; readonly chain: readonly Piece[] }> {
  const [history] = (await surveyAddress(access)).histories;
  const [base] = history === undefined ? [] : await listTail(access, history);
  invariant(history !== undefined && base !== undefined, "a flush writes a base");
  const [facts, items] = [
    await entriesIn(access, base, Section.volume),
    await entriesIn(access, base, Section.item),
  ];
  let chain: readonly Piece[] = [base];
  for (let [left, to] = [stepsCount, base.to]; left > 0;) {
    const [level, count] = left >= MERGED_COUNT ? (["1", MERGED_COUNT] as const) : (["0", 1] as const);
    const from = to;
    for (const end = left - count; left > end; left -= 1) {
      const next = newMoment({ ...to, number: to.number + 1, timeMs: to.timeMs + 1000 });
      const path = join(access.bucket.address, pieceKey(history, { level: "0", from: to, to: next }));
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, "");
      to = next;
    }
    const pages = Readable.from([facts, change(items, count * changesCount)]);
    chain = [
      ...chain,
      { level, from, to, ...(await writeEntries(access, pieceKey(history, { level, from, to }), pages)) },
    ];
    for (let merge = dueMerge(chain, Infinity); merge !== undefined; merge = dueMerge(chain, Infinity))
      chain = new Chains([...chain, await writeMerged(access, history, merge)]).to(to);
  }
  return { items, chain };
}

async function entriesIn(access: BucketAccess, piece: Piece, section: number): Promise<BackupEntry[]> {
  const entries: BackupEntry[] = [];
  for await (const page of readEntries(access, piece))
    for (const { key, value } of page)
      if (key[0] === section) entries.push({ key: Buffer.from(key), value: value && Buffer.from(value) });
  return entries;
}

/** Gives random items new values, and returns them in order. */
function change(items: BackupEntry[], count: number): readonly BackupEntry[] {
  const places = Uint32Array.from({ length: count }, () => Math.random() * items.length).sort();
  return [...new Set(places)].flatMap((place) => {
    const key = items[place]?.key;
    return key === undefined ? [] : (items[place] = { key, value: Buffer.from(JSON.stringify(newValue())) });
  });
}

async function checkAndSave(
  { target, file }: Readonly<Record<"target" | "file", string>>,
  items: readonly BackupEntry[],
): Promise<void> {
  const [db, decoder] = [await open(target), new TextDecoder()];
  try {
    for (const { key, value } of items)
      if (JSON.stringify(await db.get(decoder.decode(tailOf(key)))) !== decoder.decode(value))
        throw new Error("the restore has lost a change");
    await db.backup(file);
  } finally {
    await db.close();
  }
}
