import { mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { NewMachine } from "../new-machine.ts";

/** Writes until a merge has asked for its thread, and some more. Resolves with where merges run. */
const WORK = `
import { randomBytes } from "node:crypto";
import { open } from "holdfast";

export async function work(folder) {
  const events = new Set();
  const note = ({ event }) => events.add(event);
  const db = await open(folder, { encoding: "bytes", volume: { log: { debug: note, info: note, warn: note, error: note } } });
  const value = randomBytes(1000);
  const write = () => Promise.all(Array.from({ length: 2000 }, () => db.put(randomBytes(8).toString("hex"), value)));
  let count = 0;
  for (let left = 10; left > 0; count += 2000) {
    await write();
    if (events.has("compaction.thread-started") || events.has("compaction.no-thread")) left -= 1;
    if (count > 500_000) throw new Error("no merge has asked for a thread");
  }
  if ((await db.count()) !== count) throw new Error("items are missing");
  await db.close();
  return events.has("compaction.no-thread") ? "merges run in the event loop" : "merges run in a thread";
}`;

const ROUTE = `
import { work } from "../work.js";
export const dynamic = "force-dynamic";
export const GET = async () => new Response(await work("data"));`;

/** Starts the server of Next.js on a free port, asks it once, and ends. */
const ASK = `
const { once } = require("node:events");
(async () => {
  const probe = require("node:net").createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address();
  await once(probe.close(), "close");
  const env = { ...process.env, HOSTNAME: "127.0.0.1", PORT: port, NEXT_TELEMETRY_DISABLED: "1" };
  const server = require("node:child_process").spawn(process.execPath, ["standalone/server.js"], { env, stdio: ["ignore", "pipe", "inherit"] });
  process.on("exit", () => server.kill("SIGKILL"));
  server.on("exit", () => process.exit(1));
  await new Promise((resolve) => server.stdout.on("data", (text) => /Ready/.test(text) && resolve()));
  const response = await fetch("http://127.0.0.1:" + port);
  process.stdout.write(await response.text(), () => process.exit(response.ok ? 0 : 1));
})();`;

/** Bundles a program into one file of each format, and runs both without `node_modules`. */
export async function tryEsbuild(machine: NewMachine): Promise<string> {
  machine.write("work.js", WORK);
  machine.write("main.js", 'import { work } from "./work.js"; work(process.argv[2]).then(console.log);');
  const files = { esm: "bundle.mjs", cjs: "bundle.cjs" };
  for (const [format, file] of Object.entries(files)) {
    const how = ["--bundle", "--minify", "--platform=node", `--format=${format}`, `--outfile=${file}`];
    await machine.run("node_modules/.bin/esbuild", "main.js", ...how);
  }
  rmSync(join(machine.project, "node_modules"), { recursive: true });
  const seen: string[] = [];
  for (const [format, file] of Object.entries(files))
    seen.push(`as ${format}, ${(await machine.run(process.execPath, file, format)).trim()}`);
  return seen.join("; ");
}

/** Builds an app whose route opens a database, and asks its standalone server, without the project's `node_modules`. */
export async function tryNext(machine: NewMachine): Promise<string> {
  mkdirSync(join(machine.project, "app"));
  machine.write("work.js", WORK);
  machine.write("app/route.js", ROUTE);
  machine.write("next.config.mjs", 'export default { output: "standalone" };');
  machine.write("ask.cjs", ASK);
  const said = await machine.run("sh", "-c", "NEXT_TELEMETRY_DISABLED=1 node_modules/.bin/next build 2>&1");
  if (/warning/i.test(said)) console.error(said);
  renameSync(join(machine.project, ".next/standalone"), join(machine.project, "standalone"));
  rmSync(join(machine.project, "node_modules"), { recursive: true });
  return await machine.run(process.execPath, "ask.cjs");
}
