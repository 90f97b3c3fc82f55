/* One suite for the port. It runs on each system, and asks only what that system declares. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  constants,
  mkdtempSync,
  openSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { connect, createServer } from "node:net";
import os from "node:os";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { isSameFile } from "../src/file-identity.ts";
import { currentHost } from "../src/index.ts";
import { syncOpened } from "../src/posix.ts";
import { ownHostName } from "../src/posix.ts";
import { windows } from "../src/windows.ts";

const { processes, sockets, files } = currentHost();

function newFolder(): string {
  const folder = realpathSync.native(mkdtempSync(join(os.tmpdir(), "holdfast-host-")));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

function isFree(path: string): boolean {
  try {
    closeSync(openSync(path, constants.O_RDONLY | files.lockFlag));
    return true;
  } catch {
    return false;
  }
}

test("the end of a killed process is proven, by the table of processes or by its lock, and not before", async () => {
  const path = join(newFolder(), "held");
  writeFileSync(path, "");
  const text = `
    const host = (await import(${JSON.stringify(new URL("../dist/index.js", import.meta.url).href)})).currentHost();
    process.getBuiltinModule("node:fs").openSync(process.argv[1], host.files.keepFlags);
    process.send(host.processes.own());
    process.on("disconnect", () => process.exit());`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", text, path], {
    stdio: ["ignore", "ignore", "inherit", "ipc"],
    serialization: "advanced",
  });
  const [other] = await once(child, "message");
  const isProven = (): boolean =>
    processes.isGone(other, processes.own()) || (files.lockFlag !== 0 && isFree(path));

  const before = isProven();
  expect(readFileSync(path, "utf8")).toBe("");
  child.kill("SIGKILL");
  await once(child, "exit");

  expect(before).toBe(false);
  await expect.poll(isProven).toBe(true);
});

test("a process of another boot is not judged by this table of processes", () => {
  const own = processes.own();

  expect(processes.isGone({ ...own, bootId: "another", pid: 2 ** 22 + 1 }, own)).toBe(false);
});

test("a socket is found by its name", async () => {
  const path = sockets.pathOfName(`holdfast-test-${process.pid}`);
  const server = createServer((socket) => socket.end("hello")).listen(path);
  onTestFinished(() => void server.close());
  await once(server, "listening");

  expect(String(await once(connect(path), "data"))).toBe("hello");
});

test("a folder lies on a mount, and its names can be made durable", async () => {
  const folder = newFolder();

  await files.syncFolder(folder);

  expect(folder.startsWith((await files.mountOf(folder))?.point ?? "no mount")).toBe(true);
});

test.skipIf(process.platform !== "linux")(
  "a folder whose fsync gives EINVAL is usable, and other errors pass",
  async () => {
    await expect(syncOpened("/proc", "r")).rejects.toMatchObject({ code: "EINVAL" });

    await files.syncFolder("/proc");

    await expect(files.syncFolder(join(newFolder(), "none"))).rejects.toMatchObject({ code: "ENOENT" });
  },
);

test("files differ by their device, and by the last digit of a number of NTFS", () => {
  const file = { dev: 0x9c3e41d7n, ino: 0x0120_0000_0001_a2b4n };

  expect(isSameFile(file, { ...file })).toBe(true);
  expect(isSameFile(file, { ...file, dev: file.dev + 1n })).toBe(false);
  expect(isSameFile(file, { dev: 0n, ino: file.ino + 1n })).toBe(false);
});

test("long names of hosts fit a record, and still differ", () => {
  const names = ["a", "b"].map((ending) => {
    const spy = vi.spyOn(os, "hostname").mockReturnValue("é".repeat(100) + ending);
    syncBuiltinESMExports();
    const name = ownHostName();
    spy.mockRestore();
    syncBuiltinESMExports();
    return name;
  });

  expect(names.map((name) => Buffer.byteLength(name))).toEqual([63, 63]);
  expect(names[0]).not.toBe(names[1]);
});

test.each([
  [String.raw`C:\apps\data`, "windows-drive"],
  [String.raw`\\?\D:\data`, "windows-drive"],
  [String.raw`\\files\share\data`, "smb3"],
  [String.raw`\\?\UNC\files\share\data`, "smb3"],
  [String.raw`\\wsl.localhost\Debian\home`, "smb3"],
  [String.raw`C:\ClusterStorage\Volume1\data`, "smb3"],
])("on Windows, %s is on a mount of the type %s", async (path, type) => {
  expect((await windows.files.mountOf(path))?.type).toBe(type);
});
