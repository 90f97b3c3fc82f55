/* The removal of drafts keeps a database shut only if a `shrink` could still replace its volume. */
import fs from "node:fs";
import { SILENT_LOGGER } from "@holdfast/environment";
import { keepFileCallsInPool, newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { openHere, openPatiently } from "./stage.ts";

const NFS_MAGIC = 0x6969;

async function unlistableFolder({ isOnNfs }: { readonly isOnNfs: boolean }): Promise<string> {
  const folder = await newFolder();
  await (await openPatiently(folder)).close();
  keepFileCallsInPool();
  const { readdir, statfs } = fs.promises;
  const isOwn = (path: fs.PathLike) => String(path).startsWith(fs.realpathSync(folder));
  const listing = vi.spyOn(fs.promises, "readdir").mockImplementation((path, options) => {
    const error = Object.assign(new Error("EINVAL: invalid argument, scandir"), { code: "EINVAL" });
    return isOwn(path) ? Promise.reject(error) : readdir(path, options);
  });
  const kind = vi
    .spyOn(fs.promises, "statfs")
    .mockImplementation(async (path) =>
      Object.assign(await statfs(path), isOnNfs && isOwn(path) && { type: NFS_MAGIC }),
    );
  onTestFinished(() => [listing, kind].forEach((spy) => spy.mockRestore()));
  return folder;
}

test("a folder on NFS that cannot be listed does not keep its database shut", async () => {
  const [folder, warnings] = [await unlistableFolder({ isOnNfs: true }), [] as object[]];

  const log = { ...SILENT_LOGGER, warn: (facts: object) => void warnings.push(facts) };
  const db = await openHere(folder, { volume: { log } });

  expect(await db.increment("visits")).toBe(1);
  expect(warnings).toContainEqual(expect.objectContaining({ event: "drafts.stay" }));
});

test("a local folder that cannot be listed may hide a shrink, and its error says what to do", async () => {
  const folder = await unlistableFolder({ isOnNfs: false });

  await expect(openPatiently(folder)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_OPEN",
    message: expect.stringMatching(/EINVAL.*make its folder listable/),
  });
});
