/*
 * `npm run soak -- hand-overs`: deploys overlap on disposable disks, with `handOver`, on SeaweedFS with versions. No process calls
 * `flushBackup`. It exits with 0 if a last start has each write and each job that was confirmed, ledger.ts finds no breach, and each
 * process that was asked to stop has exited with 0. A run that fails keeps its files.
 */
import { appendFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { type Child, startModule } from "@holdfast/processes";
import { addVersionedBucket, AWS_SETTINGS, startSeaweed } from "@holdfast/test-origin";
import { open } from "holdfast";
import { installPackage, moduleBeside } from "../../../install-package.ts";
import { until } from "../../../until.ts";
import { breachesIn, type Note, pausesIn, readNotes } from "./ledger.ts";
import type { Order } from "./worker.ts";

type Worker = Child<Order, string>;

/** Three processes on one disk. The last one lacks the option `backup`, and outlives the others. */
interface Container {
  readonly folder: string;
  readonly workers: readonly [Worker, Worker, Worker];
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
    return await serve(await launch(next.folder));
  },
  async "is killed before it gets requests"(old, next) {
    await kill(next);
    await untilStop(old, "none");
    return old;
  },
  async "serves and is rolled back, so the old one restarts on its disk"(old, next) {
    await serve(next);
    await close(next);
    await untilStop(old, "replaced");
    await close(old);
    return await serve(await launch(old.folder));
  },
};

/** The order of the kinds, of which a third fail. */
const TURNS = [0, 0, 2, 0, 1, 3];

