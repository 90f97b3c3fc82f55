import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
// Without patient times: these members have their own timing, and one of them is paused.
import { openVolume } from "@holdfast/volume-node";
import { expect, onTestFinished, test } from "vitest";
import { HoldfastLevel } from "../src/index.ts";
import { closing, newFolder } from "./rig.ts";

function start(folder: string) {
  const program = fileURLToPath(new URL("worker.mjs", import.meta.url));
  const child = spawn(process.execPath, [program, folder], { stdio: ["pipe", "pipe", "inherit"] });
  const exited = once(child, "exit");
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  const ask = async (line: string): Promise<unknown> => {
    child.stdin.write(`${line}\n`);
    return (await lines.next()).value;
  };
  return { child, exited, ask };
}

test(
  "processes create one database at once, and outlast a standstill, a kill and an end without close",
  { tags: "long" },
  async () => {
    const folder = join(await newFolder(), "db");
    const [first, second] = [start(folder), start(folder)];
    await Promise.all([first.ask("put k1 a"), second.ask("put k2 b")]);
    expect(await first.ask("snapshot")).toBe("a,b");
    const volume = closing(await openVolume(join(folder, "volume.hf"), { timing: { courtesyMs: 0 } }));
    const main = await volume.dataset();

    expect(await main.snapshots()).toHaveLength(1);
    first.child.kill("SIGSTOP");
    // Without courtesy the process is evicted even if it holds no lock, and its snapshot goes with it.
    await expect.poll(() => main.snapshots()).toEqual([]);
    const answer = first.ask("put k3 c");
    first.child.kill("SIGCONT");
    expect(await answer).toBe("a,b,c");

    expect(await second.ask("snapshot")).toBe("a,b,c");
    expect(await main.snapshots()).toHaveLength(1);
    await second.ask("put k4 d");
    second.child.kill("SIGKILL");
    await expect.poll(() => main.snapshots()).toEqual([]);

    first.child.stdin.end();
    expect(await first.exited).toEqual([0, null]);
    expect((await volume.status()).members).toHaveLength(1);
    expect(await closing(new HoldfastLevel(main)).values().all()).toEqual([
      "a",
      "b",
      "c",
      "d",
      "not awaited",
    ]);
    // The file of a feed has a name for a second.
    await expect
      .poll(async () => (await readdir(folder)).filter((name) => !name.endsWith(".sock")))
      .toEqual([".gitignore", "volume.hf"]);
  },
);

test("getMany shows no half of another process's batch", { tags: "long" }, async () => {
  const folder = join(await newFolder(), "db");
  const writer = start(folder);
  const keys = Array.from({ length: 50 }, (_, index) => `m${index}`);
  await writer.ask(`batches 1 ${keys.join()}`);
  const db = closing(new HoldfastLevel(folder));

  const written = writer.ask(`batches 2000 ${keys.join()}`);
  for (let values: unknown[] = []; values[0] !== "1999";) {
    values = await db.getMany(keys);
    expect(new Set(values).size).toBe(1);
  }
  await written;
});
