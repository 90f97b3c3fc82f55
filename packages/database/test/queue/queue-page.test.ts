/* The status page of one queue, as a client gets it. tooling/status-page has it in a browser. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createStatusHandler, type StatusHandlerOptions } from "@holdfast/http";
import { expect, onTestFinished, test } from "vitest";
import type { Database } from "../../src/index.ts";
import { drained, queueIn, until } from "./stage.ts";

type Get = (query: string) => Promise<{ readonly status: number; readonly text: string }>;

async function serve(db: Database, options?: StatusHandlerOptions): Promise<Get> {
  const server = createServer(createStatusHandler(db, { ...options, authorize: () => true }));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return async (query) => {
    const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/${query}`);
    return { status: response.status, text: await response.text() };
  };
}

test("data, results and stacks are on the page only if the program allows it", async () => {
  const { db, mail } = await queueIn(":memory:", { attempts: 1, keepCompleted: { count: 9 } });
  for (const id of ["good", "bad"]) await mail.add(`secret-${id}`, { id });
  await mail.schedule("yearly", { cron: "@yearly", data: "secret-schedule" });
  const worker = mail.work(async (job) => {
    await job.updateProgress("halfway");
    if (job.id === "good") return "secret-result";
    throw Object.assign(new Error("no mailbox", { cause: new Error("refused") }), {
      stack: "secret-stack",
      name: "MailError",
      code: "E_MAIL",
    });
  });
  worker.on("failed", () => {});
  await drained(mail);

  const hidden = await (await serve(db))("?queue=mail&showJobData=true");
  const shown = await (await serve(db, { showJobData: true }))("?queue=mail");

  expect(hidden.text).toMatch(
    />bad<[^]*no mailbox[^]*MailError[^]*E_MAIL[^]*refused[^]*halfway[^]*>good<[^]*@yearly/,
  );
  expect(hidden.text).not.toContain("secret");
  expect(shown.text.match(/(?<=secret-)\w+/g)).toEqual(["bad", "stack", "good", "result", "schedule"]);
  // @ts-expect-error -- as from a variable of the environment
  expect(() => createStatusHandler(db, { showJobData: "false" })).toThrow(TypeError);
});

test("a value is shown as JSON with its types", async () => {
  const { db, mail } = await queueIn();
  await mail.add({ "<b>": 255n, dates: Array.from({ length: 30 }, () => new Date(0)) });
  await mail.schedule("yearly", { cron: "@yearly", data: new Set([7]) });

  const { text } = await (await serve(db, { showJobData: true }))("?queue=mail");

  expect(text).toMatch(
    /255.*<\/code> <small>types: bigint at \/&#60;b&#62;, Date at \/dates\/0, .* and 11 more</,
  );
  expect(text).toContain("<code>[7]</code> <small>types: Set</small>");
});

test("the page stays small with many jobs, long data and many schedules, and its links lead to every job", async () => {
  const { db, mail } = await queueIn();
  const ids = Array.from({ length: 120 }, (_, index) => `job-${index}`);
  await Promise.all(ids.map((id, index) => mail.add("x".repeat(index === 0 ? 200_000 : 1), { id })));
  await Promise.all(ids.slice(0, 51).map((_, index) => mail.schedule(`s${index}`, { cron: "@yearly" })));
  const get = await serve(db, { showJobData: true });

  const pages: string[] = [];
  for (let link: string | undefined = "?queue=mail"; link !== undefined;) {
    const { text } = await get(link.replaceAll("&#38;", "&"));
    pages.push(text);
    link = /href="([^"]+)">More waiting jobs/.exec(text)?.[1];
  }

  expect(pages.map((page) => page.match(/(?<=>)job-\d+/g))).toEqual([
    ids.slice(0, 5),
    ids.slice(0, 50),
    ids.slice(50, 100),
    ids.slice(100),
  ]);
  expect(pages[0]).toMatch(/Show the long value[^]*These are the first 50\./);
  expect(pages.filter((page) => page.length > 50_000)).toEqual([]);
});

test("failed jobs are listed newest first, and then those that have failed under an earlier release", async () => {
  const { db, mail } = await queueIn(":memory:", { attempts: 1 });
  mail.work(() => Promise.reject(new Error("no mailbox"))).on("failed", () => {});
  const groups = [30, 25, 40].map((length, group) =>
    Array.from({ length }, (_, index) => `job/${group}-${10 + index}`),
  );
  for (const ids of groups) {
    await Promise.all(ids.map((id) => mail.add(0, { id })));
    await drained(mail);
    const endedAtMs = Date.now();
    await until(() => Date.now() > endedAtMs);
  }
  const records = await db.dataset("queues/mail", { encoding: "text" });
  for (const key of await Array.fromAsync(records.keys({ prefix: "q/failed-at/" })))
    if (key.includes("/job/1-")) await records.delete(key);
  // Release 0.7 leaves the place of a job behind when it retries or removes the job.
  for (const id of ["gone", "job/1-10"]) await records.put(`q/failed-at/000000000000001/${id}`, "null");
  const get = await serve(db);

  const listed: string[] = [];
  for (let link: string | undefined = "?queue=mail&state=failed"; link !== undefined;) {
    const { text } = await get(link.replaceAll("&#38;", "&"));
    for (const [id] of text.matchAll(/(?<=>)job\/[\d-]+/g)) listed.push(id);
    link = /href="([^"]+)">More failed jobs/.exec(text)?.[1];
  }

  expect(listed.toSorted()).toEqual(groups.flat());
  expect(listed.map((id) => id[4]).join("")).toMatch(/^2+0+1+$/);
});

test("an interval is shown in the largest unit that gives it exactly", async () => {
  const { db, mail } = await queueIn();
  for (const [index, everyMs] of [604_800_000, 86_400_000, 5_400_000, 1500].entries())
    await mail.schedule(`s${index}`, { everyMs });

  const { text } = await (await serve(db))("?queue=mail");

  expect(text.match(/(?<=>)every [^<]+/g)).toEqual([
    "every 7 days",
    "every day",
    "every 90 minutes",
    "every 1500 ms",
  ]);
});

test("a list tells a long result from none, and the page of a job has its long values", async () => {
  const { db, mail } = await queueIn(":memory:", { keepCompleted: { count: 9 } });
  for (const id of ["long & large", "none"]) await mail.add(0, { id });
  mail.work(({ id }) => (id === "none" ? undefined : `${"r".repeat(20_000)}end`));
  await drained(mail);
  const get = await serve(db, { showJobData: true });

  const { text } = await get("?queue=mail");
  const [, link = ""] = /href="([^"]+)">Show the long value/.exec(text) ?? [];

  expect(text).toMatch(/Show the long value[^]*>none<[^]*<small>none</);
  expect((await get(link.replaceAll("&#38;", "&"))).text).toContain("rrrend");
  expect((await (await serve(db))(link.replaceAll("&#38;", "&"))).text).not.toContain("rrrend");
  for (const id of ["other", "", "x".repeat(5000)])
    expect((await get(`?queue=mail&job=${id}`)).text).toContain("no such job");
});

test("a wrong queue, state or cursor is refused with its cause, and creates nothing", async () => {
  const { db } = await queueIn();
  const [get, before] = [await serve(db), await db.datasets()];

  for (const [query, status, cause] of [
    ["post", 404, "no such queue"],
    ["", 404, "no such queue"],
    ["mail@daily", 404, "no such queue"],
    ["m".repeat(2000), 404, "no such queue"],
    ["mail&state=done", 400, "state must be one of"],
    ["mail&cursor=x", 400, "state must be one of"],
    ["mail&state=failed&cursor=x", 400, "cursor must"],
    [`mail&state=failed&cursor=failed:0:q%252Ffailed%252F${"x".repeat(9000)}`, 400, "cursor must"],
  ] as const)
    expect(await get(`?queue=${query}`)).toEqual({ status, text: expect.stringContaining(cause) });
  expect(await db.datasets()).toEqual(before);
});