const { values } = parseArgs({ options: { count: { type: "string", default: "30" } } });
Object.assign(process.env, AWS_SETTINGS);
const directory = await mkdtemp(join(tmpdir(), "holdfast-hand-overs-"));
const [ledger, log] = [{ path: join(directory, "notes") }, { path: join(directory, "log") }];
const children: Worker[] = [];
const faults: string[] = [];
process.on("exit", (code) => {
  for (const child of children) child.signal("SIGKILL");
  if (code !== 0) process.stderr.write(`the disks and the log stay in ${directory}\n`);
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

const module = pathToFileURL(moduleBeside(await installPackage(directory))).href;
const seaweed = await startSeaweed({ folder: directory, bucket: "plain" });
await addVersionedBucket(seaweed.endpoint, "deploys");
const address = `s3://deploys/app?endpoint=${seaweed.endpoint}&region=us-east-1`;
const pauses = new Map<string, ReturnType<typeof pausesIn>[]>();
let serving = await serve(await launch(join(directory, "disk-0")));
for (let number = 1; number <= Number(values.count); number += 1) {
  const entry = Object.entries(DEPLOYS)[TURNS[(number - 1) % TURNS.length] ?? 0];
  if (entry === undefined) throw new RangeError("a turn names no deploy");
  const [[kind, deploy], beganMs] = [entry, Date.now()];
  serving = await deploy(serving, await launch(join(directory, `disk-${number}`)));
  await untilAtWork(serving);
  const pause = pausesIn((await readNotes(ledger.path)).filter(({ atMs }) => atMs >= beganMs));
  pauses.getOrInsert(kind, []).push(pause);
  say(`deploy ${number} ${kind}: refused for ${pause.refusedMs} ms, no write for ${pause.unwrittenMs} ms`);
}
await close(serving);
await judge(await readNotes(ledger.path));
await seaweed.child.stop("SIGKILL");
for (const [kind, all] of pauses) {
  const [refused, unwritten] = (["refusedMs", "unwrittenMs"] as const).map((name) => {
    const sorted = all.map((pause) => pause[name]).toSorted((a, b) => a - b);
    return `${sorted[sorted.length >> 1]} ms in the median and ${sorted.at(-1)} ms at most`;
  });
  say(`${kind}: ${all.length} times, refused for ${refused}, no write for ${unwritten}`);
}
say([...faults, `${faults.length} faults`].join("\n"));
if (faults.length > 0) process.exitCode = 1;
else await rm(directory, { recursive: true });

/** A last start runs the jobs that are left, and must then have each key. */
async function judge(notes: readonly Note[]): Promise<void> {
  const keys = [...new Set(notes.flatMap((note) => ("key" in note ? note.key : [])))];
  await using last = await open(join(directory, "last"), { backup: { address, handOver: true } });
  const jobs = await last.queue<string>("jobs");
  jobs.work(({ data }) => last.put(data, data));
  await until("the last jobs have run", async () => {
    const { waiting, delayed, active } = await jobs.counts();
    return waiting + delayed + active === 0;
  });
  const missingCount = (await last.getMany(keys)).filter((value, index) => value !== keys[index]).length;
  const countOf = (isCounted: (note: Note) => boolean): number => notes.filter(isCounted).length;
  const [addedCount, lockedCount] = ["added", "counted"].map((kind) => countOf(({ type }) => type === kind));
  const abortedCount = countOf(
    (note) => note.type === "ended" && note.isAborted && note.thing.startsWith("job"),
  );
  say(
    `${keys.length} keys were confirmed, and ${missingCount} are missing; the lock was used ${lockedCount} times`,
  );
  say(`${addedCount} jobs were added, and ${abortedCount} runs were aborted`);
  if (missingCount > 0) faults.push(`${missingCount} keys are missing`);
  faults.push(...breachesIn(notes));
}

/** Resolves when all its processes have opened the database. The one without the option can restore nothing, so it starts last. */
async function launch(folder: string): Promise<Container> {
  const start = async (...words: string[]): Promise<Worker> => {
    const worker: Worker = startModule(new URL("worker.js", import.meta.url), [module, folder, ...words], {
      stdio: ["ignore", ledger, log, "ipc"],
    });
    children.push(worker);
    await worker.next({ patienceMs: PATIENCE_MS });
    return worker;
  };
  return { folder, workers: [...(await Promise.all([start(address), start(address)])), await start()] };
}

function tell({ workers }: Container, order: Order): Promise<readonly string[]> {
  return Promise.all(workers.map((worker) => worker.ask(order, { patienceMs: PATIENCE_MS })));
}

async function serve(container: Container): Promise<Container> {
  await tell(container, "serve");
  await untilAtWork(container);
  return container;
}

/** Resolves when the container leads and runs jobs, and each of its processes has written and taken the lock from now on. */
async function untilAtWork({ folder, workers }: Container): Promise<void> {
  const [beganMs, pids] = [Date.now(), workers.map((worker) => worker.process.pid)];
  for (const endMs = beganMs + PATIENCE_MS; Date.now() < endMs;) {
    await sleep(OVERLAP_MS);
    const notes = (await readNotes(ledger.path)).filter(({ pid }) => pids.includes(pid));
    const leads = notes.findLast((note) => "thing" in note && note.thing === "leader")?.type === "began";
    const signs = new Set(
      notes
        .filter(({ atMs }) => atMs >= beganMs)
        .map((note) => ("thing" in note ? note.thing.split(" ")[0] : `${note.type} ${note.pid}`)),
    );
    if (
      leads &&
      signs.has("job") &&
      pids.every((pid) => signs.has(`put ${pid}`) && signs.has(`counted ${pid}`))
    )
      return;
  }
  throw new Error(`the container of ${folder} has not got to work`);
}

async function close({ folder, workers: [first, second, last] }: Container): Promise<void> {
  const stop = async (worker: Worker): Promise<void> => {
    const timer = setTimeout(() => worker.signal("SIGKILL"), PATIENCE_MS);
    const ending = await worker.stop("SIGTERM").finally(() => clearTimeout(timer));
    if (ending !== 0) faults.push(`a process of ${folder} has ended with ${ending}`);
  };
  await Promise.all([stop(first), stop(second)]);
  await sleep(OVERLAP_MS);
  await stop(last);
}

async function kill({ workers }: Container): Promise<void> {
  for (const {
    process: { pid },
  } of workers)
    await appendFile(ledger.path, `${JSON.stringify({ type: "killed", pid, atMs: Date.now() })}\n`);
  await Promise.all(workers.map((worker) => worker.stop("SIGKILL")));
}

async function untilStop(container: Container, stop: string): Promise<void> {
  for (const endMs = Date.now() + PATIENCE_MS; (await tell(container, "look"))[0] !== stop; await sleep(250))
    if (Date.now() > endMs) throw new Error(`the reason for refusing calls has not become "${stop}"`);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
