/* A folder on `rclone mount` with its default options, which can write a file only once, from start to end. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, describe, expect, test } from "vitest";
import { testContract } from "./contract.ts";
import { bucketAt, interrupted, MIB, put, signal, unavailable } from "./rig.ts";

const canMount =
  process.geteuid?.() === 0 && existsSync("/dev/fuse") && spawnSync("rclone", ["version"]).status === 0;

describe.skipIf(!canMount)("on an rclone mount (needs root, FUSE and rclone)", () => {
  let [remote, point] = ["", ""];
  const newBucket = async () => await bucketAt(await mkdtemp(join(point, "copies-")));

  beforeAll(async () => {
    const home = await mkdtemp(join(tmpdir(), "holdfast-rclone-"));
    [remote, point] = [join(home, "remote"), join(home, "mount")];
    await mkdir(join(remote, "ready"), { recursive: true });
    await mkdir(point);
    const rclone = spawn("rclone", ["mount", remote, point], {
      env: { PATH: process.env["PATH"], HOME: home },
      stdio: "ignore",
    });
    const ended = once(rclone, "exit");
    while (!existsSync(join(point, "ready"))) {
      if (rclone.exitCode !== null) throw new Error(`rclone mount exited with ${rclone.exitCode}`);
      await sleep(50);
    }
    return async () => {
      execFileSync("umount", ["--lazy", point]);
      rclone.kill("SIGKILL");
      await ended;
      await rm(home, { recursive: true });
    };
  });

  testContract({
    newBucket,
    largeBytes: 9 * MIB,
    leftOversOf: async ({ address }) => (await readdir(address)).filter((name) => name.endsWith(".part")),
  });

  test("a file that the mount ends at the start of a child process is not stored cut off", async () => {
    const bucket = await newBucket();
    const bytes = interrupted(5 * MIB, () => execFileSync("true"));

    await expect(bucket.put("a/1", bytes, signal)).rejects.toMatchObject(unavailable("EBADF"));

    expect(await readdir(bucket.address)).toEqual([]);
  });

  test("a file has reached the remote when its put resolves", async () => {
    const bucket = await newBucket();

    for (const size of [1, 4 * MIB, 9 * MIB]) {
      await put(bucket, `a/${size}`, Buffer.alloc(size));

      expect(await stat(join(remote, basename(bucket.address), `a/${size}`))).toMatchObject({ size });
    }
  });
});
