/* How a database grows, and what it says when it cannot. */
import { execFile } from "node:child_process";
import { mkdir, readFile, stat, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { promisify } from "node:util";
import { nodeClock } from "@holdfast/platform-node";
import { replicate } from "@holdfast/replication";
import { makeVolume, restoreVolume, tryLockFile } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { HOLDFAST, newFolder, Program } from "@holdfast/workplace";
import { describe, expect, inject, onTestFinished, test } from "vitest";
import { Growth } from "../src/growth/growth.ts";
import type { Database } from "../src/index.ts";
import { all, openHere, openPatiently } from "./stage.ts";

const MIB = 1024 * 1024;
const MAIN = inject("command");
const run = promisify(execFile);

async function mibOf(folder: string): Promise<number> {
  return (await stat(join(folder, "volume.hf"))).size / MIB;
}

function textOf(lengthBytes: number, mark = ""): string {
  return Buffer.alloc(lengthBytes, `${mark} of ${lengthBytes}`.padEnd(251, ".")).toString();
}

function openText(location: string, maxSizeBytes?: number): Promise<Database<string>> {
  return openHere<string>(location, { encoding: "text", maxSizeBytes });
}

test("a database with a few hundred keys keeps its first size", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);

  for (let index = 0; index < 300; index += 1) await db.put(`user/${index}`, { index });
  await db.close();

  expect(await mibOf(folder)).toBe(16);
});

test(
  "members that come at once find room, and the volume grows only for what they need",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    await (await openPatiently(folder)).close();
    const come = async (): Promise<unknown> => {
      const volume = await new Growth().open(join(folder, "volume.hf"), {});
      onTestFinished(() => volume.close());
      return volume.member.rid;
    };

    const rids = await Promise.all(Array.from({ length: 16 }, come));

    expect(new Set(rids).size).toBe(16);
    expect(await mibOf(folder)).toBeLessThanOrEqual(128);
  },
);

test(
  "a process that is paused while it grows the volume does not stop the others",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const db = await openText(folder);
    const claim = await tryLockFile(join(folder, "volume.hf"), { isAbsent: false });
    onTestFinished(() => (claim === "taken" ? undefined : claim?.release()));

    await db.put("long", textOf(2 * MIB));

    expect(await mibOf(folder)).toBe(32);
  },
);

describe("maxSizeBytes", () => {
  test("is used up, then refuses writes by name, and deleting makes room", async () => {
    const folder = await newFolder();
    const db = await openText(folder, 40 * MIB);
    let count = 0;
    const fill = async (): Promise<void> => {
      for (; ; count += 1) await db.put(`${count}`, textOf(MIB / 4));
    };

    await expect(fill()).rejects.toMatchObject({
      code: "ERR_HOLDFAST_NO_SPACE",
      message: expect.stringContaining("maxSizeBytes is 40"),
    });

    expect([await mibOf(folder), await db.count()]).toEqual([40, count]);
    await db.deleteRange({ prefix: "" });
    await db.put("again", textOf(MIB / 4));
  });

  test("refuses a value that needs more, and the volume stays as it is", async () => {
    const folder = await newFolder();
    const db = await openText(folder, 64 * MIB);

    await expect(db.put("film", textOf(16 * MIB))).rejects.toThrow("maxSizeBytes is 64");

    expect(await mibOf(folder)).toBe(16);
  });

  test("refuses a process for which there is no room", { tags: "long" }, async () => {
    const folder = await newFolder();
    await (await openPatiently(folder)).close();
    const growth = Object.assign(new Growth(), { maxSizeBytes: 16 * MIB });
    const crowd = async (): Promise<void> => {
      for (;;) {
        const volume = await growth.open(join(folder, "volume.hf"), {});
        onTestFinished(() => volume.close());
      }
    };

    await expect(crowd()).rejects.toThrow("maxSizeBytes is 16");
  });
});

