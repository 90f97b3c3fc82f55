/*
 * The program of a host. It makes all kinds of calls side by side. After an error it closes the volume and opens it as a new member, as a
 * program with `onLost` does. It exits if it cannot open the volume again, and the run then restarts its host.
 */
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import type { ContinuousBackup } from "@holdfast/backup";
import { guardOf } from "@holdfast/mistakes";
import { type FeedReader, type Happening, type Notebook, Workload } from "@holdfast/real-faults/workload";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { openByPlan, type VolumePort } from "@holdfast/volume-node";
import { HoldfastError, type Logger, Volume } from "holdfast";
import type { Message, Order, Settings } from "./worker-protocol.ts";

/** A lost host, network or disk explains these errors; a fence cannot enrol without its storage. Any other one is a violation. */
const EXPLAINED =
  /^ERR_HOLDFAST_(EVICTED|\w*FENCED|(STORE_|LOCK_)?CLOSED|CLOSE_TIMEOUT|OPEN_TIMEOUT|FENCE_SETUP|OUTCOME_UNKNOWN|DEVICE_(OPEN|READ|WRITE|FLUSH|STALLED|CLOSED)|FLUSH_FAILED|JOURNAL_WRITE|RECORD_WRITE)$/;

/** A fenced host never opens the volume again. */
const OPEN_ATTEMPTS = 3;

/** Times before the site's factor. The rest between two calls of an activity leaves processors to the storage. */
const TIMES = {
  restMs: 10,
  reportMs: 100,
  reopenMs: 1000,
  lockLeaseMs: 5000,
  openTimeoutMs: 60_000,
} as const;

const STEPS = ["count", "transfer", "audit", "read", "lease", "useDataset", "post"] as const;

const awaitedNotes: (() => void)[] = [];
const ending = new AbortController();
let current: { readonly volume: Volume; readonly member: string } | undefined;
let reader: FeedReader | undefined;

createInterface({ input: process.stdin })
  // The run sends nothing but orders.
  .on("line", (line) => void obey(JSON.parse(line) as Order))
  .on("close", () => process.exit(1));
send({ type: "started" });

async function obey(order: Order): Promise<void> {
  switch (order.type) {
    case "start":
      return await work(order);
    case "noted":
      return awaitedNotes.shift()?.();
    case "confirm":
      return await withCurrent((volume) => confirm(volume, order.rid));
    case "measure":
      return await withCurrent(async (volume) => {
        send({ type: "measured", quarantinedBytes: (await volume.space()).quarantinedBytes });
      });
    case "end":
      return ending.abort();
  }
}

async function work(settings: Settings): Promise<void> {
  const { name, timingFactor } = settings;
  setInterval(
    () => send({ type: "serving", isServing: current?.volume.report().isServing ?? false }),
    timingFactor * TIMES.reportMs,
  );
  let failedCount = 0;
  for (let number = 1; !ending.signal.aborted && failedCount < OPEN_ATTEMPTS; number += 1) {
    const member = `${name}-${number}`;
    const volume = await open(member, settings).catch((error: unknown) => report(member, error));
    failedCount = volume === undefined ? failedCount + 1 : 0;
    if (volume === undefined) await sleep(timingFactor * TIMES.reopenMs);
    else await live(volume, member, settings);
  }
  if (ending.signal.aborted) send({ type: "closed" });
  process.stdout.write("", () => process.exit(ending.signal.aborted ? 0 : 1));
}

function open(member: string, { url, timingFactor, options }: Settings): Promise<VolumePort> {
  return openByPlan(url, {
    name: member,
    timing: multiplied(DEFAULT_MEMBER_TIMING, timingFactor),
    lockLeaseMs: timingFactor * TIMES.lockLeaseMs,
    openTimeoutMs: timingFactor * TIMES.openTimeoutMs,
    pollMaxUs: 0,
    log: logOf(member),
    ...options,
  });
}

function logOf(member: string): Logger {
  const logged = (facts: object): void =>
    note(member, { type: "logged", text: inspect(facts, { breakLength: Infinity }) });
  return { debug: () => undefined, info: logged, warn: logged, error: logged };
}

