import { randomBytes } from "node:crypto";
import { appendFile, rm, truncate } from "node:fs/promises";
import { basename } from "node:path";
import { gzipSync } from "node:zlib";
import { type HistoryMoments, listMoments, openBucket, verifyMoments } from "@holdfast/backup";
import { expect, test } from "vitest";
import { backedUp } from "./stage.ts";

async function accessTo(address: string) {
  return { bucket: await openBucket(address), signal: new AbortController().signal };
}

/** A sign for each moment: "+" if it can be restored. */
function signsOf([history]: readonly HistoryMoments[]) {
  return history?.ranges.map(({ isRestorable, timesMs }) =>
    (isRestorable ? "+" : "-").repeat(timesMs.length),
  );
}

test("the list shows the gap behind a missing file", async () => {
  const { db, address, files } = await backedUp();
  for (const n of [1, 2, 3]) await db.put("n", n).then(() => db.flushBackup());
  await rm((await files("0"))[1] ?? "");

  const histories = await listMoments(await accessTo(address));

  expect(signsOf(histories)).toEqual(["++", "--"]);
  expect(histories[0]?.problems).toEqual([expect.stringContaining("is missing")]);
});

test("a damaged object spoils only the moments that have it, and each file is read once", async () => {
  const { db, address, files } = await backedUp();
  const store = await db.objects("files");
  for (const change of [
    () => store.put("film", randomBytes(100_000)),
    () => db.put("n", 1),
    () => store.put("film", randomBytes(100_000)),
  ]) {
    await change();
    await db.flushBackup();
  }
  const [blob = ""] = await files("objects");
  await truncate(blob, 50_000);
  const access = await accessTo(address);
  const [read, keys] = [access.bucket.read.bind(access.bucket), [] as string[]];
  access.bucket.read = (key, ...rest) => {
    keys.push(basename(key));
    return read(key, ...rest);
  };

  const histories = await verifyMoments(access);

  expect(signsOf(histories)).toEqual(["+", "--", "+"]);
  expect(histories[0]?.problems).toEqual([expect.stringContaining(basename(blob))]);
  expect(keys.sort()).toEqual(
    [...(await files("histories")), ...(await files("objects"))].map((path) => basename(path)).sort(),
  );
});

test("a pruning during the verification is no damage", async () => {
  const { db: first, address, files, reopen } = await backedUp({ keepMs: 0 });
  // A step starts no pruning while the upkeep of the first base still runs.
  await first.close();
  const db = await reopen();
  await db.flushBackup();
  const [base] = await files("base");
  const access = await accessTo(address);
  const read = access.bucket.read.bind(access.bucket);
  access.bucket.read = async (...args) => {
    access.bucket.read = read;
    await db.put("n", 1);
    await db.flushBackup();
    await expect.poll(() => files("base")).not.toContain(base);
    return await read(...args);
  };

  const histories = await verifyMoments(access);

  expect(signsOf(histories)).toEqual(["+"]);
  expect(histories[0]?.problems).toEqual([]);
});

test("a piece that inflates to gigabytes is refused at its first frame", async () => {
  const { address, files } = await backedUp();
  const [base = ""] = await files("base");
  const [headerBytes, mebibyte] = [10, gzipSync(Buffer.alloc(1 << 20, 0xff))];
  const bomb = Buffer.concat(Array.from({ length: 16_384 }, () => mebibyte));
  await truncate(base, headerBytes);
  await appendFile(base, bomb);
  let readBytes = 0;

  const histories = await verifyMoments({
    ...(await accessTo(address)),
    onBytes: (sizeBytes) => (readBytes += sizeBytes),
  });

  expect(signsOf(histories)).toEqual(["-"]);
  expect(readBytes).toBeLessThan(bomb.length / 2);
});
