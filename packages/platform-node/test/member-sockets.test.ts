import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  copyFile,
  link,
  mkdir,
  mkdtemp,
  readdir,
  rename,
  rm,
  symlink,
  utimes,
  writeFile,
} from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Worker } from "node:worker_threads";
import { SILENT_LOGGER, type ProcessIdentity } from "@holdfast/environment";
import { currentHost } from "@holdfast/host";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createNodeTransport, NodeMemberSockets, nodeProcesses, type VolumeFile } from "../src/index.ts";

const RID = 0x17n;
const transport = createNodeTransport();
const PROGRAM = fileURLToPath(new URL("member-socket-program.mjs", import.meta.url));

let folder = "";

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "hf-"));
  await writeFile(join(folder, "volume.hf"), "");
});

afterEach(() => rm(folder, { recursive: true }));

async function socketsOf(difference: Partial<VolumeFile> = {}): Promise<NodeMemberSockets> {
  const file = { path: join(folder, "volume.hf"), identity: "file:1:2:3", isOnLocalDisk: true };
  const sockets = await NodeMemberSockets.beside({ ...file, ...difference }, transport, SILENT_LOGGER);
  if (sockets === undefined) throw new Error("it is no file");
  return sockets;
}

async function socketFiles(): Promise<readonly string[]> {
  return (await readdir(folder)).filter((name) => name.endsWith(".sock"));
}

/** The address of a socket that stands there. */
async function addressOf(sockets: NodeMemberSockets): Promise<string> {
  const address = await sockets.addressOf(RID);
  if (address === undefined) throw new Error("there is no socket");
  return address;
}

describe("a member's socket", () => {
  test("is reached through a link to the volume, and gone when the member has left", async () => {
    await mkdir(join(folder, "elsewhere"));
    await symlink(join(folder, "volume.hf"), join(folder, "elsewhere", "link.hf"));
    let guestsCount = 0;
    const socket = await (await socketsOf()).listen(RID, () => (guestsCount += 1));
    const others = await socketsOf({ path: join(folder, "elsewhere", "link.hf") });

    (await transport.dial(await addressOf(others))).destroy();
    await expect.poll(() => guestsCount).toBe(1);
    await socket?.close();

    expect(await others.addressOf(RID)).toBeUndefined();
    expect(await socketFiles()).toEqual([]);
  });

  test("is not that of a copy of the volume in the same folder", async () => {
    const socket = await (await socketsOf()).listen(RID, () => {});

    expect(await (await socketsOf({ identity: "file:1:2:4" })).addressOf(RID)).toBeUndefined();
    await socket?.close();
  });

  test("is not dialled by another host that sees the folder", async () => {
    const socket = await (await socketsOf({ kernel: "first" })).listen(RID, () => {});

    expect(await (await socketsOf({ kernel: "first" })).addressOf(RID)).toBeDefined();
    expect(await (await socketsOf({ kernel: "second" })).addressOf(RID)).toBeUndefined();
    await socket?.close();
  });

  test("is tidied by another host when it leads nowhere and is not needed", async () => {
    const sockets = await socketsOf({ kernel: "first" });
    const socket = await sockets.listen(RID, () => {});
    const path = (await addressOf(sockets)).slice("unix:".length);
    // A second name outlasts the closing.
    await link(path, `${path}.kept`);
    await socket?.close();
    await rename(`${path}.kept`, path);
    await utimes(path, 1, 1);

    await (await socketsOf({ kernel: "second" })).tidy(() => false);

    expect(await socketFiles()).toEqual([]);
  });

  test("is reached in a folder whose path is longer than a socket's may be", async () => {
    const deep = join(folder, "x".repeat(120));
    await mkdir(deep);
    await writeFile(join(deep, "volume.hf"), "");
    const sockets = await socketsOf({ path: join(deep, "volume.hf") });
    const socket = await sockets.listen(RID, (stream) => stream.destroy());

    (await transport.dial(await addressOf(sockets))).destroy();
    await socket?.close();

    expect(await readdir(deep)).toEqual(["volume.hf"]);
  });

  test("stands beside files only", async () => {
    const file = { path: "/dev/null", identity: "disk:1:3", isOnLocalDisk: true };

    expect(await NodeMemberSockets.beside(file, transport, SILENT_LOGGER)).toBeUndefined();
  });

  test("is missed, and nothing else, where the folder takes none", async () => {
    const sockets = await socketsOf();
    await rm(folder, { recursive: true });

    expect(await sockets.listen(RID, () => {})).toBeUndefined();
    await mkdir(folder);
  });
});

