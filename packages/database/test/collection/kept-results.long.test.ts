/* The results of a rehearsal, where they lie on disk: through kills, pauses, a full disk and a backup. */
import { spawnSync } from "node:child_process";
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { KEPT_RESULTS } from "@holdfast/collection";
import { makeVolume, restoreVolume, type Volume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { KEY, serve } from "@holdfast/volume-node/test/remote/stage";
import { newFolder } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { describe, expect, onTestFinished, test } from "vitest";
import { openHere } from "../stage.ts";
import { type Moment, type Shop, shopOf, type Way } from "./kept-results/shop.ts";
import { actorInProcess, type Remote } from "./remote-actors.ts";

type Kind = "a folder" | "a volume file" | "a client";

/** A database, and how a shop reaches it. */
interface Site {
  readonly folder: string;
  readonly file: string;
  readonly way: Way;
  /** The member of this process. It joins at the first call, so until then the shops are alone. */
  member(): Promise<Volume>;
}

const KINDS: readonly Kind[] = ["a folder", "a volume file", "a client"];
const REHEARSALS: readonly Moment[] = ["in the first rehearsal", "in the last rehearsal"];
const NAMES = ["customers", "invoices"];
const ALL = NAMES.flatMap((name) => Array.from({ length: 100 }, (_, at) => `${name} ${100 + at}`));
const MIGRATED = { old: [], migrated: ALL, wrong: [] };
const STOPPED = "ERR_HOLDFAST_MIGRATION_STOPPED";

/** Runs a command with a small disk of its own, at the path that follows these words. */
const WITH_DISK = ["unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=64m none "$0" && exec "$@"'];
const hasNamespaces = spawnSync("unshare", [...WITH_DISK.slice(1), "/mnt", "true"]).status === 0;

describe.each(KINDS)("with %s", (kind) => {
  test.for<[Moment, number, number]>([
    ["in the last rehearsal", 0, 0],
    ["in the pass", 1, 16],
    ["between the collections", 100, 100],
  ])("a kill %s leaves no results, and the next start finishes", async ([moment, least, most]) => {
    const site = await siteOf(kind);
    const [first] = await stockedShopAt(site.way);

    await expect(first.call("release", { moment, signal: "SIGKILL" })).rejects.toMatchObject({
      code: "SIGKILL",
    });

    const [next] = await shopAt(site.way);
    const { length } = (await next.call("shapes")).migrated;
    expect(length).toBeGreaterThanOrEqual(least);
    expect(length).toBeLessThanOrEqual(most);
    await expectFinish(next);
    await expectNoResults(site, next);
  });

  test("a backup during a release has no results, and they go when the release ends", async () => {
    const site = await siteOf(kind);
    const [shop] = await stockedShopAt(site.way);
    const copy = join(site.folder, "copy.hf");
    await shop.call("release", { moment: "in the last rehearsal" });
    const member = await site.member();
    const kept = [(await shop.call("resultFiles", site.folder)).length, (await keptCountsOf(member)).length];

    await restoreVolume(member.backup(), copy);

    expect(kept).toEqual(kind === "a folder" ? [2, 0] : [0, 2]);
    await using restored = await openPatientVolume(copy);
    expect(await keptCountsOf(restored)).toEqual([]);
    expect(await (await restored.dataset("invoices")).count({ prefix: "r" })).toBe(100);
    expect(await shop.call("resume")).toEqual({ outcome: "done", calls: ALL });
    expect(await shop.call("shapes")).toEqual(MIGRATED);
    await expectNoResults(site, shop);
  });
});

test("the results of a killed process go while another one keeps the volume file open", async () => {
  const site = await siteOf("a volume file");
  const member = await site.member();
  const [shop] = await stockedShopAt(site.way);
  await shop.call("release", { moment: "in the last rehearsal" });
  expect(await keptCountsOf(member)).toHaveLength(2);

  await shop.kill();

  await expect.poll(() => keptCountsOf(member)).toEqual([]);
});

// The first leaves no room for the other results, and the last none for the pass.
describe.each(REHEARSALS)("space that runs out %s", (moment) => {
  const NO_ROOM = expect.stringMatching(/^ERR_HOLDFAST_(NO_SPACE|MIGRATION_STOPPED|FILE)$/);

  test.for(KINDS.slice(1))("leaves no results with %s, and the next start finishes", async (kind) => {
    const site = await siteOf(kind);
    const [shop] = await stockedShopAt(site.way);
    await shop.call("release", { moment });
    await shop.call("fillUp");

    expect(await shop.call("resume")).toMatchObject({ outcome: NO_ROOM });

    await expectNoResults(site, shop);
    await shop.call("makeRoom");
    await expectFinish(shop);
    await expectNoResults(site, shop);
  });

  test.runIf(hasNamespaces)("leaves no results in a folder, and the next start finishes", async () => {
    const disk = await newFolder();
    await mkdir(disk);
    const [folder, other] = [join(disk, "data"), join(disk, "other")];
    const [shop] = await stockedShopAt({ location: folder, volume: timeOptions() }, [...WITH_DISK, disk]);
    await shop.call("release", { moment });
    await shop.call("fillUp", other);

    expect(await shop.call("resume")).toMatchObject({ outcome: NO_ROOM });

    expect(await shop.call("resultFiles", folder)).toEqual([]);
    await shop.call("makeRoom", other);
    await expectFinish(shop);
    expect(await shop.call("resultFiles", folder)).toEqual([]);
  });
});

describe.each<Moment>(["in the last rehearsal", "in the pass"])("an eviction %s", (moment) => {
  async function evicted(site: Site, location: string) {
    const [shop, pid] = await stockedShopAt(site.way);
    const db = await openHere(location);
    const ending = shop.call("release", { moment, signal: "SIGSTOP" });
    await expect.poll(() => readFile(`/proc/${pid}/stat`, "utf8")).toMatch(/\) T /);
    // These writes need what the paused process holds, and change nothing.
    for (const name of NAMES) await (await db.collection(name, { anyShape: true })).delete("150a");
    process.kill(pid, "SIGCONT");
    const result = await ending;
    expect(await shop.call("evictionsCount")).toBeGreaterThan(0);
    return { shop, ...result };
  }

  test("calls no function again in a folder", async () => {
    const site = await siteOf("a folder");

    const { shop, ...ending } = await evicted(site, site.folder);

    expect(ending).toEqual({ outcome: "done", calls: ALL });
    expect(await shop.call("shapes")).toEqual(MIGRATED);
    await expectNoResults(site, shop);
  });

  test("calls no function again with a volume file, where it may stop the release", async () => {
    const site = await siteOf("a volume file");

    const { shop, ...ending } = await evicted(site, site.file);

    expect(ending).toEqual({ outcome: expect.toBeOneOf(["done", STOPPED]), calls: ALL });
    await expectNoResults(site, shop);
    await expectFinish(shop);
  });
});

async function siteOf(kind: Kind): Promise<Site> {
  const folder = await newFolder();
  const file = join(folder, kind === "a folder" ? "volume.hf" : "shop.hf");
  let joining: Promise<Volume> | undefined;
  onTestFinished(async () => await (await joining)?.close());
  const site = { folder, file, member: () => (joining ??= openPatientVolume(file)) };
  if (kind === "a folder") return { ...site, way: { location: folder, volume: timeOptions() } };
  await mkdir(folder);
  await makeVolume(file, { sizeBytes: 64 << 20 });
  if (kind === "a volume file") return { ...site, way: { location: file, volume: timeOptions() } };
  const { address } = await serve(await site.member());
  return { ...site, way: { address, key: KEY } };
}

async function shopAt(way: Way, launcher?: readonly string[]): Promise<[shop: Remote<Shop>, pid: number]> {
  const shop = actorInProcess<Shop>(`(${shopOf.toString()})(holdfast, await import("node:fs"))`, launcher);
  onTestFinished(async () => void (await shop.kill()));
  return [shop, await shop.call("open", way)];
}

async function stockedShopAt(way: Way, launcher?: readonly string[]): ReturnType<typeof shopAt> {
  const [shop, pid] = await shopAt(way, launcher);
  await shop.call("stock");
  return [shop, pid];
}

/** A start calls the functions once for each record that is left, and ends with the right records. */
async function expectFinish(shop: Remote<Shop>): Promise<void> {
  const { old, wrong } = await shop.call("shapes");
  expect(wrong).toEqual([]);
  expect(await shop.call("release")).toEqual({ outcome: "done", calls: old });
  expect(await shop.call("shapes")).toEqual(MIGRATED);
}

async function expectNoResults(site: Site, shop: Remote<Shop>): Promise<void> {
  expect(await shop.call("resultFiles", site.folder)).toEqual([]);
  const member = await site.member();
  // The others need a moment to notice that a process has died.
  await expect.poll(() => keptCountsOf(member)).toEqual([]);
}

/** The number of items with results, for each collection that has some. */
async function keptCountsOf(volume: Volume): Promise<number[]> {
  const countOf = async (name: string) => await (await volume.dataset(name)).count({ prefix: KEPT_RESULTS });
  return (await Array.fromAsync(NAMES, countOf)).filter((count) => count > 0);
}
