/*
 * `npm run soak -- crash-loop`: a program on an NBD volume is killed soon after each start, 200 times, and nobody confirms a death. Then an operator
 * runs the one command that the last error prints. Every acknowledged write must be there, and the space must be what it was.
 */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { inspect, parseArgs, promisify } from "node:util";
import type { Child } from "@holdfast/processes";
import { checkVolume } from "holdfast";
import { countOf } from "./driver/flags.ts";
import { runSoak, type Soak } from "./driver/soak.ts";
import { settledFreeBlocks } from "./driver/verdict.ts";
import { Written } from "./driver/written.ts";

const PROGRAM = new URL("crash-looper.js", import.meta.url);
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
const [count, sizeMib] = [countOf("count", values.count), countOf("size", values.size)];
const loading: Promise<Child<string>>[] = [];
const written = new Written();

process.exitCode = await runSoak({ label: "crash-loop", sizeMib, isNbd: true }, async (soak) => {
  const before = await freeBlocks(soak);
  const outcomes = new Map<string, number>();
  for (let number = 1; number <= count; number += 1) {
    const outcome = await crash(soak, `key-${number}`, number % EARLY === 0 ? "elected" : "written");
    if (outcome === "written") written.acknowledge(`key-${number}`, `key-${number}`);
    outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
    if (number % 20 === 0 || number === count)
      console.log(`${number} crashes: ${JSON.stringify(Object.fromEntries(outcomes))}`);
  }
  await confirmEnds(soak.url);
  const after = await freeBlocks(soak);
  const { findings } = await checkVolume(soak.url);
  console.log(
    `${written.size} writes read back; ${before} blocks free before, ${after} after; ${findings.length} findings`,
  );
  soak.verdict.expectLevelSpace(before, after, written.size * WRITE_BLOCKS + METADATA_BLOCKS);
  soak.verdict.add(findings.map((finding) => inspect(finding)));
  await Promise.all(loading);
});

async function load(soak: Soak): Promise<Child<string>> {
  const child: Child<string> = soak.start(PROGRAM);
  await child.next();
  return child;
}

/** Starts the program and kills it. Resolves with how far it came. */
async function crash(soak: Soak, key: string, fatal: "elected" | "written"): Promise<string> {
  const child = await (loading.shift() ?? load(soak));
  while (loading.length < LOADED_AHEAD) loading.push(load(soak));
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
async function confirmEnds(url: string): Promise<void> {
  const refusal = await shell(url, 'holdfast put "$URL" probe 1 2>&1 || true');
  const command = /run "(holdfast [^"]+)"/.exec(refusal)?.[1] ?? 'holdfast fence "$URL" --absent --yes';
  const sinceMs = performance.now();
  const [summary] = (await shell(url, command)).split("\n");
  console.log(
    `${command.slice(0, 120)}\n${summary} (${((performance.now() - sinceMs) / 1000).toFixed(1)} s)`,
  );
}

/** Runs a line in which `holdfast` is the command, and `$URL` the volume. */
async function shell(url: string, line: string): Promise<string> {
  const script = `holdfast() { "$NODE" "$COMMAND" "$@"; }; ${line}`;
  const env = { ...process.env, NODE: process.execPath, COMMAND, URL: url };
  return (await promisify(execFile)("sh", ["-c", script], { env })).stdout;
}

/** Reads the keys back, and counts the free blocks of an opened volume. */
async function freeBlocks(soak: Soak): Promise<number> {
  await using volume = await soak.open();
  soak.verdict.add(written.lostIn(await written.readFrom(volume)));
  // After a renewal, the first server releases the blocks in the background.
  return await settledFreeBlocks(volume, 1);
}