describe("a socket that a cleaner has removed", () => {
  async function clean(): Promise<void> {
    const names = await socketFiles();
    for (const name of names) await rm(join(folder, name));
    await expect.poll(socketFiles).toEqual(names);
  }

  test("is made again each time, never proves a death, and is gone when the member has left", async () => {
    const sockets = await socketsOf();
    const socket = await sockets.listen(RID, (stream) => stream.destroy());
    const container = { ...nodeProcesses.own, namespace: nodeProcesses.own.namespace + 1n, pid: 1 };

    await clean();
    await clean();

    expect(await sockets.answers(RID)).toBe(true);
    expect(await sockets.processes.isGone(container, RID)).toBe(false);
    await socket?.close();
    expect(await socketFiles()).toEqual([]);
  });

  test("is not left behind by a thread that is terminated: its last writes may still be under way", async () => {
    const workerData = { path: join(folder, "volume.hf") };
    const worker = new Worker(new URL("member-socket-thread.mjs", import.meta.url), { workerData });
    await once(worker, "message");
    await clean();

    await worker.terminate();

    expect(await socketFiles()).toEqual([]);
  });
});

describe("a member of another container", () => {
  /** What a member that ended in some way leaves; its process ids are not ours. */
  async function ended(how: "killed" | "closes"): Promise<ProcessIdentity> {
    const child = spawn(process.execPath, [PROGRAM, join(folder, "volume.hf"), how], { stdio: "pipe" });
    const exited = once(child, "exit");
    await once(child.stdout, "data");
    if (how === "killed") child.kill("SIGKILL");
    await exited;
    return { ...nodeProcesses.own, namespace: nodeProcesses.own.namespace + 1n, pid: 1 };
  }

  test("is gone when it was killed: the kernel has closed its socket, and the file is there", async () => {
    const { processes } = await socketsOf();
    const container = await ended("killed");

    expect(await processes.isGone(container, RID)).toBe(true);
    expect(await nodeProcesses.isGone(container)).toBe(false);
  });

  test("is not known to be gone when it closed its socket itself: it may go on", async () => {
    const { processes } = await socketsOf();

    expect(await processes.isGone(await ended("closes"), RID)).toBe(false);
  });

  test("is not known to be gone while it listens", async () => {
    const sockets = await socketsOf();
    const socket = await sockets.listen(RID, (stream) => stream.destroy());
    const container = { ...nodeProcesses.own, namespace: nodeProcesses.own.namespace + 1n, pid: 1 };

    expect(await sockets.processes.isGone(container, RID)).toBe(false);
    await socket?.close();
  });

  test("is not judged by its socket when its process ids are ours, and tell", async () => {
    const { processes } = await socketsOf();
    await ended("killed");

    expect(await processes.isGone(nodeProcesses.own, RID)).toBe(false);
  });
});

test.each([
  [true, "on a disk of this host is gone: nobody else has that disk mounted"],
  [false, "elsewhere is not judged: its host may be running"],
])("a member of another start of the kernel with a volume (%s) %s", async (isOnLocalDisk) => {
  const { processes } = await socketsOf({ isOnLocalDisk });
  const child = spawn(process.execPath, [PROGRAM, join(folder, "volume.hf"), "killed"], { stdio: "pipe" });
  await once(child.stdout, "data");
  const former = { ...nodeProcesses.own, bootId: "0fc4b2a8-0000-0000-0000-000000000000" };
  expect(await processes.isGone(former, RID)).toBe(false);

  child.kill("SIGKILL");
  await once(child, "exit");

  expect(await processes.isGone(former, RID)).toBe(isOnLocalDisk);
  expect(await processes.isGone({ ...former, bootId: "" }, RID)).toBe(false);
});

