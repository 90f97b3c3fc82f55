/* Queues in the command, the status, the page and the metrics. */
import { join } from "node:path";
import { prometheusText, statusPage } from "@holdfast/http";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { errorOf, newFolder, Program, useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { type Database, type Queue, RateLimitError } from "../../src/index.ts";
import { openHere } from "../stage.ts";
import { drained, NO_JOBS, queueIn, until } from "./stage.ts";

const place = useWorkplace();

/** Two failed jobs, a waiting one and a delayed one. */
async function troubled(): Promise<{ folder: string; db: Database; mail: Queue }> {
  const folder = await newFolder();
  const { db, mail } = await queueIn(folder, { attempts: 1 });
  for (const id of ["a", "b\u001b[2J"]) await mail.add({ to: "ada" }, { id });
  const worker = mail.work(() => Promise.reject(new Error("no such\nmailbox")));
  worker.on("failed", () => {});
  await drained(mail);
  await worker.close();
  await Promise.all([mail.add(1, { id: "waits" }), mail.add(2, { id: "later", delayMs: 3_600_000 })]);
  const addedAtMs = Date.now();
  await until(() => Date.now() > addedAtMs);
  return { folder, db, mail };
}

async function overviewOf(folder: string) {
  const volume = await openPatientVolume(join(folder, "volume.hf"));
  onTestFinished(() => volume.close());
  await until(async () => (await volume.overview()).queues !== undefined);
  return await volume.overview();
}

test.each(["runs", "is at rest"])(
  "the command lists, shows, retries and removes while the database %s",
  { tags: "long" },
  async (state) => {
    const { folder, db } = await troubled();
    if (state !== "runs") await db.close();
    const queue = (verb: string, ...words: string[]): Promise<string> =>
      place.succeed(["queue", verb, folder, ...words]);

    expect(await queue("list")).toMatch(
      /^QUEUE +WAITING +OLDEST +DELAYED +ACTIVE +FAILED +DONE\nmail +1 +\d.* 1 +0 +2 +0\n$/,
    );
    const rows = (await queue("list", "mail")).trimEnd().split("\n");
    expect(rows.map((row) => row.split(/ +/)[1])).toEqual([
      "STATE",
      "waiting",
      "delayed",
      "failed",
      "failed",
    ]);
    expect(rows.join()).not.toContain("\u001b");
    expect(await queue("show", "mail", "a")).toMatch(
      /state +failed\n[^]*error +no such.*mailbox\n[^]*data +\{"to":"ada"\}/,
    );
    expect(await place.succeed(["status", folder])).toMatch(
      /\nqueues +1: 2 failed, 1 waiting, the oldest for \d/,
    );
    const { cursors } = JSON.parse(
      await queue("list", "mail", "--state", "failed", "--limit", "1", "--json"),
    );
    expect(
      JSON.parse(await queue("list", "mail", "--state", "failed", "--cursor", cursors.failed, "--json")),
    ).toMatchObject({
      jobs: [{ id: "b\u001b[2J" }],
      cursors: {},
    });

    expect(await queue("retry", "mail", "--failed")).toBe("retried 2 jobs\n");
    expect(await queue("remove", "mail", "later", "a")).toBe("removed 2 jobs\n");
    await queue("pause", "mail");

    const { mail } = await queueIn(folder);
    expect([await mail.counts(), await mail.isPaused()]).toEqual([{ ...NO_JOBS, waiting: 2 }, true]);
  },
);

test.each([
  [["show", "mail", "none"], 3, 'has no job "none"'],
  [["retry", "mail", "waits"], 3, 'has no failed job "waits"'],
  [["cancel", "mail", "none"], 3, 'has no waiting, delayed, active or failed job "none"'],
  [["pause", "post"], 3, 'there is no queue "post"'],
  [["unschedule", "mail", "none"], 3, 'has no schedule "none"'],
  [["remove", "mail"], 2, "--failed"],
  [["list", "mail", "--state", "failed", "--cursor", "x"], 2, "cursor must"],
])("queue %j ends with %i", async ([verb = "", ...words], code, message) => {
  const { folder } = await troubled();

  const result = await place.run(["queue", verb, folder, ...words, "--json"]);

  expect([result.code, errorOf(result).message]).toEqual([code, expect.stringContaining(message)]);
});

test("status, page and metrics have the failed jobs and the age of the oldest waiting one", async () => {
  const { folder, db } = await troubled();

  const [overview, { queues }] = [await overviewOf(folder), await db.status()];

  const age = expect.toSatisfy((ms: number) => ms > 0);
  expect(queues).toEqual([
    { name: "mail", ...NO_JOBS, waiting: 1, delayed: 1, failed: 2, isPaused: false, oldestWaitingMs: age },
  ]);
  expect(statusPage(overview)).toMatch(/mail[^]*2 failed jobs[^]*1 waiting, the oldest for \d/);
  const metrics = prometheusText(undefined, overview);
  expect(metrics).toContain('holdfast_queue_jobs{queue="mail",state="failed"} 2');
  expect(metrics).toContain('holdfast_queue_jobs{queue="mail",state="completed"} 0');
  expect(metrics).toMatch(/holdfast_queue_oldest_waiting_seconds\{queue="mail"\} \d*\.?\d*[1-9]/);
});

test("the command shows results, progress, limits, and the causes of an error before the last attempt", async () => {
  const folder = await newFolder();
  const { mail } = await queueIn(folder, { keepCompleted: { count: 9 }, backoffMs: 3_600_000 });
  const queue = (verb: string, ...words: string[]): Promise<string> =>
    place.succeed(["queue", verb, folder, "mail", ...words]);
  await mail.setGlobalConcurrency(2);
  for (const id of ["good", "bad"]) await mail.add(1, { id });
  mail.work(async (job) => {
    await job.updateProgress({ sent: 3 });
    if (job.id === "bad")
      throw Object.assign(new TypeError("fetch failed", { cause: new Error("refused\u001b[2J") }), {
        code: "E_MAIL",
      });
    return false;
  });
  await expect.poll(() => mail.counts()).toMatchObject({ completed: 1, delayed: 1 });

  expect(await queue("list")).toMatch(
    /RESULT OR PROGRESS\nbad +delayed .* fetch failed +\{"sent":3\}\ngood +completed .* false\n\nlimits: at most 2 jobs at once\n$/,
  );
  expect(await queue("show", "good")).toMatch(/\ncompleted \d.*\nprogress +\{"sent":3\}\nresult +false\n/);
  expect(await queue("show", "bad")).toMatch(
    /\nerror +fetch failed\nname +TypeError\ncode +E_MAIL\n[^]*\ncause +.*refused\\u\{1b\}\[2J\n/,
  );
  expect(JSON.parse(await queue("list", "--state", "completed", "--json")).jobs).toEqual([
    await mail.get("good"),
  ]);
  expect(await queue("remove", "good")).toBe("removed 1 job\n");
});

test("the command reports a forgotten schedule, lists it and removes it", { tags: "long" }, async () => {
  const folder = await newFolder();
  const yesterday = new Program(
    folder,
    `const mail = await (await open(folder)).queue("mail");
    await mail.schedule("user:42", { everyMs: 60_000, data: 7 });`,
    { before: "const { now } = Date; Date.now = () => now() - 86_400_000;" },
  );
  expect(await yesterday.exit()).toBe(0);
  const queue = (verb: string, ...words: string[]): Promise<string> =>
    place.succeed(["queue", verb, folder, "mail", ...words]);

  expect(await place.succeed(["status", folder])).toMatch(
    /not healthy\n +A schedule of the queue mail has been overdue/,
  );
  expect(await queue("schedules")).toMatch(/\nuser:42 +every minute +\d/);
  expect(JSON.parse(await queue("schedules", "--json")).schedules).toEqual([
    { name: "user:42", everyMs: 60_000, data: 7, nextAtMs: expect.any(Number) },
  ]);
  await place.succeed(["dataset", "set", folder, "queues/mail", "--read-only"]);
  expect(await place.succeed(["status", folder])).not.toContain("overdue");
  await place.succeed(["dataset", "set", folder, "queues/mail", "--no-read-only"]);

  expect(await queue("unschedule", "user:42")).toBe('removed schedule "user:42"\n');
  expect(await queue("schedules")).toBe("no schedules\n");
  expect(await place.succeed(["status", folder])).not.toContain("overdue");
});

test("the status is not healthy while a schedule is a minute overdue, until a pause or a worker", async () => {
  let nowMs = Date.UTC(2020, 0);
  const db = await openHere(":memory:", { clock: () => nowMs });
  const mail = await db.queue("mail");
  const problems = async (): Promise<readonly string[]> =>
    (await db.status()).problems.filter((text) => text.includes("overdue"));
  await mail.schedule("hourly", { everyMs: 3_600_000 });

  nowMs += 3_660_000;
  expect(await problems()).toEqual([]);
  nowMs += 1;
  expect(await problems()).toEqual([
    expect.stringContaining("mail has been overdue since 2020-01-01T01:00:00Z"),
  ]);
  expect(await db.status()).toMatchObject({
    isHealthy: false,
    queues: [{ overdueSinceMs: Date.UTC(2020, 0, 1, 1) }],
  });
  await mail.pause();
  expect(await problems()).toEqual([]);
  await mail.resume();
  mail.work(() => {});
  await expect.poll(problems).toEqual([]);
});

test("a queue whose records were overwritten is a problem in the status, and hides no other", async () => {
  const { db } = await troubled();
  await (await db.dataset("queues/broken", { encoding: "text" })).put("q/state/head", "{");

  expect(await db.status()).toMatchObject({
    problems: [expect.stringContaining("The queue broken cannot be read")],
    queues: [{ name: "mail" }],
  });
});

test("the commands, the page and the metrics show the hold of a RateLimitError", async () => {
  const { folder, db, mail } = await troubled();
  const worker = mail.work(() => Promise.reject(new RateLimitError({ delayMs: 40 * 365 * 86_400_000 })));
  await until(async () => (await mail.limits()).heldUntilMs !== undefined);
  await worker.close();
  const overview = await overviewOf(folder);

  expect((await place.run(["queue", "list", folder])).stdout).toMatch(
    /mail \(held\)[^]*of mail: no starts until/,
  );
  expect((await place.run(["queue", "resume", folder, "mail"])).stdout).toContain("still held: no starts");
  expect((await place.run(["status", folder])).stdout).toMatch(/queues +1 \(1 held\)/);
  expect((await db.status()).problems).toEqual([expect.stringContaining("removeGlobalRateLimit")]);
  expect(statusPage(overview)).toContain("no starts until");
  expect(prometheusText(undefined, overview)).toMatch(/queue_held_seconds\{queue="mail"\} \d{10}/);
});

test("figures that are old say their age", async () => {
  const now = await overviewOf((await troubled()).folder);

  const later = { ...now, timeMs: (now.queues?.timeMs ?? 0) + 40_000 };

  expect(statusPage(later)).toMatch(/its queue\. These figures are 40.* old/);
  expect(prometheusText(undefined, later)).toContain('holdfast_figures_age_seconds{of="queues"} 40');
});

test("clean and the command remove the jobs of one state, and free their ids", async () => {
  const { folder, mail } = await troubled();
  await mail.add(1, { id: "kept", keepCompleted: { count: 9 } });
  mail.work(() => {});
  await mail.waitUntilFinished("kept");

  expect(await mail.clean("failed", { olderThanMs: 3_600_000 })).toBe(0);
  expect(await mail.clean("failed")).toBe(2);
  expect(await place.succeed(["queue", "remove", folder, "mail", "--completed"])).toBe("removed 1 job\n");

  expect(await mail.counts()).toMatchObject({ failed: 0, completed: 0, delayed: 1 });
  expect((await mail.add(1, { id: "a" })).isNew).toBe(true);
});
