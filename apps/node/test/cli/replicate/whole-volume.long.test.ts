/*
 * A volume with every kind of thing in it is copied by the commands of the manual. Each test lists all differences of the copy, and the
 * words in which the commands have told of each.
 */
import { randomBytes } from "node:crypto";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openPatiently } from "@holdfast/database/test/stage";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { makeVolume, objectReference, type Volume, volumeOrigin } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";
import { differences, type Inventory, inventoryOf } from "./inventory.ts";

const FILM = randomBytes(1_500_000);
const LONG = "long ".repeat(300_000);

const LONG_KEY = "key ".repeat(100);

let folder = "";
let live: Volume;
let original: Inventory;
let lastId = 0n;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-whole-"));
  const path = join(folder, "data.hf");
  await makeVolume(path, { sizeBytes: 64n << 20n, label: "shop" });
  await fillAsDatabase(path);
  live = await openPatientVolume(path);
  await fillAsVolume(live);
  original = await inventoryOf(live);
});

afterAll(async () => {
  await live.close();
  await rm(folder, { recursive: true });
});

test("a volume that is backed up and restored differs only in what both commands name", async () => {
  const said = await type("backup data.hf monday.backup");
  const restoring = await type("restore monday.backup restored.hf");

  await expectCopy("restored.hf", said, {
    "no bookmark main#indexed": "a backup has no snapshots, bookmarks",
    "no cached mirror film": "contents of caches",
    "no hold main@monday audit": "holds",
    "no item main service": "ephemeral items",
    "no snapshot main@monday": /1 snapshot of \S+ stays behind/,
  });
  expect(restoring).toContain(
    "a backup has no snapshots, bookmarks, holds, locks, ephemeral items or contents of caches",
  );
});

test("a volume that is replicated there and back differs only in what the runs name", async () => {
  await mkdir(join(folder, "back"));

  const said = [
    await type("replicate data.hf backup.hf --snapshot night"),
    await type("replicate backup.hf back/volume.hf --initial all"),
    await type("promote back/volume.hf"),
  ].join("");

  const nights = [...(await inventoryOf(live)).keys()].filter((thing) => /^snapshot .*@night_/.test(thing));
  expect(nights).toHaveLength((await live.datasets()).length - 2);
  await expectCopy("back/volume.hf", said, {
    ...Object.fromEntries(nights.map((night) => [`new ${night}`, `#${/ (.*)@/.exec(night)?.[1]} `])),
    "no bookmark main#indexed": "a replica has no bookmarks",
    "no cached mirror film": "contents of caches",
    "no hold main@monday audit": "holds",
    "no item main service": "ephemeral items",
    "no placeholder shop": 'promoted dataset "shop"\n',
    "no placeholder spare": 'promoted dataset "spare"\n',
    "no snapshot main@monday": "not sent: 1 other snapshot; a first transfer takes all with --initial all",
  });
  expect(said).toContain('promoted dataset "shop/closed"; it stays read-only');
  // This copies `main` with its long value within the volume.
  expect(await type("replicate set-aside backup.hf#main")).toContain("main.old");
});

async function fillAsDatabase(path: string): Promise<void> {
  await using db = await openPatiently(path);
  await db.put("ada", { born: 1815 });
  await db.put("long", LONG);
  await db.put(LONG_KEY, 1);
  await db.increment("visits", 41);
  await db.put("session", "for a day", { expiresMs: 86_400_000 });
  await (await db.dataset("pages", { limitBytes: 4096 })).put("home", "<p>");
  await (
    await db.dataset("recent", { limitBytes: 4096, whenFull: "drop-oldest" })
  ).put("old", "x".repeat(2500));
  const mail = await db.queue("mail");
  await mail.add({ to: "ada" }, { id: "first" });
  await mail.add({ to: "alan" }, { delayMs: 86_400_000 });
  await (
    await db.objects("uploads", { limitBytes: 2 << 20 })
  ).put("film", FILM, { sha256: true, contentType: "video/mp4" });
}

async function fillAsVolume(volume: Volume): Promise<void> {
  const main = await volume.dataset();
  await main.snapshot("monday");
  await main.hold("monday", "audit");
  await main.bookmark("monday", "indexed");
  await main.put("service", "while its process lives", { ephemeral: true });
  await main.put(Uint8Array.of(0, 255), "");
  lastId = (await main.allocateIds(10)) + 9n;
  await volume.createDataset("shop", { properties: { placeholder: true, user: { team: "sales" } } });
  await volume.createDataset("spare", { properties: { placeholder: true } });
  await volume.createDataset("shop/empty");
  const closed = await volume.createDataset("shop/closed");
  const files = await volume.objects("files");
  await closed.put("logo", objectReference("files", await files.put("logo.svg", "<svg/>")));
  await closed.setProperties({ readOnly: true, user: { owner: "ada" } });
  await files.put("empty", "");
  for (const line of ["one\n", "two\n"]) await files.append("logs/é.txt", line);
  // A store may hold more than a limit that was lowered later.
  await volume.objects("files", { limitBytes: 4 });
  await volume.objects("unused", { limitBytes: 1 << 20 });
  await volume.objects("models", { origin: "http://127.0.0.1:9/", limitBytes: 4 << 20, maxAgeMs: 1234 });
  await (
    await volume.objects("mirror", { origin: volumeOrigin(await volume.objects("uploads")) })
  ).warm("film");
}

/** @param told - Each difference, and the words for it. */
async function expectCopy(
  name: string,
  said: string,
  told: Readonly<Record<string, string | RegExp>>,
): Promise<void> {
  const path = join(folder, name);
  {
    await using copy = await openPatientVolume(path);
    expect(differences(original, await inventoryOf(copy))).toEqual(Object.keys(told).toSorted());
    expect(await (await copy.dataset()).allocateIds(1)).toBeGreaterThan(lastId);
  }
  for (const words of Object.values(told)) expect(said).toMatch(words);

  await using db = await openPatiently(path);
  const pages = await db.dataset("pages");
  await expect(pages.put("large", "x".repeat(4000))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DATASET_FULL",
  });
  const recent = await db.dataset("recent");
  await recent.put("new", "x".repeat(2500));
  expect(await recent.has("old")).toBe(false);
  const mail = await db.queue("mail");
  expect(await mail.counts()).toMatchObject({ waiting: 1, delayed: 1 });
  expect(await new Promise((resolve) => void mail.work(({ data }) => resolve(data)))).toEqual({ to: "ada" });
  expect(await db.increment("visits")).toBe(42);
  expect((await db.get("long")) === LONG).toBe(true);
}

/** Resolves with the output of a command that has succeeded without a warning. */
async function type(line: string): Promise<string> {
  vi.stubEnv("XDG_STATE_HOME", folder);
  const words = line.split(" ").map((word) => (word.includes(".") ? join(folder, word) : word));
  const { code, stdout, stderr } = await runHere(words).finally(() => vi.unstubAllEnvs());
  if (code !== 0 || stderr !== "") throw new Error(`${line}: exit code ${code}\n${stdout}${stderr}`);
  return stdout;
}
