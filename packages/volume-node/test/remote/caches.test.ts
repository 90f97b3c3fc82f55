import { mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { all, clientOf, serve, volumeOfFile } from "./stage.ts";

const { volume } = await volumeOfFile("remote-caches", "64M");

test("a client of a cache hears of names that are left out, and can ask for a newer version", async () => {
  const origin = await mkdtemp(join(tmpdir(), "holdfast-origin-"));
  onTestFinished(() => rm(origin, { recursive: true }));
  for (const name of ["a", "c", "d"]) await writeFile(join(origin, name), "old");
  await symlink("nothing", join(origin, "b"));
  await volume.objects("files", { origin });
  const files = await (await clientOf([await serve(volume)])).objects("files");
  const leftOut: string[] = [];

  const listed = await all(files.list({ limit: 2, onLeftOut: ({ name }) => leftOut.push(name) }));
  await files.read("a");
  await writeFile(join(origin, "a"), "new");

  expect([listed.map(({ name }) => name), leftOut]).toEqual([["a", "c"], ["b"]]);
  expect(Buffer.from(await files.read("a", { maxAgeMs: 0 })).toString()).toBe("new");
});
