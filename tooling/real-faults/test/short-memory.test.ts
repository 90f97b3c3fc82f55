import { execFile, spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, rm, rmdir, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { open } from "holdfast";
import { expect, onTestFinished, test } from "vitest";
import { GROUPS, ownGroupOfVersion1 } from "../src/control-groups.ts";

const run = promisify(execFile);

const [ITEMS_COUNT, VALUE_BYTES] = [16_000, 12_000];
const MEMORY_BYTES = 128 * 2 ** 20;

const isVersion1 = existsSync(join(GROUPS, "memory/memory.limit_in_bytes"));
const parent = isVersion1 ? ownGroupOfVersion1("memory") : GROUPS;
const controllers = join(GROUPS, "cgroup.subtree_control");
const hasController =
  isVersion1 || (existsSync(controllers) && readFileSync(controllers, "utf8").includes("memory"));
const canLimitMemory = hasController && spawnSync("test", ["-w", parent]).status === 0;

/** Gets all items twice, in a loop that never yields by itself. */
const READER = `
  import { writeFileSync } from "node:fs";
  import { open } from "holdfast";
  const [folder, group] = process.argv.slice(1);
  const db = await open(folder, { volume: { cacheBytes: 2 ** 22 } });
  writeFileSync(group + "/cgroup.procs", String(process.pid));
  let [inTurn, inTurnMax, rightCount, diskBytes] = [0, 0, 0, 0];
  for (let pass = 0; pass < 2; pass += 1) {
    const before = process.resourceUsage().fsRead;
    for (let step = 0; step < ${ITEMS_COUNT}; step += 1) {
      const number = (step * 7919) % ${ITEMS_COUNT};
      if (inTurn === 0) setImmediate(() => (inTurn = 0));
      inTurnMax = Math.max(inTurnMax, (inTurn += 1));
      if (Number(await db.get("key/" + (100000 + number))) === number) rightCount += 1;
    }
    diskBytes = 512 * (process.resourceUsage().fsRead - before);
  }
  await db.close();
  console.log(JSON.stringify({ inTurnMax, rightCount, diskBytes }));
`;

/** Leaves none of the items in the page cache, where they would count for this process. */
async function fill(folder: string): Promise<void> {
  const db = await open(folder);
  for (let first = 0; first < ITEMS_COUNT; first += 100) {
    const numbers = Array.from({ length: 100 }, (_, index) => first + index);
    await db.batch(
      numbers.map((number) => ({
        key: `key/${100_000 + number}`,
        value: String(number).padEnd(VALUE_BYTES),
      })),
    );
  }
  await db.close();
  await run("find", [folder, "-type", "f", "-exec", "dd", "if={}", "iflag=nocache", "count=0", ";"]);
}

test.runIf(canLimitMemory)(
  "the event loop goes on while a process reads more data than its page cache holds",
  { timeout: 900_000 },
  async () => {
    // /tmp may lie in memory.
    const directory = await mkdtemp("/var/tmp/holdfast-memory-");
    onTestFinished(() => rm(directory, { recursive: true }));
    const [folder, group] = [join(directory, "data"), join(parent, basename(directory))];
    await mkdir(group);
    onTestFinished(() => rmdir(group));
    await writeFile(join(group, isVersion1 ? "memory.limit_in_bytes" : "memory.max"), String(MEMORY_BYTES));
    await fill(folder);

    const words = ["--max-semi-space-size=2", "--input-type=module", "--eval", READER, folder, group];
    const { stdout } = await run(process.execPath, words, { cwd: import.meta.dirname });

    const { inTurnMax, rightCount, diskBytes } = JSON.parse(stdout);
    expect(rightCount).toBe(2 * ITEMS_COUNT);
    expect(diskBytes).toBeGreaterThan(ITEMS_COUNT * VALUE_BYTES - MEMORY_BYTES);
    // The store by itself yields after 1,000 gets.
    expect(inTurnMax).toBeLessThan(600);
  },
);
