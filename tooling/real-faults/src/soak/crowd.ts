/*
 * `npm run soak -- crowd`: 1,000 members hold 100 locks each, and their server is killed. All of them must report to its successor, which is
 * this process, within the grace period. `--slower N` multiplies the intervals of heartbeats and leases, and the time-outs that depend on
 * them, for a machine that cannot carry so many members.
 */
import { mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { type Child, startModule } from "@holdfast/processes";
import { makeVolume, openVolume } from "holdfast";
import type { CrowdAnswer, CrowdOrder } from "./crowd-process.ts";
import { slowerTiming } from "./slower-timing.ts";

const PROGRAM = fileURLToPath(new URL("crowd-process.js", import.meta.url));

/** Room for the journals of all members. The file is sparse. */
const VOLUME_BYTES = 32 * 2 ** 30;

const { values } = parseArgs({
  options: {
    members: { type: "string", default: "1000" },
    locks: { type: "string", default: "100" },
    slower: { type: "string", default: "1" },
  },
});
const [memberCount, lockCount] = [numberOf("members", 1022), numberOf("locks", 255)];
const timing = slowerTiming(numberOf("slower", 10));
const directory = await mkdtemp(join(tmpdir(), "holdfast-crowd-"));
const url = join(directory, "volume.hf");
const children: Child<CrowdOrder, CrowdAnswer>[] = [];
try {
  process.exitCode = (await run()) ? 0 : 1;
} finally {
  for (const child of children) void child.stop("disconnect");
  await rm(directory, { recursive: true, force: true });
}
// After a failure this process may still be a member.
process.exit();

async function run(): Promise<boolean> {
  await writeFile(url, "");
  await truncate(url, VOLUME_BYTES);
  await makeVolume(url, { label: "crowd" });
  const names = Array.from({ length: memberCount }, (_, index) => `member-${index}`);
  const server = await start({ kind: "serve", datasets: names });
  const joinMs = performance.now();
  const hostCount = availableParallelism();
  const hosts = await Promise.all(
    Array.from({ length: hostCount }, (_, host) =>
      start({ kind: "join", datasets: names.filter((__, index) => index % hostCount === host), lockCount }),
    ),
  );
  console.log(`${memberCount} members joined and took ${lockCount} locks each in ${secondsSince(joinMs)} s`);
  await using successor = await openVolume(url, { timing, pollMaxUs: 0 });
  const data = await successor.dataset();

  const [killMs, usage] = [performance.now(), process.cpuUsage()];
  server.signal("SIGKILL");
  await data.put(Uint8Array.of(255), "under a new lock");
  const { user, system } = process.cpuUsage(usage);
  console.log(
    `first new lock ${secondsSince(killMs)} s after the kill; the successor used ${((user + system) / 1e6).toFixed(2)} s of processor`,
  );

  const answers = await Promise.all(hosts.map((host) => host.ask({ kind: "read" })));
  const failures = answers.flatMap((answer) => answer.failures);
  console.log(`${memberCount - failures.length} of ${memberCount} members go on`, ...failures.slice(0, 1));
  return failures.length === 0;
}

async function start(order: CrowdOrder): Promise<Child<CrowdOrder, CrowdAnswer>> {
  const child = startModule<CrowdOrder, CrowdAnswer>(PROGRAM, [url, JSON.stringify(timing)]);
  children.push(child);
  await child.next();
  await child.ask(order);
  return child;
}

function numberOf(name: keyof typeof values, max: number): number {
  const number = Number(values[name]);
  if (Number.isInteger(number) && number >= 1 && number <= max) return number;
  throw new Error(`--${name} takes a number from 1 to ${max}, not ${values[name]}`);
}

function secondsSince(ms: number): string {
  return ((performance.now() - ms) / 1000).toFixed(2);
}
