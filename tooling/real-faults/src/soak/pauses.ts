/*
 * `npm run soak -- pauses`: one Level process on a 32 MiB volume is stopped until another process has taken its lock, and goes on. Every fourth
 * time it is the server. No operator acts. At the end nothing may be in quarantine, and as much must be free as after the first pauses.
 */
import { parseArgs } from "node:util";
import type { Child } from "@holdfast/processes";
import type { Volume } from "holdfast";
import { PATIENCE_MS } from "../until.ts";
import { countOf } from "./driver/flags.ts";
import { runSoak, type Soak } from "./driver/soak.ts";
import { settledFreeBlocks } from "./driver/verdict.ts";
import { Written } from "./driver/written.ts";

const PROGRAM = new URL("paused-level.js", import.meta.url);
const SERVES_EVERY = 4;
const REPORT = 20;
/** What small segments, pools and metadata may take more at one moment than at another: 3 MiB, the cost of one pause without a release. */
const SLACK_BLOCKS = 768;

const { values } = parseArgs({ options: { count: { type: "string", default: "200" } } });
const count = countOf("count", values.count);
const counts = { evictions: 0, asServer: 0 };
let volume: Volume;
let child: Child<{ readonly key: string; readonly value: string }>;

process.exitCode = await runSoak({ label: "pauses", sizeMib: 32 }, async (soak) => {
  volume = await soak.open();
  child = soak.start(PROGRAM);
  try {
    await answer();
    const free: number[] = [];
    for (let pause = 1; pause <= count && !soak.verdict.hasFailed; pause += 1) {
      await pauseOnce(soak, pause);
      if (pause % REPORT === 0 || pause === count) free.push(await report(pause));
    }
    soak.verdict.expectLevelSpace(free.at(0) ?? 0, free.at(-1) ?? 0, SLACK_BLOCKS);
    if (!soak.verdict.hasFailed) console.log("space is level");
  } finally {
    // A server that still stands would delay the closing.
    child.signal("SIGKILL");
    await volume.close();
  }
});

/** The child's next message. @throws Error unless it is "ok". */
async function answer(): Promise<void> {
  const message = await child.next({ patienceMs: PATIENCE_MS });
  if (message !== "ok") throw new Error(`the Level process says: ${String(message)}`);
}

async function write(key: string, value: string): Promise<void> {
  child.tell({ key, value });
  await answer();
}

async function pauseOnce(soak: Soak, pause: number): Promise<void> {
  // Keys with different first bytes have different locks, so the server does not take them over.
  const [key, value] = [`${String.fromCodePoint(0x30 + (pause % 64))}-key`, `${pause}`];
  await write(key, value);
  if (pause % SERVES_EVERY === 0) {
    await volume.close();
    await write(key, value);
    await write(`${key}-again`, value);
    volume = await soak.open();
    await write(key, value);
  }
  const main = (await volume.dataset()).as("text");
  const before = await volume.status();
  child.signal("SIGSTOP");
  const found = await main.get(key, { signal: AbortSignal.timeout(PATIENCE_MS) });
  const after = await volume.status();
  child.signal("SIGCONT");
  const written = new Written();
  written.acknowledge(key, value);
  soak.verdict.add(written.lostIn(new Map([[key, found]])));
  if (after.members.length < before.members.length) counts.evictions += 1;
  if (after.term > before.term) counts.asServer += 1;
}

/** Waits until the quarantine is empty, and resolves with the free blocks then. */
async function report(pause: number): Promise<number> {
  await write("report", `${pause}`);
  const freeBlocks = await settledFreeBlocks(volume);
  console.log(
    `${pause} pauses, ${counts.evictions} evictions, ${counts.asServer} of the server; ${freeBlocks} blocks free, none in quarantine`,
  );
  return freeBlocks;
}
