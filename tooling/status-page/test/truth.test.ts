/* The pages tell a person what has happened. */
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Child, start, Transcript } from "@holdfast/processes";
// Without patient times: this package has no workplace, so the processes get `VOLUME`.
import {
  createObjectHandler,
  createStatusHandler,
  type Database,
  open,
  type OpenOptions,
  openVolume,
} from "holdfast";
import type { Page } from "playwright-core";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { CHROMIUM, findingsOf, launchBrowser } from "../src/browser.ts";
import { COMMAND } from "../src/shop.ts";

const TOKEN = "made-up-token-of-this-test";
const PATIENT = { interval: 250 };

/** A stall of a busy machine must not evict a process. A kill or a stop shows at once. */
const VOLUME = {
  timing: {
    recoveryMs: 4000,
    leaseMs: 1900,
    ownLeaseMs: 1900,
    session: { peerTimeoutMs: 4000, greetingTimeoutMs: 3000 },
    quorum: { electionTimeoutMs: 4000, deviceStallMs: 30_000 },
  },
};

async function newFolder(): Promise<string> {
  const parent = await mkdtemp(join(tmpdir(), "holdfast-truth-"));
  onTestFinished(() => rm(parent, { recursive: true, force: true, maxRetries: 3 }));
  return join(parent, "data");
}

async function opened(location: string, options?: OpenOptions): Promise<Database> {
  const db = await open(location, { ...options, volume: VOLUME });
  onTestFinished(() => db.close());
  return db;
}

