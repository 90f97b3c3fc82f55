import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { openHere } from "./stage.ts";

/** Runs `before`, opens the folder and runs `after`. This process joins, so the server needs its thread. */
async function lineOfHost(
  { before, after }: { readonly before: string; readonly after: string },
  env = {},
): Promise<unknown> {
  const folder = await newFolder();
  const program = `
    const volume = {};
    process.stdin.resume();
    ${before}
    const db = await open(folder, { volume });
    await db.put("visits", 0);
    console.log("open");
    ${after}`;
  const host = new Program(folder, program, { env });
  expect(await host.line()).toBe("open");
  const db = await openHere(folder, { volume: { usesServerThread: false } });
  await db.increment("visits");
  const line = await host.line();
  await db.close();
  return JSON.parse(line ?? "");
}

test("a preload in NODE_OPTIONS does not run in the server's thread", async () => {
  const preload = join(await newFolder(), "../preload.cjs");
  await writeFile(
    preload,
    `if (!require("node:worker_threads").isMainThread) throw new Error("the port is taken");`,
  );
  const before = `const first = new Promise((resolve) => {
    const note = ({ event }) => event.includes("thread") && resolve(event);
    volume.log = { debug() {}, info: note, warn: note, error: note };
  });`;

  const event = await lineOfHost(
    { before, after: "console.log(JSON.stringify(await first));" },
    { NODE_OPTIONS: `--require ${JSON.stringify(preload)}` },
  );

  expect(event).toBe("server.thread-started");
});

test("threads that keep dying cause a warning without a log, and the status is not healthy", async () => {
  const before = `
    const warnings = [];
    process.removeAllListeners("warning").on("warning", ({ message }) => warnings.push(message));
    process.on("worker", (thread) => thread.terminate());`;
  const after = `
    let status;
    while (!/thread/.test((status = await db.status()).problems)) await new Promise((resolve) => setTimeout(resolve, 100));
    console.log(JSON.stringify({ warnings, ...status }));`;

  expect(await lineOfHost({ before, after })).toMatchObject({
    warnings: expect.arrayContaining([expect.stringMatching(/a thread .* has died.*exit code/)]),
    isHealthy: false,
    recentErrors: expect.arrayContaining([expect.objectContaining({ event: "thread.died" })]),
  });
});
