/* Queues while processes are killed, paused and evicted. The ledger is a plain file, to which each process appends. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { SeededRandom } from "@holdfast/memory-ports";
import { HOLDFAST, keepDefaultTimes, newFolder, Program } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import type { Job } from "../../src/index.ts";
import { evictable } from "../stage.ts";
import { drained, NO_JOBS, queueIn, until } from "./stage.ts";

const SEED = Number(process.env["SEED"] ?? 1);

const CONTAINER = ["--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"];

const PRELUDE = `
  import { appendFileSync, existsSync } from "node:fs";
  import { setTimeout as sleep } from "node:timers/promises";
  const note = (line) => appendFileSync(folder + ".ledger", line + "\\n");
  const db = await open(folder);
  const mail = await db.queue("mail");`;

/** Blocks the event loop until the test calls {@link letGo}. */
const COMPUTE = `while (!existsSync(folder + ".go")) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);`;

const HANG = `mail.work((job) => new Promise(() => console.log(job.id)));`;

function program(folder: string, text: string): Program {
  return new Program(folder, `${PRELUDE}\n${text}`);
}

function letGo(folder: string): void {
  writeFileSync(`${folder}.go`, "");
}

function ledger(folder: string, word: string): string[] {
  const lines = existsSync(`${folder}.ledger`) ? readFileSync(`${folder}.ledger`, "utf8").split("\n") : [];
  return lines.filter((line) => line.startsWith(`${word} `)).map((line) => line.slice(word.length + 1));
}

/** Starts the program again whenever it ends, as a process manager does. */
async function restarting(folder: string, text: string, isOver: () => Promise<boolean>): Promise<void> {
  let running = program(folder, text);
  await until(async () => {
    if (running.child.exitCode !== null || running.child.signalCode !== null) running = program(folder, text);
    return await isOver();
  });
}

test("the job of a killed worker returns without its lease, and before those that wait", async () => {
  const folder = await newFolder();
  const { mail } = await queueIn(folder);
  await Promise.all([mail.add(0, { id: "first" }), mail.add(0, { id: "second" })]);
  const worker = program(folder, HANG.replace(/\);$/, ", { leaseMs: 1e9 });"));
  expect(await worker.line()).toBe("first");
  const jobs: Job[] = [];
  const gate = Promise.withResolvers<void>();
  mail.work((job) => jobs.push(job) && gate.promise);
  await mail.add(0, { id: "third" });
  await until(() => jobs.length === 1);

  worker.child.kill("SIGKILL");
  await until(async () => (await mail.counts()).waiting === 2);
  gate.resolve();

  expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 3 });
  expect(jobs.map(({ id, attempt }) => `${id} ${attempt}`)).toEqual(["second 1", "first 2", "third 1"]);
});

test("the failures of a killed worker are announced even if the data of one cannot be decoded", async () => {
  const folder = await newFolder();
  const { mail } = await queueIn(folder, { attempts: 1 });
  await Promise.all([mail.add(new Map(), { id: "map" }), mail.add(new Date(0), { id: "date" })]);
  const killed = program(folder, HANG.replace(/\);$/, ", { concurrency: 2 });"));
  expect([await killed.line(), await killed.line()]).toEqual(["map", "date"]);
  const json = (await queueIn(folder, { encoding: "json" })).mail;
  const [failed, errors]: [unknown[], string[]] = [[], []];
  json
    .work(() => {}, { onError: ({ message }) => errors.push(message) })
    .on("failed", ({ id, data }) => failed.push([id, data]));

  killed.child.kill("SIGKILL");
  await until(() => failed.length === 2);

  expect(failed).toEqual([
    ["map", null],
    ["date", "1970-01-01T00:00:00.000Z"],
  ]);
  expect(errors).toEqual([expect.stringContaining("the type Map")]);
});

