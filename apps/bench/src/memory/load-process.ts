/* Stores values under scattered keys with default options, and reads them back. It fails if one differs. */
import { randomBytes } from "node:crypto";
import { pathToFileURL } from "node:url";
import type * as Holdfast from "holdfast";

/** The work of one process. */
export interface Load {
  /** The path of Holdfast's module. */
  readonly module: string;
  readonly folder: string;
  readonly backup: string | undefined;
  readonly valueBytes: number;
  readonly totalBytes: number;
}

const BATCH_BYTES = 1e6;
const BATCH_ITEMS_MAX = 1000;

/** Of short values only a sample is read, which is enough to fill the caches. */
const READ_BATCHES_MAX = 100;

const { module, folder, backup, valueBytes, totalBytes }: Load = JSON.parse(process.argv[2] ?? "");
const { open }: typeof Holdfast = await import(pathToFileURL(module).href);
const db = await open(folder, backup === undefined ? {} : { backup });
const text = randomBytes(0.75 * valueBytes).toString("base64");
const batchItems = Math.min(BATCH_ITEMS_MAX, Math.ceil(BATCH_BYTES / valueBytes));
const batchCount = Math.ceil(totalBytes / valueBytes / batchItems);
const keysOf = (batch: number): string[] =>
  Array.from({ length: batchItems }, (_, n) => `${(batch * 7919) % 101}-${process.pid}-${batch}-${n}`);

for (let batch = 0; batch < batchCount; batch += 1)
  await db.batch(keysOf(batch).map((key) => ({ key, value: text })));
for (let batch = 0; batch < batchCount; batch += Math.ceil(batchCount / READ_BATCHES_MAX))
  if ((await db.getMany(keysOf(batch))).some((value) => value !== text))
    throw new Error(`batch ${batch} was not read as it was written`);
await db.close();
