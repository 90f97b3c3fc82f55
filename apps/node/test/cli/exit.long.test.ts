/* `process.exit` may wait for a thread of V8 that waits for a garbage collection of the main thread (nodejs/node#54918). */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { useWorkplace } from "@holdfast/workplace";
import { expect, inject, test } from "vitest";

const place = useWorkplace();

/** Only ends a command that hangs. */
const HANGING_MS = 60_000;

/**
 * The pause lets the allocating thread of `--stress-concurrent-allocation` ask for a collection, which provokes the deadlock in some runs.
 * `process.exit` skips `beforeExit`, so the line is missing even if the deadlock does not occur.
 */
const PRELOAD = `
  process.on("beforeExit", () => require("node:fs").writeSync(1, "the event loop has ended"));
  process.on("exit", () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000));`;

test.each([
  ["--version", 0],
  ["--mistyped", 2],
])("holdfast %s does not hang at its exit while a thread of V8 needs memory", (word, status) => {
  const preload = place.path("slow-exit.cjs");
  writeFileSync(preload, PRELOAD);
  const flags = ["--stress-concurrent-allocation", "--require", preload];

  const ending = spawnSync(process.execPath, [...flags, inject("command"), word], {
    encoding: "utf8",
    timeout: HANGING_MS,
    killSignal: "SIGKILL",
  });

  expect(ending).toMatchObject({ status, stdout: expect.stringContaining("the event loop has ended") });
});
