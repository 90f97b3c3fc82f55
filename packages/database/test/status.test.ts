/* What a user asks of a database first, from the handle, the command and the page; and commands that take its folder. */
import { createReadStream } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { statusPage } from "@holdfast/http";
import { makeVolume, restoreVolume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { evictable, openHere, openPatiently } from "./stage.ts";

const place = useWorkplace();

async function closedDatabase(): Promise<string> {
  const folder = await newFolder();
  await using db = await openPatiently(folder);
  await db.put("ada", 1815);
  return folder;
}

test("the status of a new database is healthy, and is plain JSON", async () => {
  const db = await openHere(await newFolder(), { volume: { name: "web" } });

  const status = await db.status();

  expect(status).toStrictEqual({
    location: expect.stringMatching(/\/data$/),
    isHealthy: true,
    problems: [],
    sizeBytes: expect.any(Number),
    usedBytes: expect.any(Number),
    roomBytes: expect.any(Number),
    limitBytes: expect.any(Number),
    processes: [
      { name: "web", isServer: true, isConnected: true, durability: "strict", effectiveDurability: "strict" },
    ],
    recentErrors: [],
  });
  expect(JSON.parse(JSON.stringify(status))).toStrictEqual(status);
  expect(status.usedBytes).toBeLessThan(status.sizeBytes);
});

test("the status refuses unknown options, and obeys a signal", async () => {
  const db = await openHere(":memory:");

  await expect(db.status({ verbose: true } as object)).rejects.toThrow(/verbose/);
  await expect(db.status({ signal: AbortSignal.abort() })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CANCELLED",
  });
  expect((await db.status()).location).toBe(":memory:");
});

test("evictions of one process are recent errors, counted in one entry", async () => {
  const { db, server, evict } = await evictable();

  for (const key of ["a", "b"]) {
    await db.put(key, 1);
    await evict();
  }

  await expect
    .poll(async () => (await db.status()).recentErrors)
    .toContainEqual({
      event: "member.evicted",
      message: "a member was evicted: evictable",
      count: 2,
      timeMs: expect.any(Number),
    });
  expect(statusPage(await server.overview())).toContain("<code>member.evicted</code>, 2 times");
});

test("each evicted process has its own entry, and many of them leave only the newest", async () => {
  const url = "memory:evicted-processes?size=64M";
  await makeVolume(url);
  await using server = await openPatientVolume(url);

  for (let number = 1; number <= 9; number += 1) {
    const other = await openPatientVolume(url, { name: `web-${number}`, listen: false });
    await server.fence(other.rid, { force: true, operator: "test" });
    await other.close().catch(() => {});
  }

  const entries = async (): Promise<string[]> =>
    ((await server.status()).recentErrors ?? []).map(({ message, count }) => `${message}, ${count}`);
  await expect.poll(entries).toContain("a member was evicted: web-9, 1");
  expect(await entries()).toContain("a member was evicted: web-8, 1");
  expect(await entries()).toHaveLength(8);
});

test(
  "commands take the folder, and the status shows a backup also when nobody has the database open",
  { tags: "long" },
  async () => {
    const folder = await closedDatabase();
    const before = await place.succeed(["status", folder]);
    const begunMs = Date.now();

    await place.succeed(["backup", folder, place.path("monday.backup")]);

    expect(before).toMatch(
      /^health {4}healthy\nsize {6}.+ used of .+\nprocesses none\nbackup {4}none recorded\nerrors {4}none recently\n\nvolume /,
    );
    expect(JSON.parse(await place.succeed(["status", folder, "--json"])).lastBackupMs).toBeGreaterThanOrEqual(
      begunMs,
    );
    expect(await place.succeed(["get", `${folder}/`, "ada"])).toBe("1815");
    expect(await place.succeed(["scan", `file://${folder}`])).toContain("ada");
    await place.succeed(["check", folder]);
    const restored = await newFolder();
    await mkdir(restored);
    await place.succeed(["restore", place.path("monday.backup"), restored]);
    expect(await (await openHere(restored)).get("ada")).toBe(1815);
  },
);

test(
  "a database that is restored to a new folder still grows, and a file in its place brings a warning",
  { tags: "long" },
  async () => {
    const backup = place.path("tuesday.backup");
    const [byCommand, byCall, file] = [await newFolder(), await newFolder(), await newFolder()];
    await place.succeed(["backup", await closedDatabase(), backup]);

    await place.succeed(["restore", backup, `${byCommand}/`]);
    await restoreVolume(createReadStream(backup), `${byCall}/below/`);
    const slip = await place.run(["restore", backup, file]);

    for (const folder of [byCommand, `${byCall}/below`]) {
      const db = await openHere(folder);
      await db.put("long", "x".repeat(8_000_000));
      expect(await db.get("ada")).toBe(1815);
    }
    expect(slip.stderr).toContain('works and grows; to get a folder, end its name with "/"');
  },
);

test("a backup that is not read to its end is not the last backup", async () => {
  await using volume = await openPatientVolume(join(await closedDatabase(), "volume.hf"));

  const chunks = volume.backup();
  await chunks.next();
  await chunks.return();

  expect((await volume.status()).lastBackupMs).toBeUndefined();
});

test("the command counts the program's processes, and not itself", async () => {
  const folder = await newFolder();
  await openHere(folder, { volume: { name: "web" } });

  const status = JSON.parse(await place.succeed(["status", folder, "--json"]));

  expect(status).toMatchObject({ isHealthy: true, processes: [{ name: "web" }] });
});

test("the status of a database lists only the program as a member, and has terms and votes only among its details", async () => {
  const folder = await newFolder();
  await openHere(folder, { volume: { name: "web" } });

  for (const location of [folder, join(folder, "volume.hf")]) {
    const text = await place.succeed(["status", location]);
    expect(text).toMatch(/\nmembers {3}1\n {2}\w{16} {2}web\n$/);
    expect(text).not.toMatch(/\b(?:terms?|votes|holdfast:folder)\b/);
  }
  expect(await place.succeed(["status", folder, "--details"])).toMatch(/\nterms .*\nvotes {5}1\n/);
});

test("the page names the location in its title, and has no empty cards", async () => {
  await using volume = await openPatientVolume(join(await closedDatabase(), "volume.hf"));
  const cards = async (): Promise<readonly string[]> =>
    Array.from(statusPage(await volume.overview()).matchAll(/<section id="(\w+)"/g), ([, id = ""]) => id);

  expect(statusPage(await volume.overview())).toMatch(/<title>[^<]*data\/volume\.hf · Holdfast<\/title>/);
  for (const id of ["errors", "locks", "replication", "caches"]) expect(await cards()).not.toContain(id);
  await using _lock = await volume.lock("report");
  await expect.poll(cards).toContain("locks");
});
