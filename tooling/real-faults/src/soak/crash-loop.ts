/*
 * `npm run soak -- crash-loop`: a program on an NBD volume is killed soon after each start, 200 times, and nobody confirms a death. Then an operator
 * runs the one command that the last error prints. Every acknowledged write must be there, and the space must be what it was.
 */
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs, promisify } from "node:util";
import { type Child, startModule } from "@holdfast/processes";
import { FaultyDisk } from "../index.ts";
import { checkVolume, makeVolume, openVolume } from "holdfast";

const PROGRAM = fileURLToPath(new URL("crash-looper.js", import.meta.url));
const COMMAND = fileURLToPath(new URL("main.js", import.meta.resolve("holdfast")));

/** One process in so many is killed as soon as it is elected, the others after their write or their error. */
const EARLY = 4;

/** A process that gets no further is killed after so long, as a failing health check would. */
const PATIENCE_MS = 15_000;

/** Processes that load their code while an earlier one runs. They open the volume one after the other. */
const LOADED_AHEAD = 3;

/** Blocks that a write may keep: its segment. */
const WRITE_BLOCKS = 8;

/** Blocks by which the metadata of two quiet volumes may differ. */
const METADATA_BLOCKS = 256;

const { values } = parseArgs({
  options: { count: { type: "string", default: "200" }, size: { type: "string", default: "256" } },
});
const [count, mib] = [Number(values.count), Number(values.size)];
if (![count, mib].every((number) => Number.isInteger(number) && number > 0))
  throw new Error("--count takes a number of crashes, and --size one of MiB");

const directory = await mkdtemp(join(tmpdir(), "holdfast-crash-loop-"));
await makeVolume(join(directory, "disk"), { sizeBytes: BigInt(mib) << 20n });
const disk = await FaultyDisk.start(join(directory, "disk"));
const loading: Promise<Child>[] = [];
try {
  const before = await freeBlocks([]);
  const written: string[] = [];
  const outcomes = new Map<string, number>();
  for (let number = 1; number <= count; number += 1) {
    const outcome = await crash(`key-${number}`, number % EARLY === 0 ? "elected" : "written");
    if (outcome === "written") written.push(`key-${number}`);
    outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
    if (number % 20 === 0 || number === count)
      say(`${number} crashes: ${JSON.stringify(Object.fromEntries(outcomes))}`);
  }
  await confirmEnds();
  const after = await freeBlocks(written);
  const { findings } = await checkVolume(disk.url);
  say(
    `${written.length} writes read back; ${before} blocks free before, ${after} after; ${findings.length} findings`,
  );
  const isLevel = before - after <= written.length * WRITE_BLOCKS + METADATA_BLOCKS;
  process.exitCode = isLevel && findings.length === 0 ? 0 : 1;
} finally {
  for (const child of await Promise.all(loading)) child.signal("SIGKILL");
  await disk.stop();
  await rm(directory, { recursive: true, force: true });
}

async function load(): Promise<Child> {
  const child = startModule(PROGRAM, [disk.url], { stdio: ["ignore", "ignore", "inherit", "ipc"] });
  await child.next();
  return child;
}

/** Starts the program and kills it. Resolves with how far it came. */
async function crash(key: string, fatal: "elected" | "written"): Promise<string> {
  const child = await (loading.shift() ?? load());
  while (loading.length < LOADED_AHEAD) loading.push(load());
  child.tell(key);
  const timer = setTimeout(() => child.signal("SIGKILL"), PATIENCE_MS);
  let outcome = "no answer";
  child.process.on("message", (message) => {
    if (typeof message !== "string" || (message === "elected" && fatal !== "elected")) return;
    outcome = message;
    child.signal("SIGKILL");
  });
  await child.ended;
  clearTimeout(timer);
  return outcome;
}

/** Runs the command that a refused write prints. A volume that still takes writes gets the usual one. */
async function confirmEnds(): Promise<void> {
  const refusal = await shell('holdfast put "$URL" probe 1 2>&1 || true');
  const command = /run "(holdfast [^"]+)"/.exec(refusal)?.[1] ?? 'holdfast fence "$URL" --absent --yes';
  const sinceMs = performance.now();
  const [summary] = (await shell(command)).split("\n");
  say(`${command.slice(0, 120)}\n${summary} (${((performance.now() - sinceMs) / 1000).toFixed(1)} s)`);
}

/** Runs a line in which `holdfast` is the command, and `$URL` the volume. */
async function shell(line: string): Promise<string> {
  const script = `holdfast() { "$NODE" "$COMMAND" "$@"; }; ${line}`;
  const env = { ...process.env, NODE: process.execPath, COMMAND, URL: disk.url };
  return (await promisify(execFile)("sh", ["-c", script], { env })).stdout;
}

/** Reads the keys back, and counts the free blocks of an opened volume. */
async function freeBlocks(keys: readonly string[]): Promise<number> {
  await using volume = await openVolume(disk.url, { openTimeoutMs: 60_000 });
  const main = await volume.dataset();
  for (const key of keys) if ((await main.get(key)) === undefined) throw new Error(`${key} is lost`);
  // After a renewal, the first server releases the blocks in the background.
  for (let look = 0; look < 600; look += 1) {
    const status = await volume.status();
    if (status.quarantinedBlocks === 0n && status.members.length === 1) return Number(status.freeBlocks);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error("blocks stay in quarantine");
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