test.skipIf(process.getuid?.() !== 0)(
  "a full disk refuses writes with its cause, loses nothing, and writes go on when it has room",
  { tags: "long" },
  async () => {
    const disk = await newFolder();
    await mkdir(disk);
    const program = `
      import { rmSync, writeFileSync } from "node:fs";
      import { open } from ${JSON.stringify(HOLDFAST)};
      const value = "x".repeat(200_000);
      let db = await open("data");
      try { writeFileSync("other", Buffer.alloc(64 << 20)); } catch (error) { console.log(error.code); }
      let count = 0;
      try { for (;; count += 1) await db.put(String(count), value); } catch (error) { console.log(error.code, error.message); }
      await db.close();
      db = await open("data");
      console.log(count > 0 && (await db.count()) === count);
      rmSync("other");
      for (let more = 0; more < 40; more += 1) await db.put("more" + more, value);
      console.log((await db.count()) - count);`;
    const script = `mount -t tmpfs -o size=64m none "$0" && cd "$0" && exec "$@"`;
    const node = [process.execPath, "--input-type=module", "-e", program];

    const { stdout } = await run("unshare", ["-m", "sh", "-c", script, disk, ...node]);

    expect(stdout.split("\n")).toEqual([
      "ENOSPC",
      expect.stringMatching(
        /^ERR_HOLDFAST_NO_SPACE .*cannot grow: .*volume.hf needs 16.* its file system has 0/,
      ),
      "true",
      "40",
      "",
    ]);
  },
);

test.skipIf(process.getuid?.() !== 0).each([
  ["size=8m", "a new database needs 16 MiB, and the file system has 8 MiB free"],
  ["ro", "EROFS: read-only file system"],
])("a disk that takes no new folder (%s) is named as the cause", async (flags, cause) => {
  const disk = await newFolder();
  await mkdir(disk);
  const script = `mount -t tmpfs -o ${flags} none "$0" && exec "$@"`;
  const command = ["unshare", "-m", "sh", "-c", script, disk, process.execPath, "--input-type=module", "-e"];

  const program = new Program(
    join(disk, "app", "data"),
    "await open(folder).catch((error) => console.log(error.code, error.message));",
    { command },
  );

  expect(await program.line()).toMatch(new RegExp(`^ERR_HOLDFAST_LOCATION .*${cause}`));
});

test("a short file is called no volume, and stays as it is", async () => {
  const path = await newFolder();
  await writeFile(path, "notes");

  await expect(openPatiently(path)).rejects.toMatchObject({ code: "ERR_HOLDFAST_NOT_A_VOLUME" });

  expect(await readFile(path, "utf8")).toBe("notes");
});

test("a folder that began small grows to 100 GiB", { tags: "long" }, async () => {
  const folder = await newFolder();
  const path = join(folder, "volume.hf");
  const db = await openText(folder);
  await db.put("a", "before");
  await using volume = await openPatientVolume(path);

  await truncate(path, 100 * 1024 * MIB);
  await volume.grow();
  await db.put("b", textOf(2 * MIB));

  const { availableBlocks, blockBytes } = await volume.statfs();
  expect(Number(availableBlocks) * blockBytes).toBeGreaterThan(99 * 1024 * MIB);
  expect([await db.get("a"), (await volume.check()).findings]).toEqual(["before", []]);
});