/** Starts Node.js, and waits for its first line. */
async function started(
  ...words: readonly string[]
): Promise<{ readonly child: Child; readonly line: string }> {
  const child = start([process.execPath, ...words], { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(async () => void (await child.stop("SIGKILL")));
  return { child, line: await new Transcript(child.process.stdout).firstLine() };
}

async function program(folder: string, name: string, body: string): Promise<Child> {
  const source = `const { open } = await import(${JSON.stringify(import.meta.resolve("holdfast"))});
    const db = await open(process.argv[1], { volume: ${JSON.stringify({ ...VOLUME, name })} });
    setInterval(() => {}, 1000);
    ${body}`;
  return (await started("--input-type=module", "--eval", source, folder)).child;
}

async function served(handler: RequestListener): Promise<string> {
  const server = createServer(handler);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

async function addressOf(db: Database): Promise<string> {
  return `${await served(createStatusHandler(db, { token: TOKEN, showJobData: true }))}${TOKEN}/`;
}

async function browseAt(folder: string): Promise<string> {
  return JSON.parse((await started(COMMAND, "browse", folder, "--json", "--wait", "600")).line).url;
}

/** A program whose release is slow enough to watch: it cancels the release after one step, and starts it again a second later. */
function slowRelease(folder: string, options: string): Promise<Child> {
  const body = `for (;;) {
      const stop = new AbortController();
      const onProgress = ({ task }) => task === "rehearsal" || stop.abort();
      await db.collection("users", { ...${options}, onProgress, signal: stop.signal }).catch((error) => {
        if (!stop.signal.aborted) throw error;
      });
      console.log("stepped");
      await new Promise((resolve) => setTimeout(resolve, 1000));
    }`;
  return program(folder, "release", body);
}

/** A database whose collection "users" has this many records. */
async function withUsers(folder: string, count: number): Promise<Database> {
  const db = await opened(folder);
  const users = await db.collection("users");
  await users.batch(
    Array.from({ length: count }, (_, at) => ({
      key: `u${1000 + at}`,
      value: { mail: `${at}@example.org`, phones: new Map([["home", { number: `+47 ${at}` }]]) },
    })),
  );
  return db;
}

/** A database whose queue "mail" has a failed job for each entry. */
async function withFailedJobs(jobs: Readonly<Record<string, string>>): Promise<Database> {
  const db = await opened(":memory:");
  const mail = await db.queue("mail", { attempts: 1 });
  for (const [id, data] of Object.entries(jobs)) await mail.add(data, { id });
  mail.work(({ id }) => Promise.reject(new Error(`${id} has bounced`))).on("failed", () => {});
  await expect.poll(async () => (await mail.counts()).failed).toBe(Object.keys(jobs).length);
  return db;
}

describe.skipIf(!existsSync(CHROMIUM))("the pages tell the truth (needs Chromium)", { tags: "long" }, () => {
  let page: Page;
  const textsOf = (selector: string) => (): Promise<string[]> => page.locator(selector).allInnerTexts();
  const textOf = (selector: string) => async (): Promise<string> => (await textsOf(selector)()).join("\n");

  beforeAll(async () => {
    const browser = await launchBrowser();
    page = await browser.newPage();
    page.setDefaultTimeout(0);
    return () => browser.close();
  });

  test("a job whose only worker was killed has no worker, until another one takes it", async () => {
    const folder = await newFolder();
    const db = await opened(folder);
    const mail = await db.queue("mail", { backoffMs: 0 });
    await mail.add({}, { id: "welcome" });
    const body = `(await db.queue("mail")).work(() => new Promise(() => console.log("working")));`;
    const worker = await program(folder, "worker", body);
    const url = await addressOf(db);
    await page.goto(`${url}?queue=mail`);
    await expect.poll(textOf("#state.good"), PATIENT).toBe("The queue has no failed jobs.");

    await worker.stop("SIGKILL");

    await expect.poll(textOf("#state.warning"), PATIENT).toContain("1 active job has no worker.");
    await expect
      .poll(textOf("#active li"), PATIENT)
      .toMatch(/welcome[^]*no worker: the process \S+ has ended/);
    await page.getByRole("link", { name: "Status of the database" }).click();
    await expect.poll(textOf("#state.warning"), PATIENT).toContain("no worker in the queue mail");
    mail.work(() => {}).on("failed", () => {});
    await expect.poll(textOf("#state.good"), PATIENT).toContain("is served");
  });

  test("a database that fills up warns before writes fail, and shows its size beside its limit", async () => {
    const db = await opened(await newFolder(), { maxSizeBytes: 64 << 20 });
    let count = 0;
    const write = (): Promise<unknown> => db.put(`${(count += 1)}`, randomBytes(200_000));
    await page.goto(await addressOf(db));
    await expect
      .poll(textOf(".summary"), PATIENT)
      .toMatch(/Healthy[^]*limit 64 MiB, [\d.]+ MiB left for new data/);

    while (!(await db.status()).problems.join().includes("left for new data")) await write();
    expect(count).toBeGreaterThan(100);
    await write();
    await expect(async () => {
      for (;;) await write();
    }).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });

    await expect.poll(textOf("#state.warning"), PATIENT).toMatch(/is full|left for new data/);
    await expect
      .poll(textOf("#space"), PATIENT)
      .toMatch(/Free for new data\s+(?:[\d.]+ (?:B|KiB)|[0-6](?:\.\d)? MiB)/);
  });

  test("a stopped writer is named beside the count of processes", async () => {
    const folder = await newFolder();
    await page.goto(await addressOf(await opened(folder)));
    const writer = await program(folder, "billing", `await db.put("a", 1); console.log("written");`);

    writer.signal("SIGSTOP");

    await expect
      .poll(textOf("body"), PATIENT)
      .toMatch(/billing is paused or slow[^]*1 of 2|member was evicted: billing/);
    expect((await textOf("body")()).replace(/\s+/g, " ")).not.toMatch(/all members are connected.* 1 of 2/);
  });

  test("a killed writer has one entry that names it, also if it served in a thread", async () => {
    const folder = await newFolder();
    const body = `setInterval(() => db.increment("n"), 50); console.log("writing");`;
    const writer = await program(folder, "billing", body);
    const db = await opened(folder);
    await page.goto(await addressOf(db));
    const deputyOf = async (): Promise<unknown> => {
      await db.increment("n");
      return JSON.parse((await started(COMMAND, "status", folder, "--json")).line).members.find(
        ({ name }: { name: string }) => name === "billing",
      )?.deputy;
    };
    await expect.poll(deputyOf, PATIENT).toBeDefined();

    await writer.stop("SIGKILL");

    await expect
      .poll(async () => (await db.increment("n"), await textOf(".summary")()), PATIENT)
      .toContain("1 of 1");
    await expect
      .poll(
        async () => (await textsOf("#errors li")()).filter((text) => text.includes("evicted: billing")),
        PATIENT,
      )
      .toEqual([expect.not.stringContaining("times")]);
  });

  test("a search of dates in text finds the month, and the last day of a range", async () => {
    const folder = await newFolder();
    const orders = await (
      await opened(folder)
    ).collection("orders", { indexes: { byDay: { fields: ["placed"] } } });
    for (const day of ["02-28", "03-01", "03-31", "04-01"])
      await orders.put(day, { placed: `2026-${day}T09:30:00.000Z` });
    const { url } = JSON.parse((await started(COMMAND, "browse", folder, "--json", "--wait", "600")).line);
    await page.goto(`${url}?dataset=orders&index=byDay`);

    for (const search of ["2026-03", "2026-03-01..2026-03-31"]) {
      await page.getByLabel("placed").fill(search);
      await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: "Search" }).click()]);
      expect(await textsOf("tbody a")()).toEqual(["03-01", "03-31"]);
    }
  });

  test("a failed job shows its data, and a link leads to data of any usual length", async () => {
    const [medium, long] = [`${"m".repeat(2300)}end`, `${"l".repeat(200_000)}end`];
    await page.goto(`${await addressOf(await withFailedJobs({ long, medium }))}?queue=mail`);

    expect(await textOf("#failed")()).toContain(medium);
    expect(await findingsOf(page)).toEqual([]);
    await page.getByRole("link", { name: "Show the long value" }).click();
    await expect.poll(async () => (await textOf("#failed")()).includes(long), PATIENT).toBe(true);
  });

  test("the newest failed job comes first, and an interval is shown in days", async () => {
    const db = await withFailedJobs({ a: "" });
    const mail = await db.queue("mail", { attempts: 1 });
    await mail.schedule("weekly", { everyMs: 7 * 86_400_000 });
    await page.goto(`${await addressOf(db)}?queue=mail`);

    await mail.add("", { id: "z" });

    await expect.poll(textsOf("#failed h3"), PATIENT).toEqual(["z", "a"]);
    expect(await textOf("#schedules")()).toContain("every 7 days");
  });

  test("a job is found by its id, which stays typed while the page is updated", async () => {
    const folder = await newFolder();
    const db = await opened(folder);
    const mail = await db.queue("mail");
    await Promise.all(["a", "b", "c", "d", "e", "order 7&8/ü"].map((id) => mail.add(0, { id })));
    const [field, find] = [page.getByLabel("Id of a job"), page.getByRole("button", { name: "Find" })];
    await page.goto(`${await addressOf(db)}?queue=mail`);
    await field.fill("order 7&8/ü");
    await mail.add(0, { id: "later", delayMs: 3_600_000 });
    await expect.poll(textsOf("#delayed h3"), PATIENT).toEqual(["later"]);

    await field.press("Enter");

    await expect.poll(textsOf("main h3"), PATIENT).toEqual(["order 7&8/ü"]);
    expect(await findingsOf(page)).toEqual([]);
    await field.fill("none");
    await find.click();
    await expect.poll(textOf("main"), PATIENT).toContain("no such job");
    await page.goto(`${await browseAt(folder)}?queue=mail`);
    await field.fill("later");
    await find.click();
    await expect.poll(textsOf("#jobs h3"), PATIENT).toEqual(["later"]);
  });

  test("an opened trace stays with its job when the job above it is removed, or a new one comes", async () => {
    const db = await withFailedJobs({ d: "" });
    const mail = await db.queue("mail", { attempts: 1 });
    await page.goto(`${await addressOf(db)}?queue=mail`);
    for (const id of ["c", "b"]) {
      await mail.add("", { id });
      await expect.poll(textsOf("#failed h3"), PATIENT).toContain(id);
    }
    await page.getByText("Show the trace").nth(1).click();

    for (const [change, ids] of [
      [() => mail.remove("b"), ["c", "d"]],
      [() => mail.add("", { id: "a" }), ["a", "c", "d"]],
    ] as const) {
      await change();
      await expect.poll(textsOf("#failed h3"), PATIENT).toEqual(ids);
      expect(await textsOf("[open]")()).toEqual([expect.stringContaining("c has bounced")]);
      expect(await textsOf("li:has(:focus) h3")()).toEqual(["c"]);
    }
  });

  const click = (name: string, role: "link" | "button" = "link"): Promise<unknown> =>
    Promise.all([page.waitForEvent("load"), page.getByRole(role, { name, exact: true }).click()]);
  const loaded = (url: string) => async (): Promise<string> =>
    `${(await page.goto(url))?.status()} ${await textOf("body")()}`;

  test("a running migration has its name and its progress on both pages, and in the command", async () => {
    const folder = await newFolder();
    const db = await withUsers(folder, 5000);
    await slowRelease(
      folder,
      `{ migrations: [{ name: "rename", change: ({ mail }) => ({ email: mail }) }] }`,
    );
    const running = /The migration rename of the collection users is running.* [\d,]+ of about 5,000 records/;

    for (const url of [await browseAt(folder), await addressOf(db)]) {
      await expect.poll(loaded(url), PATIENT).toMatch(running);
      expect(await findingsOf(page)).toEqual([]);
    }
    const status = async (): Promise<string> =>
      (await promisify(execFile)(process.execPath, [COMMAND, "status", folder])).stdout;
    await expect.poll(status, PATIENT).toMatch(running);
  });

  test("the tab of an index shows its build, and the remedy once its process was killed", async () => {
    const folder = await newFolder();
    const db = await withUsers(folder, 5000);
    const [tab, status] = [`${await browseAt(folder)}?index=byMail`, await addressOf(db)];
    const indexes = { byMail: { fields: ["mail"] } };
    const release = await slowRelease(folder, JSON.stringify({ indexes }));
    await expect
      .poll(loaded(tab), PATIENT)
      .toMatch(/^200 .*index byMail of the collection users is running.* of about 5,000 .*byMail building/s);

    await release.stop("SIGKILL");

    const stopped = /no process runs it.*start a release that declares it/;
    await expect.poll(loaded(status), PATIENT).toContain("Not healthy");
    await expect.poll(textOf("#work"), PATIENT).toMatch(stopped);
    await expect.poll(loaded(tab), PATIENT).toMatch(/^200 .*byMail stopped/s);
    expect(await textOf("#work")()).toMatch(stopped);
    await db.collection("users", { indexes });
    expect(await loaded(tab)()).toMatch(/^200 .*0@example\.org/s);
    expect(await textsOf("#work")()).toEqual([]);
  });

  test("a search says that no record has a misspelt field, and follows the key of a map", async () => {
    const folder = await newFolder();
    await withUsers(folder, 10);
    await page.goto(await browseAt(folder));
    await page.getByLabel("Contains the text").fill("47 3");

    await page.getByLabel("In the field").fill("phnoes");
    await click("Search", "button");
    expect(await textOf(".reading")()).toMatch(/^No record has the field "phnoes"/);
    await page.getByLabel("In the field").fill("phones.home.number");
    await click("Search", "button");
    expect(await textsOf("tbody a")()).toEqual(["u1003"]);
  });

  /** Goes three pages on and three back, and resolves with the rows of those pages on each way. */
  async function walk(url: string): Promise<Record<"forth" | "back", string[][]>> {
    const listed = textsOf("tbody a, #rows a, #waiting h3");
    const follow = async (rel: string): Promise<void> => {
      const link = page.locator(`[rel=${rel}]`);
      expect([page.url(), rel, await link.count()]).toEqual([page.url(), rel, 1]);
      await Promise.all([page.waitForEvent("load"), link.click()]);
    };
    await page.goto(url);
    const [forth, back]: [string[][], string[][]] = [[], []];
    for (; forth.length < 3; await follow("next")) forth.push(await listed());
    expect(new Set([...forth.flat(), ...(await listed())]).size).toBeGreaterThan(75);
    for (; back.length < 3; back.unshift(await listed())) await follow("prev");
    expect(await page.locator("[rel=prev]").count()).toBe(0);
    return { forth, back };
  }

  test("records, matches and items lead back from their fourth page to the third, and on to the first", async () => {
    const folder = await newFolder();
    const db = await withUsers(folder, 110);
    await db.batch(Array.from({ length: 80 }, (_, at) => ({ key: `k ${at}`, value: at })));
    const browse = await browseAt(folder);

    for (const list of ["dataset=users", "dataset=users&text=example&reverse=on", "dataset=main"]) {
      const { forth, back } = await walk(`${browse}?${list}`);
      expect(back).toEqual(forth);
    }
  });

  test("objects and jobs lead back from their fourth page to the third, and on to the first", async () => {
    const folder = await newFolder();
    const db = await opened(folder);
    const [files, mail] = [await db.objects("files"), await db.queue("mail")];
    const keys = Array.from({ length: 160 }, (_, at) => `k ${at}`);
    await Promise.all(keys.flatMap((key) => [files.put(key, key), mail.add(key, { id: key })]));
    await using volume = await openVolume(join(folder, "volume.hf"), VOLUME);

    for (const url of [
      `${await served(createObjectHandler(volume, { root: "files", list: true }))}?list&limit=20`,
      `${await browseAt(folder)}?store=files`,
      `${await addressOf(db)}?queue=mail&state=waiting`,
    ]) {
      const { forth, back } = await walk(url);
      expect(back).toEqual(forth);
    }
  });

  test("spaces and invisible characters in keys and names have marks, and such a store can be searched", async () => {
    const folder = await newFolder();
    const db = await opened(folder);
    const [users, mail] = [await db.collection("users"), await db.queue("mail")];
    const files = await db.objects("fi\u200Bles\\u{41} ");
    const keys = [" ", " a", "a ", "b  c", "\u00A0", "\u3164"];
    for (const key of keys)
      await Promise.all([db.put(key, 1), users.put(key, {}), files.put(key, "x"), mail.add(1, { id: key })]);
    const marked = String.raw`\u{20}|\u{20}a|a\u{20}|b \u{20}c|\u{a0}|\u{3164}`.split("|");
    const browse = await browseAt(folder);

    for (const list of ["dataset=main", "dataset=users", "queue=mail&state=waiting"]) {
      await page.goto(`${browse}?${list}`);
      expect(await textsOf("tbody a, #rows a, #waiting h3")()).toEqual(marked);
      await click(String.raw`\u{20}`);
      expect(await textsOf("h3 mark")()).toEqual([String.raw`\u{20}`]);
    }
    await click(String.raw`fi\u{200b}les\u{41}\u{20}`);
    await page.getByLabel("Name begins with").fill(String.raw`\u{20}`);
    await click("Search", "button");
    expect(await textsOf("#rows a")()).toEqual(marked.slice(0, 2));
    expect(await findingsOf(page)).toEqual([]);
  });
});