describe.skipIf(currentHost().sockets.place() !== "either")("a member with a sign", () => {
  const container = { ...nodeProcesses.own, namespace: nodeProcesses.own.namespace + 1n, pid: 1 };

  async function leaveDeadSocket(): Promise<string> {
    const child = spawn(process.execPath, [PROGRAM, join(folder, "volume.hf"), "killed"], { stdio: "pipe" });
    await once(child.stdout, "data");
    child.kill("SIGKILL");
    await once(child, "exit");
    return (await addressOf(await socketsOf())).slice("unix:".length);
  }

  test("does not take over a socket from one that was killed", async () => {
    await leaveDeadSocket();
    const sockets = await socketsOf({ prefersSigns: true });

    const socket = await sockets.listen(1n, (stream) => stream.destroy());

    expect(await sockets.addressOf(1n)).toMatch(/^local:/);
    await socket?.close();
  });

  test("gives its name to a socket for a container, and a thread that is terminated leaves neither", async () => {
    const sockets = await socketsOf();
    const ofContainer = await sockets.listen(1n, (stream) => stream.destroy());
    const workerData = { path: join(folder, "volume.hf"), prefersSigns: true };
    const worker = new Worker(new URL("member-socket-thread.mjs", import.meta.url), { workerData });
    await once(worker, "message");
    expect([await addressOf(sockets), await sockets.answers(RID)]).toEqual([
      expect.stringMatching(/^unix:/),
      true,
    ]);

    await worker.terminate();
    await ofContainer?.close();

    expect(await socketFiles()).toEqual([]);
  });

  test("is not taken for dead when a tool has replaced its sign by a copy", async () => {
    const sockets = await socketsOf({ prefersSigns: true });
    const socket = await sockets.listen(RID, (stream) => stream.destroy());
    const [name = ""] = await socketFiles();
    await copyFile(join(folder, name), join(folder, "copy"));
    await rename(join(folder, "copy"), join(folder, name));

    const isGone = await sockets.processes.isGone(nodeProcesses.own, RID);
    await socket?.close();

    expect(isGone).toBe(false);
  });

  test("is not taken for dead while its socket does not listen yet", async () => {
    const { processes } = await socketsOf();
    const aside = (await leaveDeadSocket()).replace(".sock", "-00000000.sock");
    await writeFile(aside, `${currentHost().sockets.realm()} 20\n`);

    expect(await processes.isGone(container, RID)).toBe(false);
    await rm(aside);
    expect(await processes.isGone(container, RID)).toBe(true);
  });
});

describe("what killed members left", () => {
  test("is removed when nobody needs it any more; what is listened at, or of another volume, stays", async () => {
    const sockets = await socketsOf();
    const living = await sockets.listen(1n, (stream) => stream.destroy());
    const child = spawn(process.execPath, [PROGRAM, join(folder, "volume.hf"), "killed"], { stdio: "pipe" });
    await once(child.stdout, "data");
    child.kill("SIGKILL");
    await once(child, "exit");
    const left = (await socketFiles()).find((name) => name.endsWith("17.sock"));
    const long = new Date(Date.now() - 3_600_000);
    for (const name of await socketFiles()) await utimes(join(folder, name), long, long);

    await (await socketsOf({ identity: "file:1:2:4" })).tidy(() => false);
    await sockets.tidy((rid) => rid === RID);
    await sockets.tidy(
      () => false,
      async (rid) => rid === RID,
    );
    expect(await socketFiles()).toContain(left);
    await sockets.tidy(() => false);

    expect(await socketFiles()).toHaveLength(1);
    expect(await sockets.addressOf(1n)).toBeDefined();
    await living?.close();
  });
});

test("the error for a local socket that nobody listens on has no NUL and no padding", async () => {
  const dialling = createNodeTransport().dial(`local:holdfast-test-${process.pid}.sock`);

  await expect(dialling).rejects.toThrow(/connect (ECONNREFUSED$|ENOENT)/);
});

test("a member is the only one while it has a socket, and no other member has", async () => {
  const sockets = await socketsOf();
  const answers = [await sockets.isOnly(RID)];
  const own = await sockets.listen(RID, () => {});
  answers.push(await sockets.isOnly(RID));
  const other = await sockets.listen(RID + 2n, () => {});
  answers.push(await sockets.isOnly(RID));
  await own?.close();
  answers.push(await sockets.isOnly(RID));
  await other?.close();

  expect(answers).toEqual([false, true, false, false]);
});