/** A guest has neither an address nor this package. */
async function backupOf(member: string, { backup, url }: Settings): Promise<ContinuousBackup | undefined> {
  if (backup === undefined) return undefined;
  const code = await import("@holdfast/backup");
  const settings = { url, log: logOf(member), closeTimeoutMs: TIMES.openTimeoutMs, role: "option" } as const;
  return new code.ContinuousBackup(await code.openBucket(backup, { database: url }), settings);
}

/** Works until the end of the run or the first error, and closes the volume. */
async function live(port: VolumePort, member: string, settings: Settings): Promise<void> {
  // As `openVolume` makes it. The sender of the backup needs the port itself.
  const volume = new Volume(port, guardOf({ location: settings.url, format: port.member }));
  const { name, timingFactor } = settings;
  const backup = await backupOf(member, settings);
  current = { volume, member };
  send({ type: "joined", member, rid: String(volume.rid) });
  const over = new AbortController();
  const fail = (error: unknown): void => {
    const isOwnDoing = over.signal.aborted && codeOf(error) === "ERR_HOLDFAST_CANCELLED";
    if (!isOwnDoing && (!over.signal.aborted || !EXPLAINED.test(codeOf(error)))) report(member, error);
    over.abort();
  };
  const repeat = async (workload: Workload, step: (typeof STEPS)[number]): Promise<void> => {
    while (!over.signal.aborted && !ending.signal.aborted) {
      await workload[step]();
      await sleep(timingFactor * TIMES.restMs);
    }
  };
  const runAll = async (): Promise<void> => {
    await backup?.begin(port, over.signal);
    await backup?.start(port);
    const workload = await Workload.open(volume, member, notebookOf(member));
    reader ??= { name, position: await workload.books.feedPosition() };
    const watching = workload.watch(reader, over.signal).catch(fail);
    await Promise.all(STEPS.map((step) => repeat(workload, step).catch(fail)));
    if (!over.signal.aborted) await backup?.sendRest("leaves", undefined);
    over.abort();
    await watching;
  };
  const working = runAll().catch(fail);
  await new Promise((resolve) => over.signal.addEventListener("abort", resolve));
  current = undefined;
  backup?.stop();
  await volume.close().catch(fail);
  await working;
  note(member, { type: "left" });
}

/** The run repeats an order that gets no answer. */
async function withCurrent(use: (volume: Volume) => Promise<void>): Promise<void> {
  if (current === undefined) return;
  const { volume, member } = current;
  await use(volume).catch((error: unknown) => report(member, error));
}

async function confirm(volume: Volume, rid: string): Promise<void> {
  try {
    await volume.fence(BigInt(rid), { operator: "the run", hasEnded: true, force: true });
  } catch (error) {
    // It had left with a farewell.
    if (codeOf(error) !== "ERR_HOLDFAST_FENCE_UNKNOWN") throw error;
  }
  send({ type: "confirmed", rid });
}

function report(member: string, error: unknown): undefined {
  const code = codeOf(error);
  const text = inspect(error, { breakLength: Infinity });
  note(member, { type: "logged", text });
  if (EXPLAINED.test(code)) send({ type: "failed", code });
  else note(member, { type: "wrong", text: `${code} ${String(error)}`.trim() });
}

function codeOf(error: unknown): string {
  return error instanceof HoldfastError ? String(error.code) : "";
}

function notebookOf(member: string): Notebook {
  return {
    note: (happening) => note(member, happening),
    noteFirst: (happening) =>
      new Promise((resolve) => {
        awaitedNotes.push(resolve);
        send({ type: "note", member, happening, isAwaited: true });
      }),
  };
}

function note(member: string, happening: Happening): void {
  send({ type: "note", member, happening });
}

function send(message: Message): void {
  process.stdout.write(`${JSON.stringify(message)}\n`);
}

function multiplied<T extends object>(times: T, factor: number): T {
  const entries = Object.entries(times).map(([key, value]: [string, number | object]) => [
    key,
    typeof value === "number" ? factor * value : multiplied(value, factor),
  ]);
  // The keys stay, and each number stays a number.
  return Object.fromEntries(entries) as T;
}
