/* How `open` makes a missing folder from its backup. */
import { mkdir, readdir, utimes, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { draftsIn, tryLockFile } from "@holdfast/volume-node";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { createInTurn } from "../../src/opening/creation-turn.ts";
import { openHere } from "../stage.ts";
import { backedUp, unbind } from "./stage.ts";

/** A folder with a draft that was last modified long ago. */
async function withSilentDraft(name: string) {
  const folder = await newFolder();
  const silent = join(folder, `.holdfast-draft-${name}`);
  await mkdir(folder, { recursive: true });
  await writeFile(silent, "half a volume");
  await utimes(silent, 1, 1);
  return { folder, silent, file: join(folder, "volume.hf") };
}

test("with create: false, openings that start together restore once, and own the address", async () => {
  const { db, address, files } = await backedUp();
  await db.put("a", 1);
  await db.flushBackup();
  await db.close();
  const [folder, before] = [await newFolder(), await files("claims")];
  const start = () => openHere(folder, { backup: address, create: false });
  await unbind(address);

  const [heir] = await Promise.all([start(), start(), start(), start()]);

  expect(await files("claims")).toHaveLength(before.length + 1);
  expect(await heir.increment("a")).toBe(2);
  await heir.flushBackup();
});

test("with create: false, a mistyped address fails and leaves nothing behind", async () => {
  const parent = dirname(await newFolder());
  const backup = join(parent, "mistyped");

  const start = () => openHere(join(parent, "data"), { backup, create: false });

  await expect(start()).rejects.toThrow(`cannot use the backup folder ${backup}`);
  expect(await readdir(parent)).toEqual([]);

  await mkdir(backup);
  await expect(start()).rejects.toThrow(/mistyped.? holds no backup/);
  expect(await readdir(parent, { recursive: true })).toEqual(["mistyped"]);
});

test("the draft of a killed restore is gone before the next restore needs its space", async () => {
  const { folder, file } = await withSilentDraft("1-killed");
  const create = async (draft: string) => {
    expect(await draftsIn(folder)).toEqual([draft]);
    return true;
  };

  expect(await createInTurn(file, { restores: true, create, signal: undefined })).toBe(true);
});

test.for(["1", "9"])("a paused restore keeps its turn with the draft %s", async (name, { skip }) => {
  const { folder, file, silent } = await withSilentDraft(name);
  const lock = await tryLockFile(silent, { isAbsent: false });
  if (typeof lock !== "object") throw new Error("the draft is not free");
  onTestFinished(() => lock.release());
  skip(!lock.isLocked, "files cannot be locked");
  const create = vi.fn<() => Promise<boolean>>().mockResolvedValue(true);

  // The signal ends the first pause.
  await expect(createInTurn(file, { restores: true, create, signal: AbortSignal.abort() })).rejects.toThrow(
    /cancel|abort/,
  );

  expect(create).not.toHaveBeenCalled();
  expect(await draftsIn(folder)).toEqual([silent]);
});
