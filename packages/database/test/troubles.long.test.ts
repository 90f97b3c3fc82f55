/* A handle under a device that fails, a file that goes away, and evictions without end. */
import { spawnSync } from "node:child_process";
import { copyFile, mkdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { knock, NBDKIT, start } from "@holdfast/processes";
import { makeVolume } from "@holdfast/volume-node";
import { keepDefaultTimes, newFolder, Program } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import { evictable, openHere } from "./stage.ts";

const hasNbdkit = spawnSync("nbdkit", ["--version"]).status === 0;
const REPLACED = { code: "ERR_HOLDFAST_LOCATION", facts: { problem: "replaced" } };

test.skipIf(!hasNbdkit)(
  "calls fail while the device does, and the handle goes on by itself afterwards",
  async () => {
    keepDefaultTimes();
    const folder = await newFolder();
    await mkdir(folder);
    const [socket, full] = [join(folder, "disk.sock"), join(folder, "full")];
    const refuse = ["error-pwrite=ENOSPC", "error-pwrite-rate=100%", `error-file=${full}`];
    const disk = start([...NBDKIT, "--unix", socket, "--filter=error", "memory", "64M", ...refuse], {
      stdio: "ignore",
    });
    onTestFinished(async () => void (await disk.stop("SIGKILL")));
    await vi.waitFor(() => knock(socket), { interval: 20 });
    const url = `nbd+unix:///?socket=${socket}`;
    await makeVolume(url);
    const db = await openHere(url);
    await db.put("before", 1);
    const rejoined = new Promise<void>((resolve) => db.once("rejoined", resolve));

    await writeFile(full, "");
    await expect(db.put("during", 1)).rejects.toThrow();
    await expect(db.get("before")).rejects.toMatchObject({
      code: "ERR_HOLDFAST_REOPENING",
      message: expect.stringContaining("storage is full"),
    });
    await rm(full);

    await rejoined;
    await db.put("after", 1);
    expect(await db.getMany(["before", "after"])).toEqual([1, 1]);
  },
);

test("writes into a deleted folder are refused, and a new handle begins afresh", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  await db.put("a", 1);

  await rm(folder, { recursive: true });
  const fresh = await openHere(folder);

  await expect(db.put("b", 2)).rejects.toThrow();
  await expect(db.put("b", 2)).rejects.toMatchObject(REPLACED);
  expect(await fresh.count()).toBe(0);
});

test("a handle does not take a copy for its volume, and goes on when the file is back", async () => {
  keepDefaultTimes();
  const folder = await newFolder();
  const db = await openHere(folder);
  const [file, aside] = [join(folder, "volume.hf"), join(folder, "aside")];
  await db.put("a", 1);

  await rename(file, aside);
  await copyFile(aside, file);

  await expect(db.put("b", 1)).rejects.toThrow();
  await expect(db.get("a")).rejects.toMatchObject(REPLACED);
  await rename(aside, file);
  expect(await db.get("a")).toBe(1);
});

test("a process that is paused again and again leaves no blocks behind", { tags: "long" }, async () => {
  keepDefaultTimes();
  const { folder, server } = await evictable();
  const main = await server.dataset();
  const program = new Program(
    folder,
    `const db = await open(folder, { volume: { listen: false } });
     const write = async () => console.log(await db.increment("count"));
     db.on("rejoined", write);
     process.stdin.resume();
     await write();`,
  );
  expect(await program.line()).toBe("1");

  for (const count of ["2", "3", "4"]) {
    program.child.kill("SIGSTOP");
    // A dataset is closed for writes only when its silent users are evicted.
    await main.setProperties({ readOnly: true });
    await main.setProperties({ readOnly: false });
    program.child.kill("SIGCONT");
    expect(await program.line()).toBe(count);
  }

  await expect.poll(async () => (await server.status()).quarantinedBlocks).toBe(0n);
});
