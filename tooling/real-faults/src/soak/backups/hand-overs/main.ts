/*
 * `npm run soak -- hand-overs`: deploys overlap on disposable disks, with `handOver`, on SeaweedFS. No process calls
 * `flushBackup`. It exits with 0 if a last start has each `put` that has resolved. A run that fails keeps its files.
 */
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Child, startModule } from "@holdfast/processes";
import { AWS_SETTINGS, startSeaweed } from "@holdfast/test-origin";
import { open } from "holdfast";
import type { Order } from "./worker.ts";

/** Three processes on one disk. */
interface Container {
  readonly folder: string;
  readonly workers: readonly Child<Order, string>[];
}

const PATIENCE_MS = 180_000;
const OVERLAP_MS = 1000;

/** Each gets the running container and a new one, and resolves with the one that serves afterwards. */
const DEPLOYS: Readonly<Record<string, (old: Container, next: Container) => Promise<Container>>> = {
  async succeeds(old, next) {
    await serve(next);
    await close(old);
    return next;
  },
  async "succeeds, is killed, and restarts on its disk"(old, next) {
    await serve(next);
    await close(old);
    await kill(next);
    return await serve(launch(next.folder));
  },
  async "is killed before it gets requests"(old, next) {
    await tell(next, "look");
    await kill(next);
    await untilStop(old, "none");
    return old;
  },
  async "serves and is rolled back, so the old one restarts on its disk"(old, next) {
    await serve(next);
    await close(next);
    await untilStop(old, "replaced");
    await close(old);
    return await serve(launch(old.folder));
  },
};

/** The order of the kinds, of which a third fail. */
const TURNS = [0, 0, 2, 0, 1, 3];

const { values } = parseArgs({ options: { count: { type: "string", default: "30" } } });
Object.assign(process.env, AWS_SETTINGS);
const directory = await mkdtemp(join(tmpdir(), "holdfast-hand-overs-"));
const [ledger, log] = [{ path: join(directory, "puts") }, { path: join(directory, "log") }];
const children: Child<Order, string>[] = [];
process.on("exit", (code) => {
  for (const child of children) child.signal("SIGKILL");
  if (code !== 0) process.stderr.write(`the disks and the log stay in ${directory}\n`);
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

const seaweed = await startSeaweed({ folder: directory, bucket: "deploys" });
const address = `s3://deploys/app?endpoint=${seaweed.endpoint}&region=us-east-1`;
const gaps = new Map<string, number[]>();
let serving = await serve(launch(join(directory, "disk-0")));
for (let number = 1; number <= Number(values.count); number += 1) {
  const entry = Object.entries(DEPLOYS)[TURNS[(number - 1) % TURNS.length] ?? 0];
  if (entry === undefined) throw new RangeError("a turn names no deploy");
  const [[kind, deploy], beganMs] = [entry, Date.now()];
  serving = await deploy(serving, launch(join(directory, `disk-${number}`)));
  await sleep(OVERLAP_MS);
  const gapMs = await longestGapSince(beganMs);
  gaps.set(kind, [...(gaps.get(kind) ?? []), gapMs]);
  say(`deploy ${number} ${kind}: no write for ${gapMs} ms`);
}
await close(serving);

const keys = (await readPuts()).map(({ key }) => key);
const last = await open(join(directory, "last"), { backup: address });
const missingCount = (await last.getMany(keys)).filter((value, index) => value !== keys[index]).length;
await last.close();
await seaweed.child.stop("SIGKILL");
for (const [kind, times] of gaps) {
  const sorted = times.toSorted((a, b) => a - b);
  say(
    `${kind}: ${times.length} times, ${sorted[times.length >> 1]} ms in the median, ${sorted.at(-1)} ms at most`,
  );
}
say(`${keys.length} puts have resolved, and ${missingCount} are missing`);
if (missingCount > 0 || keys.length === 0) process.exitCode = 1;
else await rm(directory, { recursive: true });

function launch(folder: string): Container {
  const workers = Array.from({ length: 3 }, () =>
    startModule<Order, string>(new URL("worker.js", import.meta.url), [folder, address], {
      stdio: ["ignore", ledger, log, "ipc"],
    }),
  );
  children.push(...workers);
  return { folder, workers };
}

function tell({ workers }: Container, order: Order): Promise<readonly string[]> {
  return Promise.all(workers.map((worker) => worker.ask(order, { patienceMs: PATIENCE_MS })));
}

async function serve(container: Container): Promise<Container> {
  await tell(container, "write");
  await sleep(OVERLAP_MS);
  return container;
}

async function close(container: Container): Promise<void> {
  await tell(container, "close");
  await kill(container);
}

async function kill({ workers }: Container): Promise<void> {
  await Promise.all(workers.map((worker) => worker.stop("SIGKILL")));
}

async function untilStop(container: Container, stop: string): Promise<void> {
  for (const endMs = Date.now() + PATIENCE_MS; (await tell(container, "look"))[0] !== stop; await sleep(250))
    if (Date.now() > endMs) throw new Error(`the reason for refusing writes has not become "${stop}"`);
}

async function readPuts(): Promise<readonly { readonly key: string; readonly timeMs: number }[]> {
  const lines = (await readFile(ledger.path, "utf8")).matchAll(/^(\S+) (\d+)\n/gm);
  return Array.from(lines, ([, key = "", time]) => ({ key, timeMs: Number(time) }));
}

async function longestGapSince(beganMs: number): Promise<number> {
  const times = (await readPuts()).map(({ timeMs }) => timeMs).filter((timeMs) => timeMs > beganMs);
  const sorted = [beganMs, ...times.toSorted((a, b) => a - b), Date.now()];
  return sorted.reduce((gapMs, timeMs, index) => Math.max(gapMs, timeMs - (sorted[index - 1] ?? timeMs)), 0);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
