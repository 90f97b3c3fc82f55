import { deepStrictEqual, doesNotMatch, match } from "node:assert/strict";
import { mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { NewMachine } from "../new-machine.ts";
import type { App } from "./apps.ts";
import { SHOP } from "./shop.ts";
import { WebWorker } from "./web-worker.ts";

const VISITS_EACH = 20;

/** Ends a wait for something that never comes. */
const PATIENCE_MS = 120_000;

const NO_TELEMETRY = ["ASTRO", "NEXT", "NUXT"].map((name) => `${name}_TELEMETRY_DISABLED=1`).join(" ");

/** Builds an app for production, and runs two workers of it on one folder. Resolves with what it has seen. */
export async function tryApp(machine: NewMachine, app: App): Promise<string> {
  await build(machine, app);
  const workers: WebWorker[] = [];
  try {
    // A port is free until its worker listens.
    while (workers.length < 2) {
      const worker = await WebWorker.start(machine, app.start);
      workers.push(worker);
      await until("a worker listens", () => worker.isListening());
    }
    return await use(workers, app.pages ?? []);
  } catch (error) {
    console.error(printedBy(workers));
    throw error;
  } finally {
    await Promise.all(workers.map((worker) => worker.kill()));
  }
}

async function build(machine: NewMachine, app: App): Promise<void> {
  for (const [file, text] of Object.entries({
    ...app.files,
    [join(app.shopFolder ?? "", "shop.js")]: SHOP,
  })) {
    mkdirSync(dirname(join(machine.project, file)), { recursive: true });
    machine.write(file, text);
  }
  const said = await machine.run("sh", "-c", `${NO_TELEMETRY} node_modules/.bin/${app.build} 2>&1`);
  if (/warn/i.test(said)) console.error(said);
  if (app.isSelfContained === true) rmSync(join(machine.project, "node_modules"), { recursive: true });
}

async function use(workers: readonly WebWorker[], pages: readonly string[]): Promise<string> {
  const askAll = (path: string): Promise<string[]> => Promise.all(workers.map((worker) => worker.get(path)));
  const visitAll = (): Promise<unknown> =>
    Promise.all(Array.from({ length: VISITS_EACH / 2 }, () => askAll("/shop?do=visit")));
  const totals = async (): Promise<{ readonly sent: number }[]> =>
    (await askAll("/shop?do=totals")).map((text) => JSON.parse(text));

  for (const page of pages) await askAll(page);
  await visitAll();
  await until("the server's thread starts or fails", () => /^server\./m.test(printedBy(workers)));
  await visitAll();
  const visits = VISITS_EACH * workers.length;
  await until("all jobs have run", async () => (await totals()).every(({ sent }) => sent >= visits));
  deepStrictEqual(
    await totals(),
    workers.map(() => ({ visits, sent: visits, processes: workers.length })),
  );
  deepStrictEqual(await workers[0]?.get("/shop?do=merge"), '{"missing":0}');
  match(printedBy(workers), /^server\.thread-started/m);
  doesNotMatch(printedBy(workers), /no-thread|thread-(?:failed|died|ended)|Warning/);
  return `${workers.length} processes, ${visits} visits and jobs; the server and merges run in threads`;
}

function printedBy(workers: readonly WebWorker[]): string {
  return workers.map(({ printed }) => printed).join("\n");
}

async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const endMs = performance.now() + PATIENCE_MS;
  while (!(await holds())) {
    if (performance.now() > endMs) throw new Error(`waited in vain until ${what}`);
    await sleep(100);
  }
}
