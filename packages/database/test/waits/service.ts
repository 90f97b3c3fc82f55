/* A service in a process of its own. It counts time in the ticks of its own timer, so a busy machine makes no call late. */
import type { DatabaseStatus } from "@holdfast/monitoring";
import { type Child, start } from "@holdfast/processes";
import { HOLDFAST } from "@holdfast/workplace";
import type { OpenOptions } from "../../src/index.ts";

/** How a call has ended; "waiting" if it has not. `text` has the messages of the error and its causes. */
export interface Outcome {
  readonly code: string;
  readonly text?: string;
  readonly status?: DatabaseStatus;
}

export interface Report {
  readonly outcomes: Readonly<Record<string, Outcome>>;
  readonly warnings: readonly string[];
  /** What its watch, its worker and its leader have got. */
  readonly seen: readonly string[];
}

/** Begins calls, whose keys begin with `name`. Answers when all its calls have ended, or after `seconds`, or at a warning with the code `until`. */
export interface Order {
  readonly name?: string;
  readonly calls?: readonly string[];
  readonly seconds?: number;
  readonly until?: string;
}

const SOURCE = `
  import { setTimeout as sleep } from "node:timers/promises";
  import { open } from ${JSON.stringify(process.env["HOLDFAST_MODULE"] ?? HOLDFAST)};
  const [location, options] = process.argv.slice(1);
  const [outcomes, warnings, seen] = [{}, [], []];
  process.on("warning", ({ code, message }) => warnings.push(code + " " + message));
  process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
  // A busy machine makes turns of the event loop slow. Requests would then block the loop, and no call could end or report while the disk hangs.
  delete performance.nodeTiming.uvMetricsInfo;
  const db = await open(location, JSON.parse(options));
  const jobs = await db.queue("jobs-" + process.pid);
  const files = await db.objects("files");
  const calls = {
    object: (key) => files.put(key, "bytes"),
    snapshot: async (key) => (await db.dataset(key.replaceAll(" ", "-"))).snapshot("one"),
    put: (key) => db.put(key, 1),
    transaction: (key) => db.transaction(async (tx) => tx.put(key, ((await tx.get(key)) ?? 0) + 1)),
    lock: async (key) => (await db.lock(key)).release(),
    job: (key) => jobs.add(key),
    // Each of these waits for the one before it.
    line: (key) => Promise.all(Array.from({ length: 20 }, () => [db.put(key, 1), db.get(key)]).flat().reverse().map((call, at, all) => Promise.allSettled(all).then(() => call))),
    watch: async () => { const watcher = db.watch(); await watcher.ready.finally(() => watcher.close()); },
    // The worker cannot store the outcome of this job.
    async longJob() {
      const long = await db.queue("long-" + process.pid);
      const begun = new Promise((resolve) => long.work(() => (resolve(), sleep(2000))).on("error", () => {}));
      await Promise.all([long.add(1), begun]);
    },
    get: () => db.get("unwritten"),
    async read() { for (let count = 0; count < 80; count += 1) await calls.get(), await sleep(250); },
    async follow() {
      const watcher = db.watch({ prefix: "none" });
      await watcher.ready;
      void (async () => { for await (const _ of watcher); })();
    },
    status: async () => ({ status: await db.status() }),
    close: () => db.close(),
    async stand() {
      const watcher = db.watch();
      await watcher.ready;
      void (async () => { for await (const { key } of watcher) seen.push("watched " + key); })().catch(({ code }) => seen.push("watch failed: " + code));
      jobs.work((job) => void seen.push("worked " + job.data)).on("error", () => {});
      void db.leader("leader-" + process.pid, async ({ signal }) => {
        seen.push("leads");
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        seen.push("led");
      });
    },
  };
  const textOf = (error) => (error ? error.message + " " + textOf(error.cause) : "");
  process.on("message", async ({ name, calls: wanted = [], seconds = 60, until }) => {
    for (const call of wanted) {
      const key = name + " " + call;
      outcomes[key] = { code: "waiting" };
      calls[call](key).then(
        (result) => (outcomes[key] = { code: "done", status: result?.status }),
        (error) => (outcomes[key] = { code: error.code, text: textOf(error) }),
      );
    }
    const awaited = () => Object.entries(outcomes).filter(([key]) => name === undefined || key.startsWith(name + " "));
    const isOver = () => awaited().every(([, { code }]) => code !== "waiting") || warnings.some((line) => line.startsWith(until + " "));
    for (let ticks = 0; ticks < 4 * seconds && !isOver(); ticks += 1) await sleep(250);
    process.send({ outcomes, warnings, seen });
  });
  process.send({});`;

export async function startService(
  { location, env }: { readonly location: string; readonly env: Record<string, string> },
  options: OpenOptions,
  onStart: (child: Child<Order, Report>) => void,
): Promise<Child<Order, Report>> {
  const words = [
    process.execPath,
    "--no-warnings",
    "--input-type=module",
    "-e",
    SOURCE,
    location,
    JSON.stringify(options),
  ];
  const child = start<Order, Report>(words, {
    env: { ...process.env, ...env },
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
  onStart(child);
  await child.next();
  return child;
}
