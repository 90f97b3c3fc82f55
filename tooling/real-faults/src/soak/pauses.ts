/*
 * `npm run soak -- pauses`: one Level process on a 32 MiB volume is stopped until another process has taken its lock, and goes on. Every fourth
 * time it is the server. No operator acts. At the end nothing may be in quarantine, and as much must be free as after the first pauses.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { startModule } from "@holdfast/processes";
import { makeVolume, openVolume, type Volume } from "holdfast";

const PROGRAM = fileURLToPath(new URL("paused-level.js", import.meta.url));
const VOLUME_BYTES = 32n << 20n;
const SERVES_EVERY = 4;
const REPORT = 20;
const PATIENCE_MS = 60_000;
/** What small segments, pools and metadata may take more at one moment than at another: 3 MiB, the cost of one pause without a release. */
const SLACK_BLOCKS = 768;

const { values } = parseArgs({ options: { count: { type: "string", default: "200" } } });
const count = Number(values.count);
if (!Number.isInteger(count) || count < 1)
  throw new Error(`--count takes a number of pauses, not ${values.count}`);

const directory = await mkdtemp(join(tmpdir(), "holdfast-pauses-"));
const url = join(directory, "volume.hf");
await makeVolume(url, { sizeBytes: VOLUME_BYTES, label: "pauses" });
let volume = await open();
const child = startModule(PROGRAM, [url]);
const counts = { evictions: 0, asServer: 0 };
try {
  await answer();
  const free: number[] = [];
  for (let pause = 1; pause <= count; pause += 1) {
    await pauseOnce(pause);
    if (pause % REPORT === 0 || pause === count) free.push(await report(pause));
  }
  const lostBlocks = (free.at(0) ?? 0) - (free.at(-1) ?? 0);
  if (lostBlocks > SLACK_BLOCKS)
    throw new Error(`${lostBlocks} blocks fewer are free than at the first report`);
  process.stdout.write("space is level\n");
} finally {
  child.signal("SIGKILL");
  await volume.close();
  await rm(directory, { recursive: true, force: true });
}

function open(): Promise<Volume> {
  return openVolume(url, { openTimeoutMs: PATIENCE_MS });
}

/** The child's next message. @throws Error unless it is "ok". */
async function answer(): Promise<void> {
  const message = await child.next({ patienceMs: PATIENCE_MS });
  if (message !== "ok") throw new Error(`the Level process says: ${String(message)}`);
}

async function write(key: string, value: string): Promise<void> {
  child.tell({ key, value });
  await answer();
}

async function pauseOnce(pause: number): Promise<void> {
  // Keys with different first bytes have different locks, so the server does not take them over.
  const [key, value] = [`${String.fromCodePoint(0x30 + (pause % 64))}-key`, `${pause}`];
  await write(key, value);
  if (pause % SERVES_EVERY === 0) {
    await volume.close();
    await write(key, value);
    await write(`${key}-again`, value);
    volume = await open();
    await write(key, value);
  }
  const main = await volume.dataset();
  const before = await volume.status();
  child.signal("SIGSTOP");
  const found = await main.get(key, AbortSignal.timeout(PATIENCE_MS));
  const after = await volume.status();
  child.signal("SIGCONT");
  if (Buffer.from(found ?? []).toString() !== value)
    throw new Error(`pause ${pause}: ${key} is not ${value}`);
  if (after.members.length < before.members.length) counts.evictions += 1;
  if (after.term > before.term) counts.asServer += 1;
}

/** Waits until the quarantine is empty, and resolves with the free blocks then. */
async function report(pause: number): Promise<number> {
  await write("report", `${pause}`);
  const untilMs = performance.now() + PATIENCE_MS;
  for (; ; await sleep(50)) {
    const { freeBlocks, quarantinedBlocks } = await volume.status();
    if (quarantinedBlocks > 0n && performance.now() < untilMs) continue;
    process.stdout.write(
      `${pause} pauses, ${counts.evictions} evictions, ${counts.asServer} of the server; ${freeBlocks} blocks free, ${quarantinedBlocks} in quarantine\n`,
    );
    if (quarantinedBlocks > 0n) throw new Error("the quarantine does not empty");
    return Number(freeBlocks);
  }
}
