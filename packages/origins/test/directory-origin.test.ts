import { execFileSync } from "node:child_process";
import { chmod, mkdir, rm, symlink, utimes, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { originSuite, settleByWaiting } from "@holdfast/conformance";
import { MIB } from "@holdfast/environment/internal";
import { directoryOrigin } from "../src/index.ts";
import { all, CHANGED, DENIED, fetchText, NOT_FOUND, scratch, signal, TEXT } from "./rig.ts";

async function put(path: string, bytes: Uint8Array | string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, bytes);
}

originSuite("a directory", async () => {
  const root = await scratch();
  return {
    open: () => directoryOrigin(root),
    put: (name, bytes) => put(join(root, name), bytes),
    remove: (name) => rm(join(root, name)),
    settle: settleByWaiting,
    dispose: async () => {},
  };
});

test("links work inside the root; links that leave it, loops and pipes are neither read nor listed", async () => {
  const root = join(await scratch(), "root #1");
  await put(join(root, "d/a"), TEXT);
  await put(`${root}-beside/a`, "outside");
  for (const [name, target] of Object.entries({
    inside: "a",
    file: `${root}-beside/a`,
    folder: `${root}-beside`,
    self: "self",
    here: ".",
  }))
    await symlink(target, join(root, "d", name));
  execFileSync("mkfifo", [join(root, "d/pipe")]);
  const origin = directoryOrigin(directoryOrigin(root).address ?? "");

  expect(await fetchText(origin, "d/inside")).toBe(TEXT);
  for (const name of ["d/file", "d/folder/a", "d/self", "d/pipe", "../root #1-beside/a", "x".repeat(1024)])
    await expect(fetchText(origin, name)).rejects.toMatchObject(NOT_FOUND);
  expect(await all(origin.list?.("d/", signal))).toMatchObject([{ name: "d/a" }, { name: "d/inside" }]);
  expect(await all(origin.list?.("d/folder/", signal))).toEqual([]);
  const told = (await all(origin.list?.("d/", signal, { withLeftOut: true }))).filter(
    (entry) => "leftOut" in entry,
  );
  expect(told.map(({ name }) => name)).toEqual(["d/file", "d/folder", "d/here", "d/pipe", "d/self"]);
});

test("a file that is overwritten during a read is noticed, although its size and date stay", async () => {
  const path = join(await scratch(), "a");
  const write = (byte: number) => put(path, Buffer.alloc(MIB + 1, byte)).then(() => utimes(path, 1, 1));
  await write(1);
  const origin = directoryOrigin(dirname(path));
  const { version, size } = await origin.describe("a", signal);
  const reading = origin.read("a", version, 0, size, signal)[Symbol.asyncIterator]();
  await reading.next();

  await write(2);

  await expect(reading.next()).rejects.toMatchObject(CHANGED);
});

test("a host that lacks the directory does not claim that the objects are gone", async () => {
  const origin = directoryOrigin(join(await scratch(), "elsewhere"));

  await expect(fetchText(origin)).rejects.toMatchObject(DENIED);
  await expect(all(origin.list?.("", signal))).rejects.toMatchObject(DENIED);
});

test("isPublicOnly refuses what other users cannot read", async () => {
  const root = await scratch();
  for (const name of ["a", "own", "closed/a"]) await put(join(root, name), TEXT);
  for (const [name, mode] of Object.entries({ ".": 0o755, a: 0o644, own: 0o640, closed: 0o750 }))
    await chmod(join(root, name), mode);
  const origin = directoryOrigin(root, { publicOnly: true });

  expect(await fetchText(origin)).toBe(TEXT);
  await expect(fetchText(origin, "own")).rejects.toMatchObject(DENIED);
  await expect(fetchText(origin, "closed/a")).rejects.toMatchObject(DENIED);
  await expect(all(origin.list?.("closed/", signal))).rejects.toMatchObject(DENIED);
});
