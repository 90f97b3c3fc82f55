/* Queues in the command, the status, the page and the metrics. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { prometheusText } from "../../../src/http/status/prometheus.ts";
import { statusPage } from "../../../src/http/status/page/page.ts";
import { type Database, openVolume, type Queue } from "../../../src/index.ts";
import { errorOf, useWorkplace } from "../../holdfast-process.ts";
import { newFolder } from "../stage.ts";
import { drained, NO_JOBS, queueIn, until } from "./stage.ts";

const place = useWorkplace();

/** Two failed jobs, a waiting one and a delayed one. */
async function troubled(): Promise<{ folder: string; db: Database; mail: Queue }> {
  const folder = await newFolder();
  const { db, mail } = await queueIn(folder, { attempts: 1 });
  for (const id of ["a", "b\u001b[2J"]) await mail.add({ to: "ada" }, { id });
  const worker = mail.work(() => Promise.reject(new Error("no such\nmailbox")));
  await drained(mail);
  await worker.close();
  await Promise.all([mail.add(1, { id: "waits" }), mail.add(2, { id: "later", delayMs: 3_600_000 })]);
  const addedAtMs = Date.now();
  await until(() => Date.now() > addedAtMs);
  return { folder, db, mail };
}

test.each(["runs", "is at rest"])(
  "the command lists, shows, retries and removes while the database %s",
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
  [["pause", "post"], 3, 'there is no queue "post"'],
  [["remove", "mail"], 2, "--failed"],
  [["list", "mail", "--state", "failed", "--cursor", "x"], 2, "cursor must"],
])("queue %j ends with %i", async ([verb = "", ...words], code, message) => {
  const { folder } = await troubled();

  const result = await place.run(["queue", verb, folder, ...words, "--json"]);

  expect([result.code, errorOf(result).message]).toEqual([code, expect.stringContaining(message)]);
});

test("status, page and metrics have the failed jobs and the age of the oldest waiting one", async () => {
  const { folder, db } = await troubled();
  const volume = await openVolume(join(folder, "volume.hf"));
  onTestFinished(() => volume.close());
  await until(async () => (await volume.overview()).holdings !== undefined);

  const [overview, { queues }] = [await volume.overview(), await db.status()];

  const age = expect.toSatisfy((ms: number) => ms > 0);
  expect(queues).toEqual([
    { name: "mail", ...NO_JOBS, waiting: 1, delayed: 1, failed: 2, isPaused: false, oldestWaitingMs: age },
  ]);
  expect(statusPage(overview)).toMatch(/mail[^]*2 failed jobs[^]*1 waiting, the oldest for \d/);
  const metrics = prometheusText(undefined, overview);
  expect(metrics).toContain('holdfast_queue_jobs{queue="mail",state="failed"} 2');
  expect(metrics).toMatch(/holdfast_queue_oldest_waiting_seconds\{queue="mail"\} \d*\.?\d*[1-9]/);
});

test("a queue whose records were overwritten is a problem in the status, and hides no other", async () => {
  const { db } = await troubled();
  await (await db.dataset("queues/broken", { encoding: "text" })).put("q/state/head", "{");

  expect(await db.status()).toMatchObject({
    problems: [expect.stringContaining("The queue broken cannot be read")],
    queues: [{ name: "mail" }],
  });
});
