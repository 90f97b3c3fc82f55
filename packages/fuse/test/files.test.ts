import { hash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { expect, test } from "vitest";
import type { FileSystem } from "../src/index.ts";
import { flatFiles, MountRig, needMounts } from "./mount-rig.ts";

needMounts();

test("programs see the bytes, sizes, modes and times of files, and the space", async () => {
  const rig = new MountRig();
  const large = randomBytes(3_000_001);
  const usage = async () => ({ usedBytes: 1 << 20, freeBytes: 3 << 20 });
  await rig.mount({ ...flatFiles({ large, empty: "", größe: "x" }), usage }, { source: "a,suid" });

  const output = await rig.run(
    `md5sum large; stat -c '%n %s %A' *; stat -c %y empty; df -k --output=source,size,used . | xargs`,
  );

  expect(output.split("\n")).toEqual([
    `${hash("md5", large)}  large`,
    "empty 0 -r--r--r--",
    "größe 1 -r--r--r--",
    "large 3000001 -r--r--r--",
    "1970-01-02 00:00:00.500000000 +0000",
    "Filesystem 1K-blocks Used a_suid 4096 1024",
  ]);
  expect(rig.logged).toEqual([]);
});

test("a program in the mount runs, which maps it into memory", async () => {
  const rig = new MountRig();
  const files = flatFiles({ echo: readFileSync("/bin/echo") });
  const stat: FileSystem["stat"] = (path, options) =>
    files.stat(path, options).then((found) => found && { ...found, isExecutable: true });
  await rig.mount({ ...files, stat });

  expect(await rig.run("./echo mapped")).toBe("mapped");
});

test("offsets beyond 32 bits reach the file system", async () => {
  const rig = new MountRig();
  await rig.mount({
    ...flatFiles({}),
    stat: async () => ({ type: "file", size: 2 ** 50 + 16, version: "1" }),
    open: async () => ({ read: async (offset, into) => Buffer.from(String(offset).padStart(16)).copy(into) }),
  });

  expect(await rig.run("tail -c 16 huge")).toBe(String(2 ** 50));
});

test("writing is refused, and a name that is not UTF-8 finds no other file", async () => {
  const rig = new MountRig();
  await rig.mount(flatFiles({ a: "1", "\uFFFD": "2" }));

  expect((await rig.run("touch b; rm -f a; mkdir c")).match(/Read-only file system/g)).toHaveLength(3);
  expect(await rig.run(String.raw`cat $'\xff'`)).toContain("No such file");
});

test("an open file keeps its version while new openings get the replacement", async () => {
  const rig = new MountRig();
  const files = { model: "a".repeat(1 << 20) };
  const mounted = await rig.mount(flatFiles(files), { nameCacheMs: 0 });
  const script = rig.start(
    "exec 3<model; head -c 1 <&3; pause; tr -s ab <model; tr -s ab <&3; tr -s ab <model",
  );
  await script.paused;

  files.model = "b".repeat(1 << 20);

  expect(await script.resume()).toBe("abab");
  // The kernel forgets the old version; the root and the new one stay.
  await expect.poll(() => mounted.status().nodeCount === 2 && mounted.status().openCount === 0).toBe(true);
});

test("open succeeds although the file is replaced again and again just before it", async () => {
  const rig = new MountRig();
  const contents = { busy: "0" };
  const files = flatFiles(contents);
  const open: FileSystem["open"] = (path, options) => {
    contents.busy = String(Math.min(5, Number(contents.busy) + 1));
    return files.open(path, options);
  };
  await rig.mount({ ...files, open });

  expect(await rig.run("cat busy")).toBe("5");
});

test("errors reach the program as their errno or as EIO, never as a short file", async () => {
  const rig = new MountRig();
  const files = flatFiles({ ENOSYS: "1", EACCES: "1", other: "1", short: "1" });
  await rig.mount({
    ...files,
    stat: async (path, options) =>
      path === "wrong" ? { type: "file", size: -1, version: "1" } : files.stat(path, options),
    async open(path) {
      if (path === "short") return { read: async () => 0 };
      throw Object.assign(new Error("refused"), { code: path });
    },
  });

  expect((await rig.run("cat ENOSYS EACCES other short wrong")).split("\n")).toEqual([
    "cat: ENOSYS: Operation not supported",
    "cat: EACCES: Permission denied",
    "cat: other: Input/output error",
    "cat: short: Input/output error",
    "cat: wrong: Input/output error",
  ]);
  expect(rig.logged).toContainEqual(
    expect.objectContaining({ event: "mount.call-failed", call: "read", path: "short" }),
  );
});

test.for(["stat", "open", "read"])(
  "a program that hangs in %s can be ended, and the call is cancelled",
  async (call) => {
    const rig = new MountRig();
    const files = flatFiles({ file: "1" });
    const called = Promise.withResolvers<AbortSignal>();
    const hangIn = async (name: string, signal: AbortSignal): Promise<void> => {
      if (name !== call) return;
      called.resolve(signal);
      await once(signal, "abort");
      signal.throwIfAborted();
    };
    const mounted = await rig.mount({
      ...files,
      stat: (path, options) => hangIn("stat", options.signal).then(() => files.stat(path, options)),
      async open(_path, options) {
        await hangIn("open", options.signal);
        return { read: (_offset, _into, { signal }) => hangIn("read", signal).then(() => 1) };
      },
    });
    const script = rig.start("exec dd if=file iflag=direct");
    const signal = await called.promise;

    script.kill("SIGTERM");
    await script.output;

    expect(signal.aborted).toBe(true);
    await expect.poll(() => mounted.status().waitingCount + mounted.status().openCount === 0).toBe(true);
    expect(rig.logged).toEqual([]);
  },
);

test("a signal that does not end the program does not fail its call", async () => {
  const rig = new MountRig();
  const files = flatFiles({ file: "1" });
  await rig.mount({
    ...files,
    async stat(path, options) {
      script.kill("SIGUSR1");
      // The caller's signals are looked at twice in this time.
      await setTimeout(120);
      return files.stat(path, options);
    },
  });

  const script = rig.start(`exec perl -e '$SIG{USR1} = sub {}; print -s "file" // $!'`);

  expect(await script.output).toBe("1");
});
