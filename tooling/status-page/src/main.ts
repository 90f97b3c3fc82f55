/* `npm run screenshots -- FOLDER`: pictures of the status page of a cluster at work, each checked for accessibility. */
import { mkdir, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Page } from "playwright-core";
import { browseShop } from "./browse-shop.ts";
import { findingsOf, launchBrowser } from "./browser.ts";
import { Shop } from "./shop.ts";

/** Before the server is killed, and after it. */
const WORK_MS = 13_000;

const [folder = join(tmpdir(), "holdfast-screenshots")] = process.argv.slice(2);
await mkdir(folder, { recursive: true });
const browser = await launchBrowser();
const shop = new Shop();
// Playwright ends the process at SIGINT.
process.once("exit", () => shop.close());

await shop.prepare();
const page = await browser.newPage();
const first = await shop.member("node-a");
shop.work(["web-1", "web-2", "billing"]);
await shop.backUp();
const second = await shop.member("node-b");
await page.goto(second.url);
console.log(`the cluster works at ${second.url}`);
await sleep(WORK_MS);
first.child.signal("SIGKILL");
await sleep(WORK_MS);

// A hidden page is not updated, so all views show one moment.
await page.evaluate(
  () => void Object.defineProperty(document, "hidden", { value: true, configurable: true }),
);
await sleep(1000);
shop.kill();
for (const colorScheme of ["light", "dark"] as const) {
  await page.emulateMedia({ colorScheme });
  for (const width of [1280, 380]) await save(page, colorScheme, width);
}
await page.evaluate(() => Reflect.deleteProperty(document, "hidden"));
await page.getByText("This member does not answer.").waitFor();
await save(page, "gone", 1280);

await browseShop(async (url) => {
  await page.emulateMedia({ colorScheme: "light" });
  await page.goto(`${url}?dataset=orders&index=byCustomer&field0=7&field1=2026-03`);
  for (const width of [1280, 380]) await save(page, "browse", width);
  for (const [name, search] of Object.entries({ fields: "dataset=customers", jobs: "queue=mail" })) {
    await page.goto(`${url}?${search}`);
    for (const width of [1280, 380]) await save(page, `browse-${name}`, width);
  }
});
await browser.close();

async function save(page: Page, name: string, width: number): Promise<void> {
  await page.setViewportSize({ width, height: 600 });
  const path = join(folder, `${name}-${width}`);
  await page.screenshot({ path: `${path}.png`, fullPage: true });
  const height = await page.evaluate(() => document.documentElement.scrollHeight);
  const session = await page.context().newCDPSession(page);
  const { data } = await session.send("Page.captureScreenshot", {
    format: "webp",
    quality: 50,
    captureBeyondViewport: true,
    clip: { x: 0, y: 0, width, height, scale: 1 },
  });
  await writeFile(`${path}.webp`, data, "base64");
  const findings = await findingsOf(page);
  console.log([`${path}.png: ${findings.length} findings`, ...findings].join("\n  "));
  if (findings.length > 0) process.exitCode = 1;
}
