/*
 * `npm run soak -- expiry`: a million sessions under random keys expire within some seconds, while nothing else writes. One in a thousand is made
 * permanent before its end. At the end exactly those must be there, and the space of the others must have returned.
 */
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Dataset, makeVolume, openVolume, type Volume } from "holdfast";

const BATCH = 1000;
const VALUE = "v".repeat(200);
const MIB = 2 ** 20;
/** Merges leave a little. */
const LEFT_SHARE = 0.1;
/** Fewer than 1,000 deletions cause no flush, so the last sessions may keep their space: about 0.4 MiB. */
const UNFLUSHED_BYTES = MIB / 2;
const REPORT_MS = 3000;

const { values } = parseArgs({
  options: { count: { type: "string", default: "1000000" }, seconds: { type: "string", default: "20" } },
});
const [count, spanMs] = [Number(values.count), 1000 * Number(values.seconds)];
if (!(count >= BATCH && spanMs > 0))
  throw new Error(`--count takes at least ${BATCH} sessions, and --seconds a positive number`);

const directory = await mkdtemp(join(tmpdir(), "holdfast-expiry-"));
try {
  const url = join(directory, "volume.hf");
  await makeVolume(url, { sizeBytes: BigInt(256 + Math.ceil(count / 1000)) << 20n });
  const volume = await openVolume(url);
  try {
    await run(volume, await volume.dataset());
  } finally {
    await volume.close();
  }
} finally {
  await rm(directory, { recursive: true });
}

async function run(volume: Volume, sessions: Dataset): Promise<void> {
  const firstEndMs = Date.now() + spanMs;
  const kept: string[] = [];
  while (kept.length * BATCH < count) {
    const keys = Array.from({ length: BATCH }, () => `session/${randomUUID()}`);
    await sessions.batch(
      keys.map((key) => ({ key, value: VALUE, expiresAtMs: firstEndMs + Math.random() * spanMs })),
    );
    kept.push(...keys.slice(0, 1));
  }
  await sessions.batch(kept.map((key) => ({ key, value: VALUE })));
  const fullBytes = await report(volume);
  console.log(
    `${kept.length * BATCH} sessions are written; they end between ${spanMs / 1000} and ${spanMs / 500} s`,
  );
  let usedBytes = fullBytes;
  const isDone = (): boolean =>
    Date.now() > firstEndMs + spanMs && usedBytes <= LEFT_SHARE * fullBytes + UNFLUSHED_BYTES;
  while (!isDone() && Date.now() < firstEndMs + 4 * spanMs) {
    await sleep(REPORT_MS);
    usedBytes = await report(volume);
  }
  const leftCount = await sessions.count();
  console.log(
    `${leftCount} items are left, ${kept.length} were made permanent; the space has ${isDone() ? "" : "not "}returned`,
  );
  if (leftCount !== kept.length || !isDone()) process.exitCode = 1;
}

async function report(volume: Volume): Promise<number> {
  const usedBytes = (await volume.space()).datasetBytes;
  const { user, system } = process.cpuUsage();
  const costs = `${((user + system) / 1e6).toFixed(1)} s of processor time, ${Math.round(process.memoryUsage.rss() / MIB)} MiB of memory`;
  console.log(`${Math.round(process.uptime())} s: ${(usedBytes / MIB).toFixed(2)} MiB of items, ${costs}`);
  return usedBytes;
}
