// Without patient times: the program is alone with its folder, and its blocked loop is the subject.
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { start } from "@holdfast/processes";
import { HOLDFAST, newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { folderDisk, hasTools } from "./disks.ts";

/** Computes in slices, so that its writes block the loop. It breaks the disk itself, just before such a write. */
const PROGRAM = `
  import { writeFileSync } from "node:fs";
  import { setImmediate as turn } from "node:timers/promises";
  import { open } from ${JSON.stringify(process.env["HOLDFAST_MODULE"] ?? HOLDFAST)};
  const db = await open(process.argv[1]);
  const slice = (ms) => { for (const end = Date.now() + ms; Date.now() < end; ); return turn(); };
  for (const end = Date.now() + 3000; Date.now() < end; ) await slice(200), await db.put("before", 1);
  await slice(3000);
  writeFileSync(process.env.DISK_FAULT, "0");
  await db.put("during", 1);
  process.send(await db.get("during"));
  await db.close();`;

test.skipIf(!hasTools)("a busy process does not stand still without a word when its disk hangs", async () => {
  const place = await mkdtemp(join(tmpdir(), "holdfast-blocked-"));
  const disk = await folderDisk(place);
  const child = start<never, number>(
    [process.execPath, "--input-type=module", "-e", PROGRAM, disk.location],
    { env: { ...process.env, ...disk.env }, stdio: ["ignore", "inherit", "pipe", "ipc"] },
  );
  onTestFinished(async () => {
    await Promise.all([disk.end(), child.stop("SIGKILL")]);
    await rm(place, { recursive: true, force: true });
  });
  let said = "";
  child.process.stderr?.on("data", (text) => (said += text));

  await expect.poll(() => said).toMatch(/\[calls\.wait\] .*calls on .*data.* for the disk/);
  await disk.mend();

  expect(await child.next()).toBe(1);
});

test("the thread that watches a busy process does not open its standard output, whose writes would then fail", async () => {
  const program = `
    import { writeSync } from "node:fs";
    import { setImmediate as turn } from "node:timers/promises";
    import { open } from ${JSON.stringify(HOLDFAST)};
    const db = await open(process.argv[1]);
    const seen = [];
    const { get } = Object.getOwnPropertyDescriptor(process, "stdout");
    Object.defineProperty(process, "stdout", { get: () => (seen.push("stdout"), get.call(process)) });
    process.on("worker", () => seen.push("thread"));
    for (let count = 0; count < 300 && seen.length === 0; count += 1) {
      for (const end = Date.now() + 200; Date.now() < end; );
      await turn();
      await db.put("key", count);
    }
    await db.close();
    writeSync(1, seen.join());`;

  const words = ["--input-type=module", "-e", program, await newFolder()];
  const { stdout } = await promisify(execFile)(process.execPath, words);

  expect(stdout).toBe("thread");
});
