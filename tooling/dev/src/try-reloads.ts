/*
 * Edits a module under development servers, each on a new machine. After each edit, only its newest worker, watch and leader may run.
 *
 *     npm run soak -- reloads [NAME…]
 *
 * Ends with `N passed, N failed`; status 1 if any failed.
 */
import { deepStrictEqual } from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { NewMachine } from "./new-machine.ts";
import { runTrials } from "./run-trials.ts";
import { readManifest, tarballOf } from "./workspace.ts";

interface Server {
  readonly packages: readonly string[];
  /** Its arguments, which the port follows. */
  readonly command: string;
}

/** What the app answers. */
interface Report {
  readonly edition: number;
  /** The editions whose code has run for this request. */
  readonly editions: readonly number[];
  readonly membersCount: number;
}

const NEXT = ["next@16.5.3", "react@19.3.1", "react-dom@19.3.1"];

const SERVERS: Readonly<Record<string, Server>> = {
  vite: { packages: ["vite@8.4.6"], command: "vite --host 127.0.0.1 --strictPort --port" },
  next: { packages: NEXT, command: "next dev --hostname 127.0.0.1 --port" },
  "next-webpack": { packages: NEXT, command: "next dev --webpack --hostname 127.0.0.1 --port" },
};

const EDITIONS = 6;

/** The first compilation is slow on a busy machine. */
const PATIENCE_MS = 300_000;

const APP = `
import { setTimeout as sleep } from "node:timers/promises";
import { open } from "holdfast";

const seen = (globalThis.seen ??= { jobs: [], changes: [], leader: undefined });
seen.newest = edition;
const replaces = "app";
const db = await open("./data");
const mail = await db.queue("mail");
mail.work(() => seen.jobs.push(edition), { replaces });
const watcher = db.watch({ replaces });
void (async () => {
  for await (const _ of watcher) seen.changes.push(edition);
})();
const lead = async ({ signal }) => {
  seen.leader = edition;
  while (!signal.aborted) await sleep(10);
};
void db.leader("cron", lead, { replaces });

export async function report() {
  await watcher.ready;
  Object.assign(seen, { jobs: [], changes: [] });
  await db.increment("visits");
  await Promise.all(Array.from({ length: 20 }, () => mail.add(0)));
  // A reload may come during the request.
  const hasRun = () => seen.newest !== edition || (seen.changes.includes(edition) && seen.leader === edition);
  while (seen.jobs.length < 20 || !hasRun()) await sleep(10);
  const editions = [...new Set([...seen.jobs, ...seen.changes])];
  return JSON.stringify({ edition, editions, membersCount: (await db.status()).processes.length });
}`;

const ROUTE = `
import { report } from "../jobs.js";
export const dynamic = "force-dynamic";
export const GET = async () => new Response(await report());`;

const VITE_CONFIG = `
const configureServer = (server) => void server.middlewares.use((request, response, next) =>
  server.ssrLoadModule("/jobs.js").then(({ report }) => report()).then((text) => response.end(text), next));
export default { appType: "custom", plugins: [{ name: "app", configureServer }] };`;

await runTrials(
  new Map(Object.entries(SERVERS)),
  async (machine, server) => `members after each edit: ${(await tryServer(machine, server)).join(", ")}`,
);

/** Resolves with the number of members after each edit. */
async function tryServer(machine: NewMachine, { packages, command }: Server): Promise<readonly number[]> {
  machine.write("package.json", '{ "private": true, "type": "module" }');
  await machine.run("npm", "install", "--no-audit", tarballOf(readManifest(".")), ...packages);
  mkdirSync(join(machine.project, "app"));
  machine.write("app/route.js", ROUTE);
  machine.write("vite.config.js", VITE_CONFIG);
  const edit = (edition: number): void => machine.write("jobs.js", `const edition = ${edition};${APP}`);
  edit(0);
  const port = await freePort();
  const members: number[] = [];
  const start = `NEXT_TELEMETRY_DISABLED=1 exec node_modules/.bin/${command} ${port}`;
  await machine.during(["sh", "-c", start], async () => {
    for (let edition = 0; edition < EDITIONS; edition += 1) {
      if (edition > 0) edit(edition);
      const { editions, membersCount } = await reportOf(port, edition);
      deepStrictEqual(editions, [edition]);
      members.push(membersCount);
    }
  });
  deepStrictEqual(members.length, EDITIONS, "the server has ended");
  deepStrictEqual(members.at(-1), members[0], `members pile up: ${members.join(", ")}`);
  return members;
}

/** Asks until the server listens, and has noticed the edit. */
async function reportOf(port: number, edition: number): Promise<Report> {
  const signal = AbortSignal.timeout(PATIENCE_MS);
  for (; ; await sleep(200, undefined, { signal })) {
    const [asked] = await Promise.allSettled([fetch(`http://127.0.0.1:${port}/`, { signal })]);
    if (asked.status === "rejected" && edition === 0) continue;
    if (asked.status === "rejected") throw asked.reason;
    if (!asked.value.ok) throw new Error(await asked.value.text());
    const report = (await asked.value.json()) as Report;
    if (report.edition === edition) return report;
  }
}

async function freePort(): Promise<number> {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), "close");
  return port;
}
