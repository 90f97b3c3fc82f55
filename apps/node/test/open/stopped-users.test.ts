/* A process that is only stopped, as by Ctrl-Z or a debugger, is not taken for dead. */
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  copyFileSync,
  readFileSync,
  linkSync,
  mkdirSync,
  openSync,
  closeSync,
  statSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { currentHost } from "@holdfast/host";
import { start } from "@holdfast/processes";
import { HOLDFAST, newFolder, Program, useDefaultTimes } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { makeVolume, open, openVolume } from "../../src/index.ts";
import { runHere } from "../run-here.ts";

// The tests pause processes until the others give them up.
useDefaultTimes();

const CONTAINER = ["--map-root-user", "--kill-child", "--pid", "--net", "--fork", "--mount-proc"];
const MAY_UNSHARE = spawnSync("unshare", [...CONTAINER, "true"]).status === 0;

const SERVICE = `const db = await open(folder); let lostCount = 0; db.on("lost", () => (lostCount += 1));
  console.log(await db.increment("n"));
  process.stdin.on("data", async () => console.log(await db.increment("n"), lostCount));`;

/** A folder that could shrink, and its service. `wake` resolves with the service's next count, and how often it was evicted. */
async function stoppedService(): Promise<{
  readonly folder: string;
  readonly file: string;
  readonly pid: number | undefined;
  readonly wake: () => Promise<string | undefined>;
}> {
  const folder = await newFolder();
  await (await open(folder)).close();
  await runHere(["grow", folder, "--size", "32M"]);
  const service = new Program(folder, SERVICE);
  await service.line();
  service.child.kill("SIGSTOP");
  const wake = (): Promise<string | undefined> => {
    service.child.kill("SIGCONT");
    service.child.stdin?.write("\n");
    return service.line();
  };
  return { folder, file: join(folder, "volume.hf"), pid: service.child.pid, wake };
}

test("shrink refuses the folder of a stopped process, which keeps its membership", async () => {
  const { folder, pid, wake } = await stoppedService();

  const { code, stderr } = await runHere(["shrink", folder, "--json"]);

  expect([code, stderr]).toEqual([1, expect.stringMatching(`ERR_HOLDFAST_IN_USE.*by process ${pid},`)]);
  expect(await wake()).toBe("2 0");
});

test("shrink refuses the folder of a stopped process that was evicted", { tags: "long" }, async () => {
  const { folder, file, wake } = await stoppedService();
  const volume = await openVolume(file);
  await (await volume.dataset()).put("n", "7");
  await volume.close();

  expect((await runHere(["shrink", folder])).stderr).toContain("is in use");

  expect(await wake()).toBe("8 1");
});

test.skipIf(!MAY_UNSHARE || currentHost().sockets.place() === "folder")(
  "shrink in a container refuses the folder of a stopped process of the host",
  { tags: "long" },
  async () => {
    const { folder, wake } = await stoppedService();
    const command = fileURLToPath(new URL("../command/holdfast.cjs", HOLDFAST));

    const shrink = start(["unshare", ...CONTAINER, process.execPath, command, "shrink", folder], {
      stdio: "ignore",
    });

    expect([await shrink.ended, await wake()]).toEqual([1, "2 0"]);
  },
);

test("mkfs --force and restore --force refuse it, also by another name", { tags: "long" }, async () => {
  const [{ folder, file, pid, wake }, other] = [await stoppedService(), await newFolder()];
  const [backup, link] = [join(other, "backup"), join(other, "link.hf")];
  const db = await open(other);
  await db.backup(backup);
  await db.close();
  linkSync(file, link);

  const results = [
    await runHere(["restore", backup, folder, "--force"]),
    await runHere(["mkfs", link, "--force"]),
  ];

  for (const { stderr } of results) expect(stderr).toContain(`one is process ${pid}`);
  expect(await wake()).toBe("2 0");
});

test("a damaged volume is not formatted under a stopped process either", async () => {
  const { file } = await stoppedService();
  const descriptor = openSync(file, "r+");
  writeSync(descriptor, Buffer.alloc(statSync(file).size));
  closeSync(descriptor);

  await expect(makeVolume(file, { force: true })).rejects.toThrow("is open: stop the processes");
});

test("a read-only volume names the stopped process, and a copy of its file opens", async () => {
  const { folder, file, pid } = await stoppedService();
  const copy = join(folder, "copy.hf");
  copyFileSync(file, copy);

  await expect(openVolume(file, { readOnly: true })).rejects.toThrow(`process ${pid}, running or paused`);

  const volume = await openVolume(copy, { readOnly: true });
  onTestFinished(() => volume.close());
  expect(await (await volume.dataset()).as().get("n")).toBe(1);
});

