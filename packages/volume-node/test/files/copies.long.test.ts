/*
 * Volume files that people copy, link, move and replace while members have them open.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { copyFile, link, mkdir, rename, symlink, unlink } from "node:fs/promises";
import { useDefaultTimes, useWorkplace } from "@holdfast/workplace";
import { expect, test, vi } from "vitest";
import { openVolume, type Volume } from "../../src/index.ts";

// The copy of a volume in use opens when the times of its recorded members have expired.
useDefaultTimes();

const place = useWorkplace();

/** They need root, and a kernel that has one to spare. */
function hasLoopDevices(): boolean {
  return process.getuid?.() === 0 && spawnSync("losetup", ["-f"]).status === 0;
}

/** A copy takes its time for each byte, also of a sparse file. */
const COPIED_BYTES = 24n << 20n;

async function put(volume: Volume, key: string, value: string): Promise<void> {
  await (await volume.dataset()).put(key, value);
}

async function get(volume: Volume, key: string): Promise<string | undefined> {
  const value = await (await volume.dataset()).get(key);
  return value === undefined ? undefined : Buffer.from(value).toString();
}

test("a copy of a volume in use is a volume of its own, and both are open for as long as anybody likes", async () => {
  const [url, copy] = [await place.volume("live.hf", COPIED_BYTES), place.path("copy.hf")];
  await using original = await openVolume(url);
  await put(original, "k", "original");
  await copyFile(url, copy);

  await using copied = await openVolume(copy);
  await using guest = await openVolume(copy);
  await put(guest, "k", "copy");
  await put(original, "l", "original");

  expect([await get(original, "k"), await get(copied, "k")]).toEqual(["original", "copy"]);
  expect([await get(original, "l"), await get(copied, "l")]).toEqual(["original", undefined]);
  expect((await original.status()).members.filter(({ isConnected }) => isConnected)).toHaveLength(1);
  expect((await copied.status()).members.filter(({ isConnected }) => isConnected)).toHaveLength(2);
});

test("a copy gets the blocks back that members of the original hold, while those go on", async () => {
  const [url, copy] = [await place.volume("held.hf", COPIED_BYTES), place.path("free.hf")];
  const [first, second] = [await place.member(url), await place.member(url)];
  await place.succeed(["put", url, "k", "original"]);
  await copyFile(url, copy);

  await using copied = await openVolume(copy);
  await put(copied, "l", "copy");

  expect(await get(copied, "k")).toBe("original");
  await vi.waitFor(
    async () => {
      const { members, quarantinedBlocks } = await copied.status();
      expect({ members: members.length, quarantinedBlocks }).toEqual({ members: 1, quarantinedBlocks: 0n });
    },
    { interval: 100 },
  );
  expect(await place.succeed(["get", url, "k"])).toBe("original");
  for (const member of [first, second]) expect(await member.end("SIGTERM")).toMatchObject({ code: 0 });
});

test("a command that opens a copy says so once, and leaves the original alone", async () => {
  const [url, copy] = [await place.volume("told.hf", COPIED_BYTES), place.path("told-copy.hf")];
  const member = await place.member(url);
  await copyFile(url, copy);

  const { code, stderr } = await place.run(["put", copy, "k", "copy"]);

  expect({ code, stderr }).toEqual({
    code: 0,
    stderr:
      "holdfast: warning: this is a copy of a volume that is in use; it goes on as a volume of its own\n",
  });
  expect(await place.succeed(["get", copy, "k"])).toBe("copy");
  expect(await place.run(["get", url, "k"])).toMatchObject({ stdout: "" });
  expect(await member.end("SIGTERM")).toMatchObject({ code: 0 });
});

test("links to a volume's file are the same volume", async () => {
  const url = await place.volume("linked.hf");
  await link(url, place.path("hard.hf"));
  await symlink(url, place.path("symbolic.hf"));
  await using first = await openVolume(url);
  await put(first, "k", "1");

  for (const name of ["hard.hf", "symbolic.hf"]) {
    await using other = await openVolume(place.path(name));
    expect(await get(other, "k")).toBe("1");
    expect((await other.status()).server).toBe(first.rid);
  }
});

test.runIf(hasLoopDevices())("a loop device over a volume's file is the same volume", async () => {
  const url = await place.volume("looped.hf");
  await using member = await openVolume(url);
  await put(member, "k", "1");
  const loop = execFileSync("losetup", ["--show", "-f", url], { encoding: "utf8" }).trim();
  try {
    await using other = await openVolume(loop);
    await put(other, "l", "2");

    expect((await other.status()).server).toBe(member.rid);
    expect(await get(member, "l")).toBe("2");
  } finally {
    execFileSync("losetup", ["-d", loop]);
  }
});

test("a volume that is renamed under a member goes on, and is joined under its new name", async () => {
  const [url, moved] = [await place.volume("before.hf"), place.path("after.hf")];
  await using member = await openVolume(url);
  await put(member, "k", "1");
  await rename(url, moved);

  await put(member, "k", "2");

  await using other = await openVolume(moved);
  expect(await get(other, "k")).toBe("2");
  expect((await other.status()).server).toBe(member.rid);
});

test.each([
  ["is deleted", "ERR_HOLDFAST_DEVICE_REPLACED", (url: string) => unlink(url)],
  [
    "has a backup moved over it",
    "ERR_HOLDFAST_DEVICE_REPLACED",
    (url: string, backup: string) => rename(backup, url),
  ],
  [
    "has a backup copied over it",
    "ERR_HOLDFAST_JOURNAL_LOST",
    (url: string, backup: string) => copyFile(backup, url),
  ],
])(
  "a member whose file %s acknowledges no other write and says why it leaves",
  async (how, code, replace) => {
    const folder = how.replaceAll(" ", "-");
    await mkdir(place.path(folder));
    const [url, backup] = [await place.volume(`${folder}/volume.hf`), place.path(`${folder}/backup.hf`)];
    const losses: unknown[] = [];
    const member = await openVolume(url, { onLost: (error) => losses.push(error) });
    await put(member, "k", "1");
    await put(member, "k", "2");
    await copyFile(url, backup);
    await put(member, "k", "3");

    await replace(url, backup);

    await expect(put(member, "k", "4")).rejects.toMatchObject({ code });
    await expect(put(member, "k", "5")).rejects.toMatchObject({ code });
    await expect(member.close()).rejects.toMatchObject({ code });
    expect(losses).toMatchObject([{ code }]);
  },
);