test(
  "waiters and another worker learn what becomes of the jobs of a server that is killed",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const server = program(
      folder,
      `await mail.setGlobalConcurrency(2);
    await Promise.all([1, 2].map((attempts) => mail.add(attempts, { id: "job-" + attempts, attempts, keepCompleted: { count: 0 } })));
    mail.work((job) => new Promise(() => console.log(job.id)), { concurrency: 2 });`,
    );
    await server.line();
    const { mail } = await queueIn(folder);
    const outcomes = Promise.allSettled(["job-1", "job-2"].map((id) => mail.waitUntilFinished(id)));
    const failed = new Promise((resolve) => mail.work(() => "second try").on("failed", resolve));
    await mail.get("job-2");

    server.child.kill("SIGKILL");

    expect(await outcomes).toMatchObject([
      { reason: { message: expect.stringContaining("has ended") } },
      { value: "second try" },
    ]);
    expect(await failed).toMatchObject({ id: "job-1", data: 1 });
  },
);

test.runIf(spawnSync("unshare", [...CONTAINER, "true"]).status === 0)(
  "the job of a killed container returns without its lease",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const { mail } = await queueIn(folder);
    await mail.add(0);
    const holdfast = JSON.stringify(HOLDFAST);
    const source = `import { open } from ${holdfast};
      const db = await open(process.argv[1], { volume: { listen: false } });
      (await db.queue("mail")).work(() => new Promise(() => console.log("started")), { leaseMs: 1e9 });`;
    const words = [...CONTAINER, process.execPath, "--input-type=module", "-e", source, folder];
    const container = spawn("unshare", words, { stdio: ["ignore", "pipe", "inherit"] });
    onTestFinished(() => void container.kill("SIGKILL"));
    await once(container.stdout, "data");

    container.kill("SIGKILL");

    expect(await new Promise((resolve) => mail.work(resolve))).toMatchObject({ attempt: 2 });
  },
);

test(
  "a job that computes until its process is evicted runs once, and other jobs go on meanwhile",
  { tags: "long" },
  async () => {
    keepDefaultTimes();
    const folder = await newFolder();
    const busy = program(
      folder,
      `db.on("lost", () => console.log("evicted"));
    await mail.add(0, { id: "long" });
    mail.work((job) => { note("start " + job.id); ${COMPUTE} });`,
    );
    await until(() => ledger(folder, "start").length === 1);
    const { mail } = await queueIn(folder);
    const seen: string[] = [];
    mail.work(({ id }) => seen.push(id));

    // The delay gives this worker several looks at the other one.
    await mail.add(0, { id: "short", delayMs: 1500 });
    await until(async () => (await mail.counts()).done === 1);
    letGo(folder);

    expect(await busy.line()).toBe("evicted");
    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 2 });
    expect([ledger(folder, "start"), seen]).toEqual([["long"], ["short"]]);
  },
);

test("an eviction does not abort a running job", async () => {
  const { db, evict } = await evictable();
  const mail = await db.queue("mail");
  const jobs: Job[] = [];
  await mail.add(1);

  mail.work(async (job) => {
    jobs.push(job);
    if (job.data !== 1) return;
    await evict();
    await db.get("anything");
    await mail.add(2);
  });

  expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 2 });
  expect(jobs.map(({ attempt, signal }) => [attempt, signal.aborted])).toEqual([
    [1, false],
    [1, false],
  ]);
});

test(
  "a worker that is stopped for longer than its lease loses its job, and its late outcome is ignored",
  { tags: "long" },
  async () => {
    keepDefaultTimes();
    const folder = await newFolder();
    const { mail } = await queueIn(folder);
    await mail.add(0);
    const stopped = program(
      folder,
      `const worker = mail.work(async ({ signal }) => {
      console.log("started");
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      void worker.close();
    }, { leaseMs: 1000 });`,
    );
    await stopped.line();
    const [started, gate] = [Promise.withResolvers<Job>(), Promise.withResolvers<void>()];
    onTestFinished(() => gate.resolve());

    stopped.child.kill("SIGSTOP");
    mail.work((job) => (started.resolve(job), gate.promise));
    expect((await started.promise).attempt).toBe(2);
    stopped.child.kill("SIGCONT");

    expect(await stopped.exit()).toBe(0);
    expect(await mail.counts()).toEqual({ ...NO_JOBS, active: 1 });
  },
);

