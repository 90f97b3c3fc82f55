/* Chromium, kept to loopback, and what it finds wrong with a page. */
import axe from "axe-core";
import { type Browser, chromium, type Page } from "playwright-core";

/** The browser's program. */
export const CHROMIUM: string = process.env["CHROMIUM"] ?? "/usr/bin/chromium";

/** Starts a browser without a window. */
export function launchBrowser(): Promise<Browser> {
  return chromium.launch({
    executablePath: CHROMIUM,
    args: [
      "--disable-background-networking",
      "--disable-component-update",
      "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
      "--no-proxy-server",
      "--disable-gpu",
      "--disable-lcd-text",
    ],
  });
}

/** What axe-core objects to or cannot decide, by its default rules or by `only`, and whether the page is wider than its window. */
export async function findingsOf(page: Page, only?: string[]): Promise<readonly string[]> {
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
  const options: axe.RunOptions = {
    resultTypes: ["violations", "incomplete"],
    ...(only === undefined ? { rules: { "target-size": { enabled: true } } } : { runOnly: only }),
  };
  const results = await page.evaluate<axe.Result[]>(
    `axe.run(${JSON.stringify(options)}).then(({ violations, incomplete }) => [...violations, ...incomplete])`,
  );
  // It cannot decide the contrast of a cell that a table has scrolled out of view.
  const isScrolledOut = ({ any: [check], target }: axe.NodeResult): Promise<boolean> | false =>
    ["elmPartiallyObscured", "shortTextContent"].includes(check?.data?.messageKey) &&
    page.evaluate(
      (selector) => document.querySelector(selector)?.closest("#records") instanceof Element,
      String(target),
    );
  const findings: string[] = [];
  for (const { id, nodes } of results)
    for (const node of nodes)
      if (!(await isScrolledOut(node))) findings.push(`${id}: ${node.html}: ${node.failureSummary}`);
  const excess = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
  return [...findings, ...(excess > 0 ? [`the page is ${excess} pixels wider than its window`] : [])];
}
