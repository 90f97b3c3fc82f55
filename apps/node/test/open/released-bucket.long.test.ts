/*
 * The continuous backups of a release are restored and continued. The makers of `bucket`, `histories`, `claims` and `hand-over` say what
 * they hold.
 *
 * Only 0.5 and 0.6 wrote `deploys.json`. They continued the backup of 0.3.0, without its history that follows:
 *
 * | former | was restored from the moments of format 6, and raised "count" to 34. Its history got a barrier |
 * | quiet  | was restored last, and only opened the queue "new". It left a provisional moment and a sign    |
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { brotliDecompressSync } from "node:zlib";
import { openBucket, verifyMoments } from "@holdfast/backup";
import { setTimes } from "@holdfast/database/test/backup/stage";
import { all, openHere } from "@holdfast/database/test/stage";
import { SILENT_LOGGER } from "@holdfast/environment";
import { newFolder } from "@holdfast/workplace";
import { beforeEach, describe, expect, test } from "vitest";
import { runHere } from "../run-here.ts";

// The owners of these backups are gone. Those of 0.6 and earlier have released nothing.
beforeEach(() => setTimes({ waitMs: 50, pollMs: 10 }));

function fixture(name: string): Buffer {
  return brotliDecompressSync(readFileSync(new URL(`../fixtures/${name}.br`, import.meta.url)));
}

function write(path: string, bytes: Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, bytes);
}

async function bucketWithout(pattern: RegExp, name = "0.3.0/bucket.json"): Promise<string> {
  const folder = await newFolder();
  for (const [key, bytes] of Object.entries<string>(JSON.parse(fixture(name).toString())))
    if (!pattern.test(key)) write(join(folder, key), Buffer.from(bytes, "base64"));
  return folder;
}

/** A random id in the keys of a bucket. */
function idIn(name: string, pattern: RegExp): string {
  const keys = Object.keys(JSON.parse(fixture(name).toString()));
  return pattern.exec(keys.join("\n"))?.[0] ?? expect.unreachable(`${name} has no key like ${pattern}`);
}

async function folderOf(name: string): Promise<string> {
  const folder = await newFolder();
  write(join(folder, "volume.hf"), fixture(name));
  return folder;
}

/** Its path differs from that of the last owner, so it needs `handOver`. */
async function successorAt(address: string) {
  return await openHere(await newFolder(), {
    backup: { address, handOver: true },
    volume: { log: SILENT_LOGGER },
  });
}