test(
  "a job that crashes its process fails after its attempts, and takes no job of any queue along",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const { db, mail } = await queueIn(folder);
    const other = await db.queue("other");
    await mail.add(0, { id: "poison", attempts: 2 });
    await mail.add(0, { id: "beside", attempts: 2 });
    await other.add(0, { id: "elsewhere", attempts: 2 });
    const text = `
    let startsCount = 0;
    const handler = async ({ id, attempt }) => {
      note("start " + id);
      startsCount += 1;
      // The first attempts all run together, and end with the process.
      if (attempt === 1) while (id !== "poison" || startsCount < 3) await sleep(10);
      if (id === "poison") process.kill(process.pid, "SIGKILL");
      await sleep(100);
    };
    const other = await db.queue("other");
    for (const queue of [mail, other]) queue.work(handler, { concurrency: 4 });`;

    await restarting(folder, text, async () => {
      const [here, there] = [await mail.counts(), await other.counts()];
      return here.done + here.failed + there.done + there.failed === 3;
    });

    expect(await mail.failed()).toMatchObject([
      { id: "poison", attempts: 2, error: expect.stringMatching(/process .* has ended/) },
    ]);
    expect([(await mail.counts()).done, (await other.counts()).done]).toEqual([1, 1]);
    expect(ledger(folder, "start").filter((id) => id === "poison")).toHaveLength(2);
  },
);

test(
  "a job with one attempt starts once, also if its process dies beside other jobs and workers",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const { mail } = await queueIn(folder, { attempts: 1 });
    await Promise.all(["a", "b"].map((id) => mail.add(0, { id })));
    const worker = program(
      folder,
      `(await db.queue("other")).work(() => {}); ${HANG.replace(/\);$/, ", { concurrency: 2 });")}`,
    );
    expect([await worker.line(), await worker.line()]).toEqual(["a", "b"]);
    const started: string[] = [];

    worker.child.kill("SIGKILL");
    mail.work(({ id }) => started.push(id));

    expect([await drained(mail), started]).toEqual([{ ...NO_JOBS, failed: 2 }, []]);
  },
);

test(
  "a job that two deploys have interrupted may wait for a job of another queue",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const { db, mail } = await queueIn(folder);
    await mail.add(0, { id: "film" });
    for (let count = 0; count < 2; count += 1) {
      const deployed = program(folder, HANG);
      await deployed.line();
      deployed.child.kill("SIGTERM");
      await deployed.exit();
    }
    const other = await db.queue("other");
    const served = Promise.withResolvers<void>();

    other.work(() => served.resolve());
    mail.work(() => other.add(0).then(() => served.promise));

    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 1 });
  },
);

test.each([
  ["at once", "", ""],
  ["after a timer", "await sleep(50);", ""],
  ["between two timers", "await sleep(50);", "await sleep(50);"],
])(
  "jobs that block %s, each for less than the lease and together for more, run once",
  { tags: "long" },
  async (_when, before, after) => {
    keepDefaultTimes();
    const folder = await newFolder();
    const { mail } = await queueIn(folder);
    await Promise.all(Array.from({ length: 24 }, (_, index) => mail.add(index)));
    program(
      folder,
      `mail.work(async ({ id }) => {
        note("start " + id); ${before}
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400); ${after}
      }, { concurrency: 24, leaseMs: 5000 });`,
    );
    await until(() => ledger(folder, "start").length > 0);
    const taken: string[] = [];

    mail.work(({ id }) => taken.push(id));

    expect([await drained(mail), taken]).toEqual([{ ...NO_JOBS, done: 24 }, []]);
  },
);

test("no handler begins for a job that its worker has lost while it computed", { tags: "long" }, async () => {
  keepDefaultTimes();
  const folder = await newFolder();
  const { mail } = await queueIn(folder);
  await Promise.all(["first", "second", "third"].map((id) => mail.add(0, { id, attempts: 5 })));
  const blocked = program(
    folder,
    `const worker = mail.work(({ id }) => { note("start " + id); ${COMPUTE} void worker.close(); }, { concurrency: 3, leaseMs: 1000 });`,
  );
  await until(() => ledger(folder, "start").length > 0);
  mail.work(() => {});
  await drained(mail);

  letGo(folder);

  expect([await blocked.exit(), ledger(folder, "start")]).toEqual([0, ["first"]]);
});