describe("a long value", () => {
  test("grows the volume as far as it needs, and a later write does not overtake it", async () => {
    const folder = await newFolder();
    const db = await openText(folder);

    await Promise.all([db.put("a", textOf(2 * MIB)), db.put("a", "later")]);

    expect([await db.get("a"), await mibOf(folder)]).toEqual(["later", 32]);
  });

  test("beyond 16 MiB is refused, and the volume stays as it is", async () => {
    const folder = await newFolder();
    const db = await openText(folder);
    const value = textOf(16 * MIB + 1);
    const refusal = { code: "ERR_HOLDFAST_VALUE_TOO_LONG", facts: { maxBytes: 16 * MIB } };

    await expect(db.put("a", value)).rejects.toMatchObject(refusal);
    await expect(db.batch([{ key: "a", value }])).rejects.toMatchObject(refusal);
    await expect(db.transaction((transaction) => transaction.put("a", value))).rejects.toMatchObject(refusal);

    expect(await mibOf(folder)).toBe(16);
  });

  test(
    "of 16 MiB reaches the watches, scans and transactions of another process",
    { tags: "long" },
    async () => {
      const folder = await newFolder();
      const db = await openText(folder);
      const value = textOf(16 * MIB);
      const watcher = db.watch();
      await watcher.ready;

      const writer = new Program(
        folder,
        `const db = await open(folder, { encoding: "text" });
      const value = Buffer.alloc(${16 * MIB}, ${JSON.stringify(value.slice(0, 251))}).toString();
      await db.transaction((transaction) => transaction.put("film", value, { expiresMs: 1e9 }));`,
      );

      expect(await writer.exit()).toBe(0);
      for await (const event of watcher) {
        expect(event.value === value).toBe(true);
        break;
      }
      expect((await all(db.scan())).map((entry) => entry.value === value)).toEqual([true]);
      expect(await db.transaction(async (transaction) => (await transaction.get("film")) === value)).toBe(
        true,
      );
      expect(await mibOf(folder)).toBeLessThanOrEqual(384);
    },
  );

  test("reaches commands, backups and replicas", { tags: "long" }, async () => {
    const folder = await newFolder();
    const path = join(folder, "volume.hf");
    const value = textOf(3 * MIB);
    const db = await openText(folder);
    await db.put("film", value, { expiresMs: 1e9 });
    for (const command of [
      ["get", path, "film"],
      ["export", path, "-"],
    ]) {
      const { stdout } = await run(process.execPath, [MAIN, ...command], { maxBuffer: 64 * MIB });
      expect(stdout.includes(value)).toBe(true);
    }
    await db.close();
    await using source = await openPatientVolume(path);
    const [restored, replica] = [`${folder}.restored`, `${folder}.replica`];

    await restoreVolume(Readable.from(source.backup()), restored);
    await makeVolume(replica, { sizeBytes: 48 * MIB });
    await using target = await openPatientVolume(replica, { longValues: true });
    await (await source.dataset()).snapshot("first");
    const sides = { source: await source.endpoint(), target: await target.endpoint() };
    const { outcomes } = await replicate({ ...sides, job: "job", clock: nodeClock }).result;

    expect(outcomes).toMatchObject([{ state: "replicated" }]);
    expect((await (await target.dataset()).as("text").get("film")) === value).toBe(true);
    expect((await (await openText(restored)).get("film")) === value).toBe(true);
  });

  test("of 16 MiB is not refused by the import of its export, or by put", { tags: "long" }, async () => {
    const [folder, other] = [await newFolder(), await newFolder()];
    const values = { bytes: Buffer.alloc(16 * MIB, "ff00", "hex"), escaped: Buffer.alloc(2 * MIB) };
    for (const made of [folder, other]) await (await openPatiently(made)).close();
    for (const [key, value] of Object.entries(values)) {
      const putting = run(process.execPath, [MAIN, "put", folder, key, "-"]);
      putting.child.stdin?.end(value);
      await putting;
    }

    await run(process.execPath, [MAIN, "export", folder, `${folder}.jsonl`]);
    await run(process.execPath, [MAIN, "import", other, `${folder}.jsonl`, "--raw"]);

    const db = await openHere<Uint8Array>(other, { encoding: "bytes" });
    const entries = await all(db.scan());
    const isSame = entries.map(({ key, value }) => Buffer.compare(value, Reflect.get(values, key)) === 0);
    expect(isSame).toEqual([true, true]);
  });

  test("of 16 MiB is restored from a backup, and replicated", { tags: "long" }, async () => {
    const folder = await newFolder();
    const value = textOf(16 * MIB);
    const db = await openText(folder);
    await db.put("film", value);
    await db.snapshot("first");
    await db.backup(`${folder}.backup`);
    await mkdir(`${folder}.restored`);
    await makeVolume("memory:long-replica?size=256M");
    await using source = await openPatientVolume(join(folder, "volume.hf"));
    await using target = await openPatientVolume("memory:long-replica");

    await run(process.execPath, [MAIN, "restore", `${folder}.backup`, `${folder}.restored`]);
    const sides = { source: await source.endpoint(), target: await target.endpoint() };
    await replicate({ ...sides, job: "job", clock: nodeClock }).result;

    expect((await (await openText(`${folder}.restored`)).get("film")) === value).toBe(true);
    expect((await (await target.dataset()).as("text").get("film")) === value).toBe(true);
  });

  test("is not refused among keys that two processes keep changing", { tags: "long" }, async () => {
    const folder = await newFolder();
    const db = await openText(folder);
    const value = textOf(16 * MIB);
    const other = new Program(
      folder,
      `const db = await open(folder, { encoding: "text" });
      let count = 0;
      process.stdin.on("end", () => (count = NaN)).resume();
      while (count >= 0) if ((await db.increment("shared/count")) && (count += 1) === 1) console.log("ready");
      console.log((await db.get("shared/film")).length);`,
    );
    await other.line();
    for (let count = 0; count < 200; count += 1) await db.increment("shared/count");

    const writes = [
      `await db.put("shared/film", value)`,
      `await db.transaction(async (transaction) => transaction.put("shared/film", await transaction.get("shared/film")))`,
      `console.log(await db.compareAndSet("shared/film", value, value))`,
    ];
    const writer = new Program(
      folder,
      `const db = await open(folder, { encoding: "text" });
      const value = Buffer.alloc(${16 * MIB}, ${JSON.stringify(value.slice(0, 251))}).toString();
      for (let count = 0; count < 50; count += 1) await db.increment("shared/count");
      ${writes.join(";")}`,
    );

    expect(await writer.line()).toBe("true");
    other.child.stdin?.end();
    expect(await other.line()).toBe(String(16 * MIB));
    expect((await db.get("shared/film")) === value).toBe(true);
  });

  test("may be written many times at once", { tags: "long" }, async () => {
    const db = await openText(":memory:");
    const value = textOf(16 * MIB);

    await Promise.all([1, 2, 3, 4, 5, 6].map((number) => db.put(`${number}`, value)));

    expect((await db.get("6")) === value).toBe(true);
  });
});