test.each([
  ["0.3.0", "all files", /^$/, 34],
  ["0.3.0", "the first history", /follows/, 33],
  ["0.3.0", "its steps without the merged one", /follows|\/1\//, 33],
  ["0.4.0", "all files", /^$/, 34],
  ["0.4.0", "its steps without the merged one", /\/1\//, 34],
  ["0.5.0", "all files", /^$/, 34],
  ["0.5.0", "its steps without the merged one", /\/1\//, 34],
  ["0.6.0", "all files", /^$/, 34],
  ["0.6.0", "its steps without the merged one", /\/1\//, 34],
  ["0.7.0", "all files", /^$/, 34],
  ["0.7.0", "its steps without the merged one", /\/1\//, 34],
])("a backup of release %s is restored from %s", async (release, _, leftOut, count) => {
  const db = await openHere(await newFolder(), {
    backup: await bucketWithout(leftOut, `${release}/bucket.json`),
  });

  expect(await db.getMany(["count", "deleted", "expiring"])).toEqual([count, undefined, 1]);
  expect(await db.datasets()).not.toContain("destroyed");
  expect(await (await db.queue("mail")).get("first")).toMatchObject({ data: "hello" });
  expect(await text((await db.objects("files")).stream("log"))).toBe(`${"x".repeat(100_000)}end`);
});

test.each(["0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0"])(
  "a database of release %s goes on with its backup",
  async (release) => {
    const folder = await folderOf(`${release}/backed-up.hf`);
    const backup = await bucketWithout(/^$/, `${release}/bucket.json`);
    const db = await openHere(folder, { backup });

    await db.increment("count");
    await db.flushBackup();
    await db.close();

    expect(await (await successorAt(backup)).get("count")).toBe(35);
  },
);

test.each(["0.5.0", "0.6.0"])(
  "a backup of release %s goes on behind a provisional moment, a sign and a barrier",
  async (release) => {
    const backup = await bucketWithout(/^$/, `${release}/deploys.json`);
    expect(readdirSync(backup, { recursive: true }).join()).toMatch(
      /^(?=.*signs.)(?=.*barrier)(?=.*-00000000_)/,
    );
    const folder = await newFolder();
    const db = await openHere(folder, { backup });
    expect(await db.get("count")).toBe(34);
    expect((await runHere(["queue", "list", folder, "--json"])).stdout).toContain('"new"');

    await db.increment("count");
    await db.flushBackup();
    await db.close();

    const access = { bucket: await openBucket(backup), signal: new AbortController().signal };
    expect(await verifyMoments(access)).toMatchObject([{ role: "main", problems: [] }]);
    expect(await (await successorAt(backup)).get("count")).toBe(35);
  },
);

test.each([
  ["0.3.0/bucket.json", "count", 34],
  ["0.4.0/claims.json", "writer", "owner"],
  ["0.5.0/deploys.json", "count", 34],
  ["0.6.0/claims.json", "writer", "owner"],
  ["0.6.0/deploys.json", "count", 34],
])(
  "the first deploy with handOver goes on with the backup %s, whose owner does not answer",
  async (name, key, value) => {
    const address = await bucketWithout(/^$/, name);
    const db = await openHere(await newFolder(), { backup: { address, handOver: true } });

    await db.put("order", 1);
    await db.flushBackup();
    await db.close();

    expect(await (await successorAt(address)).getMany([key, "order"])).toEqual([value, 1]);
  },
);

test("a restored database continues a chain of format 6, without the items of its destroyed dataset", async () => {
  const backup = await bucketWithout(/follows/);
  const bases = () =>
    readdirSync(backup, { recursive: true, encoding: "utf8" }).filter((key) => key.includes("/base/"));
  const before = bases();
  const db = await openHere(await newFolder(), { backup: { address: backup, keepMs: Infinity } });

  await (await db.dataset("new")).put("only", 1);
  await (await db.objects("files")).append("log", " today");
  await (await db.objects("files")).put("new", "bytes");
  await db.flushBackup();
  await db.close();

  expect(bases()).toEqual(before);
  const heir = await successorAt(backup);
  expect(await all((await heir.dataset("new")).scan())).toMatchObject([{ key: "only" }]);
  expect(await text((await heir.objects("files")).stream("log"))).toMatch(/xend today$/);
  expect(await text((await heir.objects("files")).stream("new"))).toBe("bytes");
});

describe("in a backup of format 6 with a history of each kind", () => {
  const LOG = `${"x".repeat(100_000)} original`;
  const RESTORED = { writer: "restored", late: true, log: `${LOG} restored` };
  const HEIR = { writer: "heir", log: `${LOG} restored heir` };

  test.each([
    ["the original", "36ca9fff4132", { writer: "original", log: LOG }],
    ["the restored database", "a04a7bf77613", RESTORED],
    ["its copy", "539dceb55325", { writer: "copy", log: `${LOG} restored copy` }],
    ["the copy that took over", "63d86809de8f", HEIR],
  ])("--history restores %s", async (_, id, contents) => {
    expect(await restore(await bucketWithout(/^$/, "0.3.0/histories.json"), "--history", id)).toEqual(
      contents,
    );
  });

  test.each([
    ["the database that took over", /^$/, HEIR],
    ["the restored database and not its copy, before the take-over", /63d86809de8f/, RESTORED],
  ])("a restore chooses %s", async (_, leftOut, contents) => {
    expect(await restore(await bucketWithout(leftOut, "0.3.0/histories.json"))).toEqual(contents);
  });

  test("the last sender goes on, and also sends what the release had left unsent", async () => {
    const backup = await bucketWithout(/^$/, "0.3.0/histories.json");
    const db = await openHere(await folderOf("0.3.0/heir.hf"), { backup });

    await (await db.objects("files")).append("log", " today");
    await db.flushBackup();
    await db.close();

    expect(await restore(backup)).toEqual({ ...HEIR, unsent: true, log: `${HEIR.log} today` });
  });

  test("the replaced database does not get the address back", async () => {
    const backup = await bucketWithout(/^$/, "0.3.0/histories.json");
    const start = openHere(await folderOf("0.3.0/replaced.hf"), { backup, volume: { log: SILENT_LOGGER } });

    await expect(start).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_CONFLICT" });
  });
});

describe.each([
  { release: "0.4.0", branch: "498bb0926ce0_2", replaced: "0e2ab381de2c", copy: "3087f827a520" },
  { release: "0.5.0", branch: "b01f666ed6b9_2", replaced: "a5bb8109aa9b", copy: "c336815d2c33" },
  { release: "0.6.0", branch: "0960ab1c207c_2", replaced: "f12e08de48af", copy: "0ccd550ce52a" },
  {
    release: "0.7.0",
    branch: idIn("0.7.0/claims.json", /(?<=branches\/)\w+/),
    replaced: idIn("0.7.0/histories.json", /(?<=\.replaces\.)\w+/),
    // From this release on, a copy sends nothing.
    copy: undefined,
  },
])("in a backup of release $release with claims", ({ release, branch, replaced, copy }) => {
  const LOG = `${"x".repeat(100_000)} original restored`;
  const HEIR = { writer: "heir", log: `${LOG} heir` };
  const OWNER = { writer: "owner", log: "by original superseded owner" };
  const bucketOf = (name: string) => bucketWithout(/^$/, `${release}/${name}.json`);

  test.each([
    ["the owner, although a higher claim has no step", "claims", OWNER],
    ["the database that took over", "histories", HEIR],
  ])("a restore chooses %s", async (_, bucket, contents) => {
    expect(await restore(await bucketOf(bucket))).toEqual(contents);
  });

  const histories: [string, string, string, object][] = [
    ["a branch", "claims", branch, { writer: "superseded", late: true, log: "by original superseded" }],
    ["a replaced history", "histories", replaced, { writer: "restored", late: true, log: LOG }],
  ];
  if (copy !== undefined)
    histories.push(["a copy", "histories", copy, { writer: "copy", log: `${LOG} copy` }]);

  test.each(histories)("--history restores %s", async (_, bucket, id, contents) => {
    expect(await restore(await bucketOf(bucket), "--history", id)).toEqual(contents);
  });

  test.each([
    ["owner", "claims", OWNER],
    ["heir", "histories", { ...HEIR, unsent: true }],
  ])("the %s claims the address again, and goes on", async (name, bucket, contents) => {
    const backup = await bucketOf(bucket);
    const db = await openHere(await folderOf(`${release}/${name}.hf`), { backup });

    await (await db.objects("files")).append("log", " today");
    await db.flushBackup();
    await db.close();

    expect(await restore(backup)).toEqual({ ...contents, log: `${contents.log} today` });
  });

  test.each([
    ["superseded", "claims"],
    ["replaced", "histories"],
  ])("the %s database does not get the address back", async (name, bucket) => {
    const backup = await bucketOf(bucket);
    const start = openHere(await folderOf(`${release}/${name}.hf`), {
      backup,
      volume: { log: SILENT_LOGGER },
    });

    await expect(start).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_CONFLICT" });
  });
});

describe.each(["0.7.0"])("after a hand-over of release %s", (release) => {
  const KEYS = ["writer", "last", "refused"];
  const SUCCESSOR = ["successor", true, undefined];
  const QUIET = { volume: { log: SILENT_LOGGER } };
  const newBucket = () => bucketWithout(/^$/, `${release}/hand-over.json`);

  // The last claim states a wait of three days, so a start that misses its release never ends.
  test.each([
    ["a start on an empty disk", undefined],
    ["the successor", "successor"],
  ])("%s has all confirmed writes, and goes on with new ids", async (_, name) => {
    const address = await newBucket();
    const folder = name === undefined ? await newFolder() : await folderOf(`${release}/${name}.hf`);
    const db = await openHere(folder, { backup: { address, handOver: true }, ...QUIET });
    expect(await db.getMany(KEYS)).toEqual(SUCCESSOR);
    expect(await db.allocateIds(1)).toBeGreaterThan((await db.get<bigint>("id")) ?? Infinity);

    await db.put("order", 1);
    await db.flushBackup();
    await db.close();

    const heir = await successorAt(address);
    expect(await heir.getMany([...KEYS, "order"])).toEqual([...SUCCESSOR, 1]);
  });

  test("the former owner does not get the address back", async () => {
    const start = openHere(await folderOf(`${release}/former.hf`), { backup: await newBucket(), ...QUIET });

    await expect(start).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_CONFLICT" });
  });

  test.each(["former", "superseded"])(
    "the %s folder has ended, also without a backup, and opens only for reading",
    async (name) => {
      const folder = await folderOf(`${release}/${name}.hf`);

      await expect(openHere(folder, QUIET)).rejects.toMatchObject({ code: "ERR_HOLDFAST_SUPERSEDED" });
      expect(await (await openHere(folder, { readOnly: true, ...QUIET })).get("writer")).toBe(name);
    },
  );
});

async function restore(bucket: string, ...flags: string[]): Promise<unknown> {
  const folder = await newFolder();
  expect(await runHere(["restore", `${bucket}/`, `${folder}/`, ...flags])).toMatchObject({ code: 0 });
  const db = await openHere(folder);
  const [writer, late, unsent] = await db.getMany(["writer", "late", "unsent"]);
  return { writer, late, unsent, log: await text((await db.objects("files")).stream("log")) };
}
