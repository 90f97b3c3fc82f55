import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { type Mount, mountSupervised, type SupervisedMountOptions } from "../src/index.ts";
import { MountRig, needMounts } from "./mount-rig.ts";

needMounts();

const PROGRAM = fileURLToPath(new URL("serving-program.mjs", import.meta.url));

async function supervise(rig: MountRig, options: SupervisedMountOptions = {}): Promise<Mount> {
  return rig.own(await mountSupervised(rig.directory, [PROGRAM, rig.folder], { log: rig.log, ...options }));
}

test("after SIGKILL the next process takes over unanswered reads, open files, listings and working directories", async () => {
  const rig = new MountRig();
  writeFileSync(join(rig.folder, "hang"), "");
  const mounted = await supervise(rig);
  rmSync(join(rig.folder, "hang"));
  const idle = rig.start("cd folder; exec 3<idle; pause; cat - later <&3");
  await idle.paused;
  const busy = rig.start(
    `perl -e 'opendir D, "."; readdir D; open F, "busy"; print <F>, scalar(@rest = readdir D)'`,
  );
  await expect.poll(() => existsSync(join(rig.folder, "hanging"))).toBe(true);

  process.kill(Number(mounted.servingPid), "SIGKILL");

  expect(await busy.output).toBe("busy601");
  expect(readFileSync(join(rig.folder, `opened-by-${mounted.servingPid}`), "utf8")).toBe(
    "folder/idle\nbusy\n",
  );
  expect(await idle.resume()).toBe("folder/idlefolder/later");
  expect(rig.logged.at(-1)).toEqual({
    event: "mount.serving",
    servingPid: mounted.servingPid,
    openCount: 2,
    waitingCount: 1,
  });
});

test("a process that stands still is replaced", async () => {
  const rig = new MountRig();
  const mounted = await supervise(rig, { silenceMs: 3000 });

  process.kill(Number(mounted.servingPid), "SIGSTOP");

  expect(await rig.run("cat late")).toBe("late");
});

test("a request that crashes every process fails, and the mount goes on", async () => {
  const rig = new MountRig();
  await supervise(rig);

  expect(await rig.run("cat poison harmless")).toBe("cat: poison: Input/output error\nharmless");
});

test("if the first process cannot start, its error is thrown and nothing is mounted", async () => {
  const rig = new MountRig();
  writeFileSync(join(rig.folder, "broken"), "");

  await expect(supervise(rig)).rejects.toThrow("no such tree");
  expect(rig.isMounted).toBe(false);
});
