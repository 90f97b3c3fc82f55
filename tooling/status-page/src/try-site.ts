/* Tries the site that `npm run docs` has built: all its links, and its search in Chromium. An argument names a folder for screenshots. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { serveSite, SITE } from "@holdfast/site";
import type { Page } from "playwright-core";
import { launchBrowser } from "./browser.ts";

/** What a reader types, and a page that must be among the first results. */
const SEARCHES = [
  ["unique index", "docs/guide/collections.html"],
  ["restore time", "docs/guide/backup.html"],
  ["cron", "docs/guide/queues.html"],
  ["fake timers", "docs/guide/testing.html"],
  ["KeyRangeOptions", "docs/reference/api.html"],
  ["ERR_HOLDFAST_NO_SPACE", "docs/reference/errors.html"],
] as const;
const FIRST_RESULTS_COUNT = 5;

const screenshots = process.argv[2];
assert.deepEqual(deadAddresses(), []);
const site = await serveSite("/");
const browser = await launchBrowser();
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  const troubles: string[] = [];
  page.on("pageerror", (error) => troubles.push(error.message));
  page.on("request", (request) => {
    if (!request.url().startsWith(site.url)) troubles.push(`the site asks for ${request.url()}`);
  });
  for (const [words, wanted] of SEARCHES) await search(page, words, wanted);
  assert.deepEqual(troubles, []);
} finally {
  await browser.close();
  site.close();
}

async function search(page: Page, words: string, wanted: string): Promise<void> {
  await page.goto(site.url);
  // The box would show the results of the last search at first.
  await page.evaluate(() => sessionStorage.clear());
  // The button does nothing until Vue has taken over the page.
  await page.waitForFunction('document.querySelector("#app").__vue_app__ !== undefined');
  await page.getByRole("button", { name: "Search" }).click();
  await page.getByRole("searchbox").fill(words);
  const results = page.locator("#localsearch-list a");
  await results.first().waitFor();
  const all = await results.evaluateAll((links) => links.map((link) => link.getAttribute("href") ?? ""));
  const first = all.slice(0, FIRST_RESULTS_COUNT);
  const place = first.findIndex((address) => address.startsWith(`/${wanted}`));
  assert.notEqual(place, -1, `"${words}" finds ${first.join(", ")}`);
  if (screenshots !== undefined) await page.screenshot({ path: join(screenshots, `${words}.png`) });
  await results.nth(place).click();
  await page.waitForURL(({ pathname }) => pathname === `/${wanted}`);
  await page.locator(`main [id="${new URL(page.url()).hash.slice(1)}"]`).waitFor();
  console.log(`"${words}": result ${place + 1} leads to ${first[place]}`);
}

/** VitePress checks neither anchors nor the sidebar. */
function deadAddresses(): readonly string[] {
  const files = readdirSync(SITE, { recursive: true, encoding: "utf8" });
  const pages = new Map(
    files
      .filter((file) => file.endsWith(".html"))
      .map((file) => [`/${file}`, readFileSync(join(SITE, file), "utf8")]),
  );
  console.log(`checking the links of ${pages.size} pages`);
  return [...pages].flatMap(([page, html]) =>
    [...html.matchAll(/<(?:a|img)\b[^>]* (?:href|src)="(?!\w+:)([^"]+)"/g)].flatMap(([, address = ""]) => {
      const { pathname, hash } = new URL(address, `file://${page}`);
      const path = pathname.replace(/\/$/, "/index.html");
      const isAlive =
        hash === ""
          ? existsSync(join(SITE, path))
          : pages.get(path)?.includes(`id="${decodeURI(hash.slice(1))}"`);
      return isAlive === true ? [] : [`${page} links to ${address}`];
    }),
  );
}
