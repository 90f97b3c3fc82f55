/* A worker thread that is ended from outside runs no further code, so another member must flush its relaxed writes. */
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";

/** It blocks after its write, so that its own timer never flushes. */
const THREAD = `const { parentPort, workerData: [module, folder] } = await import("node:worker_threads");
  const db = await (await import(module)).open(folder, { durability: "relaxed" });
  await db.put("k", 1);
  await db.put("k", 2);
  parentPort.postMessage("written");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);`;

const START = `await open(folder, { volume: { usesServerThread: false } });
  const { Worker } = await import("node:worker_threads");
  const { subscribe } = await import("node:diagnostics_channel");
  const url = new URL(${JSON.stringify(`data:text/javascript,${encodeURIComponent(THREAD)}`)});
  const worker = new Worker(url, { workerData: [HOLDFAST, folder], execArgv: [] });
  await new Promise((resolve) => worker.once("message", resolve));
  subscribe("holdfast:device:sync", () => console.log("synced"));`;

test.for([
  ["worker.terminate", "setInterval(() => {}, 1000); await worker.terminate()"],
  ["process.exit", "process.exit()"],
  ["an uncaught error", 'process.once("exit", () => process.reallyExit(1)); throw new Error("a bug")'],
])("a strict main thread flushes the relaxed writes of a worker that %s ends", async ([, ending]) => {
  const program = new Program(await newFolder(), `${START} ${ending}`);

  expect(await program.line()).toBe("synced");
});
