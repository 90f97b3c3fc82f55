import { expect, test } from "vitest";
import type { FileSystem } from "../src/index.ts";
import { flatFiles, MountRig, needMounts } from "./mount-rig.ts";

needMounts();

function numbered(count: number): Record<string, string> {
  return Object.fromEntries(Array.from({ length: count }, (_, index) => [`f${1000 + index}`, String(index)]));
}

test("a folder of several pages lists each name once, and seekdir goes back to an earlier page", async () => {
  const rig = new MountRig();
  const files = numbered(800);
  await rig.mount(flatFiles(files));

  expect((await rig.run("ls -f")).split("\n")).toEqual([".", "..", ...Object.keys(files)]);
  expect(
    await rig.run(
      `perl -e 'opendir D, "."; readdir D for 1..302; $at = telldir D; @rest = readdir D; seekdir D, $at; print scalar readdir D'`,
    ),
  ).toBe("f1300");
});

test("only so many files are remembered; dropped and open ones stay readable, with the same inode", async () => {
  const rig = new MountRig();
  const mounted = await rig.mount(flatFiles(numbered(1300)), { knownFilesMax: 1000, nameCacheMs: 60_000 });

  const output = await rig.run(
    "exec 3<f1001; was=$(stat -c %i f1002); ls -l | wc -l; cat - f1002 <&3; [ $was = $(stat -c %i f1002) ] && echo same",
  );

  expect(output).toBe("1301\n12same");
  expect(mounted.status().nodeCount).toBeLessThanOrEqual(1001);
});

test("names that no file can have are logged and left out, and the others are listed", async () => {
  const rig = new MountRig();
  const longest = "n".repeat(1024);
  const impossible = ["", "..", "a\0b", "a/b", `${longest}n`];
  await rig.mount(flatFiles(Object.fromEntries([...impossible, longest].map((name) => [name, "1"]))));

  expect(await rig.run(`ls -A; cat ${longest}`)).toBe(`${longest}\n1`);
  expect(rig.logged).toEqual(impossible.map((entry) => ({ event: "mount.name-skipped", path: "", entry })));
});

test("a listing that ignores `after` fails instead of repeating for ever", async () => {
  const rig = new MountRig();
  const files = flatFiles(numbered(300));
  const list: FileSystem["list"] = (path, { signal }) => files.list(path, { signal, after: undefined });
  await rig.mount({ ...files, list });

  expect(await rig.run("ls")).toContain("Input/output error");
});
