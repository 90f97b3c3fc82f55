/* Upkeep works on a dataset that has all the snapshots, bookmarks and holds that it may have. */
import { join } from "node:path";
import { all, openHere, openPatiently } from "@holdfast/database/test/stage";
import { BOOKMARKS_MAX, HOLDS_MAX, SNAPSHOTS_MAX } from "@holdfast/item-store/internal";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Dataset, Volume } from "../../src/index.ts";
import { runHere } from "../run-here.ts";

const LIMIT = { code: "ERR_HOLDFAST_SNAPSHOT_LIMIT" };
const namesUpTo = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => `n${index}`);

async function withMain<T>(folder: string, use: (main: Dataset, volume: Volume) => Promise<T>): Promise<T> {
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  return await use(await volume.dataset(), volume);
}

/** The key "n" is 1 in the snapshot "n0", 2 in the others, and 3 now. */
async function folderWith(snapshotsCount: number): Promise<string> {
  const folder = await newFolder();
  await (await openPatiently(folder)).close();
  await succeed("grow", folder, "--size", "48M");
  await withMain(folder, async (main) => {
    const [first = "", ...others] = namesUpTo(snapshotsCount);
    await main.put("n", "1");
    await main.snapshot(first);
    await main.put("n", "2");
    await Promise.all(others.map((name) => main.snapshot(name)));
    await main.put("n", "3");
  });
  return folder;
}

async function succeed(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runHere(args);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  return stdout;
}

async function snapshotsOf(folder: string, name?: string): Promise<readonly string[]> {
  const snapshots = await withMain(folder, async (_main, volume) => (await volume.dataset(name)).snapshots());
  return snapshots.map((snapshot) => snapshot.name);
}

test("backup and export work with 256 snapshots, and a running backup takes none of them", async () => {
  const [folder, restored] = [await folderWith(SNAPSHOTS_MAX - 1), await newFolder()];
  await withMain(folder, async (main, volume) => {
    const backup = volume.backup();
    await backup.next();
    await main.snapshot(`n${SNAPSHOTS_MAX - 1}`);
    await expect(main.snapshot("more")).rejects.toMatchObject(LIMIT);
    await all(backup);
  });

  await succeed("backup", folder, `${restored}.backup`);
  await succeed("restore", `${restored}.backup`, `${restored}/`);

  expect(await (await openHere(restored)).get("n")).toBe(3);
  expect(await succeed("export", folder, "-", "--skip-damage")).toContain('"n"');
  expect(await snapshotsOf(folder)).toEqual(namesUpTo(SNAPSHOTS_MAX));
});

test("backups at once have a limit of their own", async () => {
  await withMain(await folderWith(SNAPSHOTS_MAX), async (_main, volume) => {
    const backups = Array.from({ length: 16 }, () => volume.backup());
    await Promise.all(backups.map((backup) => backup.next()));

    await expect(volume.backup().next()).rejects.toMatchObject(LIMIT);

    await Promise.all(backups.map(all));
  });
});

test("shrink keeps 256 snapshots, also an ephemeral one that is held", { tags: "long" }, async () => {
  const folder = await folderWith(SNAPSHOTS_MAX - 1);
  await withMain(folder, async (main) => {
    await main.snapshot(`n${SNAPSHOTS_MAX - 1}`, { ephemeral: true });
    await main.hold(`n${SNAPSHOTS_MAX - 1}`, "audit");
  });

  expect(await succeed("shrink", folder)).toContain("has shrunk");

  expect(await snapshotsOf(folder)).toEqual(namesUpTo(SNAPSHOTS_MAX));
  await withMain(folder, async (main) => {
    const values = await Promise.all([main.at("n0"), main.at("n254"), main].map((items) => items.get("n")));
    expect(values.map((value) => Buffer.from(value ?? []).toString())).toEqual(["1", "2", "3"]);
  });
});

test("clone, rollback and set-aside work with 256 snapshots", { tags: "long" }, async () => {
  const folder = await folderWith(SNAPSHOTS_MAX);
  await withMain(folder, async (main) => {
    await main.clone("n1", "clone");
    await main.rollback("n0");
  });

  await succeed("replicate", "set-aside", `${folder}#main`);

  expect(await snapshotsOf(folder, "main.old")).toEqual(namesUpTo(SNAPSHOTS_MAX));
  const db = await openHere(folder);
  expect([await (await db.dataset("clone")).get("n"), await (await db.dataset("main.old")).get("n")]).toEqual(
    [2, 1],
  );
});

test("replicate works without room for one more hold or bookmark", { tags: "long" }, async () => {
  const [folder, target] = [await folderWith(1), await newFolder()];
  await (await openPatiently(target)).close();
  vi.stubEnv("XDG_STATE_HOME", `${target}.state`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await withMain(folder, async (main) => {
    await Promise.all(namesUpTo(HOLDS_MAX).map((tag) => main.hold("n0", tag)));
    await Promise.all(namesUpTo(BOOKMARKS_MAX - 1).map((name) => main.bookmark("n0", name)));
  });

  await succeed("replicate", folder, target, "--snapshots", ".");
  await succeed("snapshot", "create", folder, "main@n1");
  await succeed("replicate", folder, target, "--snapshots", ".");

  expect(await snapshotsOf(target)).toEqual(["n0", "n1"]);
});