test(
  "a read-only handle that was opened during a pause returns no old data afterwards",
  { tags: "long" },
  async () => {
    const { folder, wake } = await stoppedService();
    const db = await open(folder, { readOnly: true });
    onTestFinished(() => db.close());
    expect(await db.get("n")).toBe(1);

    await wake();

    expect(await db.get("n")).toBe(2);
  },
);

test("fence --absent does not give away the blocks of a stopped process", { tags: "long" }, async () => {
  const { folder, pid } = await stoppedService();

  const { stdout } = await runHere(["fence", folder, "--absent", "--yes", "--json"]);

  expect(JSON.parse(stdout)).toMatchObject({ fenced: [], living: [{ pid }] });
});

/** A stopped process whose journal is damaged. `close` lets it go on and close the folder. */
async function stoppedWithDamage() {
  const folder = await newFolder();
  const file = join(folder, "volume.hf");
  const service = new Program(
    folder,
    `const db = await open(folder); await db.put("a", "precious"); await db.put("b", 1); console.log("written");
    process.stdin.on("data", async () => console.log(await db.close()));`,
  );
  await service.line();
  service.child.kill("SIGSTOP");
  const descriptor = openSync(file, "r+");
  writeSync(descriptor, "garbage!", readFileSync(file).indexOf("precious"));
  closeSync(descriptor);
  const close = async (): Promise<void> => {
    service.child.kill("SIGCONT");
    service.child.stdin?.write("\n");
    await service.line();
  };
  return { folder, child: service.child, close };
}

function runInContainer(...args: string[]) {
  const command = fileURLToPath(new URL("../command/holdfast.cjs", HOLDFAST));
  return spawnSync("unshare", [...CONTAINER, process.execPath, command, ...args], { encoding: "utf8" });
}

test("repair does not discard writes that a stopped process still has", { tags: "long" }, async () => {
  const { folder, child, close } = await stoppedWithDamage();

  for (const flags of [[], ["--force"]])
    expect((await runHere(["repair", folder, ...flags])).stderr).toContain(`in use by process ${child.pid},`);

  await close();
  expect((await runHere(["get", folder, "a"])).stdout).toContain("precious");
});

test.skipIf(!MAY_UNSHARE)(
  "repair in a container does not discard the writes of a stopped process of the host",
  { tags: "long" },
  async () => {
    const { folder, child, close } = await stoppedWithDamage();

    expect(runInContainer("repair", folder).stderr).toContain(`in use by process ${child.pid}`);

    await close();
    expect((await runHere(["get", folder, "a"])).stdout).toContain("precious");
  },
);

test.skipIf(!MAY_UNSHARE || currentHost().sockets.place() === "folder")(
  "the command that a refused repair names gives up the journal of a killed process",
  { tags: "long" },
  async () => {
    const { folder, child } = await stoppedWithDamage();
    child.kill("SIGKILL");
    await once(child, "exit");

    const [, words = ""] = /run holdfast (.*) \(ERR/.exec(runInContainer("repair", folder).stderr) ?? [];

    expect(runInContainer(...words.split(" "))).toMatchObject({ status: 0 });
    expect((await runHere(["get", folder, "b"])).stdout).toContain("1");
  },
);

test.skipIf(!MAY_UNSHARE)(
  "restore does not take a volume for unused while a process that it cannot see has it open",
  { tags: "long" },
  async () => {
    const [folder, other] = [await newFolder(), await newFolder()];
    const [backup, link] = [join(other, "backup"), join(other, "link.hf")];
    const db = await open(other);
    await db.backup(backup);
    await db.close();
    const service = new Program(folder, `await open(folder); console.log("open"); process.stdin.resume();`);
    await service.line();
    service.child.kill("SIGSTOP");
    linkSync(join(folder, "volume.hf"), link);

    expect(runInContainer("restore", backup, link)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining("may only be paused"),
    });
  },
);

test.skipIf(!MAY_UNSHARE)(
  "mkfs --force does not format in silence under a process that it cannot see",
  { tags: "long" },
  async () => {
    const [{ file }, other] = [await stoppedService(), await newFolder()];
    const link = join(other, "link.hf");
    mkdirSync(other);
    linkSync(file, link);

    expect(runInContainer("mkfs", link, "--force")).toMatchObject({
      status: 0,
      stderr: expect.stringContaining("If one is only paused"),
    });
  },
);

test("shrink takes the draft of a killed creator for no hard link", async () => {
  const folder = await newFolder();
  await (await open(folder)).close();
  linkSync(join(folder, "volume.hf"), join(folder, ".holdfast-draft-1-a"));
  expect((await runHere(["shrink", folder])).code).toBe(0);

  linkSync(join(folder, "volume.hf"), join(folder, "other.hf"));

  expect((await runHere(["shrink", folder])).stderr).toContain("has a hard link");
});
