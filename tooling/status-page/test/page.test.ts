import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
// Without patient times: each volume is in memory and has one member, which no other can replace.
import { createStatusHandler, type Lock, makeVolume, open, openVolume, type Volume } from "holdfast";
import type { Page } from "playwright-core";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { CHROMIUM, findingsOf, launchBrowser } from "../src/browser.ts";

const MARKUP = `"><img src=x onerror=alert(1)></title>&amp;`;
const PATIENT = { interval: 250 };

describe.skipIf(!existsSync(CHROMIUM))("the status page (needs Chromium)", () => {
  let volume: Volume;
  let page: Page;
  let outage: "joining" | "gone" | undefined;
  const locks: Lock[] = [];
  const requested = new Set<string>();
  const complaints: string[] = [];
  const textOf = (selector: string) => (): Promise<string | undefined> =>
    page.evaluate((wanted) => document.querySelector(wanted)?.textContent, selector);

  beforeAll(async () => {
    const url = "memory:status-page?size=32M";
    await makeVolume(url, { label: MARKUP });
    volume = await openVolume(url, { name: MARKUP + "w".repeat(80), lockLeaseMs: 600_000 });
    for (const name of [MARKUP, "a".repeat(300), "b", "c"]) locks.push(await volume.lock(name));
    const handler = createStatusHandler(() => (outage === undefined ? volume : undefined), {
      basePath: "/status",
      authorize: () => true,
    });
    const server = createServer((request, response) =>
      outage === "gone" ? response.destroy() : handler(request, response),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    const browser = await launchBrowser();
    page = await browser.newPage({ viewport: { width: 380, height: 700 } });
    page.on("request", (request) => requested.add(request.url()));
    page.on("console", (message) => complaints.push(message.text()));
    page.on("pageerror", (error) => complaints.push(error.message));
    await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/status`);
    return async () => {
      await browser.close();
      server.close();
      await volume.close();
    };
  });

  test("shows a new waiter by itself, keeps names as text, and loads nothing else", async () => {
    const waiting = volume.lock(MARKUP);

    await expect.poll(textOf("#locks li"), PATIENT).toMatch(/holds.*waits/s);
    expect(await textOf("#locks h3")()).toBe(MARKUP);
    expect(await page.title()).toBe(`${MARKUP} · Holdfast`);
    expect(await textOf("img")()).toBeUndefined();
    expect({ requested: [...requested], complaints }).toEqual({ requested: [page.url()], complaints: [] });
    await locks.shift()?.release();
    locks.push(await waiting);
  });

  test("is paused by the keyboard, fits 380 pixels, and has no accessibility findings in light or dark", async () => {
    for (const key of ["Tab", "Space"]) await page.keyboard.press(key);
    const paused = await textOf("body")();

    expect(await findingsOf(page)).toEqual([]);
    await page.emulateMedia({ colorScheme: "dark" });
    expect(await findingsOf(page, ["color-contrast"])).toEqual([]);
    await page.waitForTimeout(1100);
    expect(paused).toContain("Paused");
    expect(await textOf("body")()).toBe(paused);
    await page.keyboard.press("Enter");
    await expect.poll(textOf("[role=status]"), PATIENT).toContain("is served");
  });

  test("an update keeps the focus and an opened list; when the list goes, its card gets the focus, and then another", async () => {
    for (const key of ["Tab", "Tab", "Tab", "Enter", "Tab", "Enter"]) await page.keyboard.press(key);
    expect(await textOf("[open] > :focus")()).toBe("More locks (1)");

    locks.push(await volume.lock("d"));
    await expect.poll(textOf("[open] > :focus"), PATIENT).toBe("More locks (2)");

    for (const lock of locks.slice(1)) await lock.release();
    await expect.poll(textOf("section:focus h2"), PATIENT).toBe("Locks");
    await locks[0]?.release();
    await expect.poll(textOf("section:focus h2"), PATIENT).toBe("Members");
  });

  test("says that its figures are old while the member is away, and recovers", async () => {
    const state = textOf("[role=status]");

    outage = "gone";
    await expect.poll(state, PATIENT).toMatch(/^This member does not answer\. The figures below are of \d/);
    outage = "joining";
    await expect.poll(state, PATIENT).toMatch(/not a member at the moment.* The figures below are of \d/);
    outage = undefined;
    await expect.poll(state, PATIENT).toContain("is served");
  });

  test("shows a failed job while a burst is still running", { tags: "long" }, async () => {
    const db = await open(":memory:");
    onTestFinished(() => db.close());
    const mail = await db.queue<number>("mail", { attempts: 1 });
    const server = createServer(createStatusHandler(db));
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
    await Promise.all(Array.from({ length: 500 }, (_, index) => mail.add(index)));

    const worker = mail.work(({ data }) =>
      data === 100 ? Promise.reject(new Error("bounced")) : mail.add(0),
    );
    worker.on("failed", () => {});

    await expect.poll(textOf("#queues"), PATIENT).toMatch(/1 failed job[^]*49\d waiting[^]*\d{3} done/);
  });

  test(
    "leads to the jobs of a queue, follows them, keeps their values as text, and has no findings",
    { tags: "long" },
    async () => {
      const db = await open(":memory:");
      onTestFinished(() => db.close());
      const mail = await db.queue("mail", { attempts: 1, keepCompleted: { count: 9 } });
      await mail.schedule(MARKUP, { cron: "@yearly", data: MARKUP });
      for (const id of [MARKUP, "w".repeat(256)]) await mail.add(MARKUP, { id });
      const server = createServer(
        createStatusHandler(db, { basePath: "/status", showJobData: true, authorize: () => true }),
      );
      await once(server.listen(0, "127.0.0.1"), "listening");
      onTestFinished(() => void server.close());
      await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/status`);
      await page.getByRole("link", { name: "mail" }).click({ timeout: 0 });
      await page.locator("#waiting").waitFor({ timeout: 0 });

      const worker = mail.work(async (job) => {
        await job.updateProgress(MARKUP);
        if (job.id === MARKUP) throw new Error(MARKUP, { cause: new Error(`${MARKUP}!`) });
        return MARKUP;
      });
      worker.on("failed", () => {});

      await expect.poll(textOf("#completed"), PATIENT).toContain(`Result${JSON.stringify(MARKUP)}`);
      await expect.poll(textOf("#failed"), PATIENT).toContain(`Error${MARKUP}`);
      expect([await textOf("#failed h3")(), await textOf("img")()]).toEqual([MARKUP, undefined]);
      expect(await findingsOf(page)).toEqual([]);
    },
  );
});