test("the memory of a process does not grow with each session that has passed", async () => {
  const program = `
    import { open } from ${JSON.stringify(HOLDFAST)};
    const db = await open(${JSON.stringify(await newFolder())}, { durability: "relaxed" });
    for (let round = 0; round < 100; round += 1) {
      const keys = Array.from({ length: 300 }, () => "session/" + crypto.randomUUID());
      await db.batch(keys.map((key) => ({ key, value: "x".repeat(3000) })));
      await db.getMany(keys);
      await db.batch(keys.map((key) => ({ key })));
    }
    for (const _ of [1, 2]) await new Promise((resolve) => setTimeout(resolve, 50, gc()));
    console.log(process.memoryUsage().arrayBuffers / 2 ** 20);
    await db.close();`;

  const { stdout } = await run(process.execPath, ["--expose-gc", "--input-type=module", "-e", program]);

  expect(Number.parseFloat(stdout)).toBeLessThan(60);
});

test(
  '":memory:" listens on no socket, takes little memory, and gives it back although its handle is kept',
  { tags: "long" },
  async () => {
    const program = `
    import net from "node:net";
    import { open } from ${JSON.stringify(HOLDFAST)};
    net.Server.prototype.listen = () => { throw new Error("listens"); };
    const mib = async () => {
      for (const _ of [1, 2]) await new Promise((resolve) => setTimeout(resolve, 50, gc()));
      return process.memoryUsage().arrayBuffers / 2 ** 20;
    };
    await (await open(":memory:")).close();
    const before = await mib();
    const dbs = [];
    while (dbs.length < 10) dbs.push(await open(":memory:"));
    for (const db of dbs) await db.put("a", 1);
    const opened = (await mib()) - before;
    while (dbs.length > 0) await dbs.pop().close();
    const kept = await open(":memory:", { volume: { cacheBytes: 1 << 20 } });
    for (let count = 0; count < 40; count += 1) await kept.put(String(count), "x".repeat(1e6));
    await kept.close();
    console.log(JSON.stringify({ opened, closed: (await mib()) - before, kept: typeof kept }));`;

    const { stdout } = await run(process.execPath, ["--expose-gc", "--input-type=module", "-e", program]);

    const { opened, closed } = JSON.parse(stdout) as Record<"opened" | "closed", number>;
    expect(opened).toBeLessThan(40);
    expect(closed).toBeLessThan(20);
  },
);