test("an idle worker is woken under a new server", { tags: "long" }, async () => {
  const folder = await newFolder();
  const server = program(folder, `console.log("open"); process.stdin.resume();`);
  await server.line();
  const { mail } = await queueIn(folder);
  mail.work(() => {});
  await mail.add(0);
  await drained(mail);

  server.child.kill("SIGKILL");
  await server.exit();
  await mail.add(0);

  expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 2 });
});

test("a worker keeps its process alive until it is closed", { tags: "long" }, async () => {
  const folder = await newFolder();
  const { mail } = await queueIn(folder);
  const worker = program(folder, `const worker = mail.work(() => void worker.close()); console.log("idle");`);
  await worker.line();

  await mail.add(0, { delayMs: 500 });

  expect([await worker.exit(), await mail.counts()]).toEqual([0, { ...NO_JOBS, done: 1 }]);
});

test(
  `each acknowledged job ends once while workers and the server are killed and paused (seed ${SEED})`,
  { tags: "long" },
  async () => {
    const random = new SeededRandom(SEED);
    keepDefaultTimes();
    const folder = await newFolder();
    const text = `
    const workMs = ${JSON.stringify(Array.from({ length: 100 }, () => random.u32() % 30))};
    let startsCount = 0;
    const worker = mail.work(async ({ id, attempt }) => {
      note("start " + id + " " + attempt + " " + process.pid);
      await sleep(workMs[startsCount++ % workMs.length]);
      note("end " + id);
    }, { concurrency: 4, leaseMs: 1e9 });
    for (let count = 0; !existsSync(folder + ".go"); count += 1) {
      const id = process.pid + "-" + count;
      const options = { id, keepIdMs: 1e9, attempts: 100, delayMs: count % 3 };
      const add = () => (count % 2 ? mail.add(0, options) : db.transaction((own) => own.in(mail).add(0, options)));
      // A producer that repeats its call adds one job.
      await add();
      await add();
      note("added " + id);
      await sleep(20);
    }
    console.log("added all");`;
    const progress = async (): Promise<void> => {
      const before = ledger(folder, "end").length;
      await until(() => ledger(folder, "end").length >= before + 10);
    };
    // The first one serves, and all of them are hit in turn.
    const programs = [program(folder, text)];
    await progress();
    programs.push(program(folder, text), program(folder, text));
    const killed = new Set<string>();

    for (const signal of ["SIGKILL", "SIGSTOP", "SIGKILL", "SIGSTOP", "SIGSTOP", "SIGKILL"] as const) {
      await progress();
      const [victim] = programs.splice(0, 1) as [Program];
      victim.child.kill(signal);
      if (signal === "SIGKILL") killed.add(String(victim.child.pid));
      await progress();
      victim.child.kill("SIGCONT");
      programs.push(signal === "SIGKILL" ? program(folder, text) : victim);
    }
    letGo(folder);
    for (const running of programs) expect(await running.line()).toBe("added all");

    const counts = await drained((await queueIn(folder)).mail);
    const ended = new Set(ledger(folder, "end"));
    expect(ledger(folder, "added").filter((id) => !ended.has(id))).toEqual([]);
    expect(counts).toEqual({ ...NO_JOBS, done: ended.size });
    // Only a killed process can have added a job without noting it, or be followed by another attempt.
    expect(ended.size - ledger(folder, "added").length).toBeLessThanOrEqual(killed.size);
    const starts = ledger(folder, "start").map((line) => line.split(" "));
    const repeated = starts.filter(([id], index) => starts.findLastIndex(([other]) => other === id) > index);
    expect(repeated.filter(([, , pid = ""]) => !killed.has(pid))).toEqual([]);
  },
);
