/* The limit for lasting objects, as each way of starting a real thread sets it. */
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

const MODULE = JSON.stringify(new URL("../dist/memory/heap-limit.js", import.meta.url));
const PRINT = `import(${MODULE}).then(({ lastingLimitBytes }) => console.log(lastingLimitBytes() / 2 ** 20))`;
const IN_WORKER = `new worker_threads.Worker(${JSON.stringify(PRINT)}, { eval: true, resourceLimits: { maxOldGenerationSizeMb: 200, maxYoungGenerationSizeMb: 12 } })`;

test.for([
  ["an argument", ["--max-old-space-size=200", "-e", PRINT], ""],
  ["NODE_OPTIONS", ["-e", PRINT], "--max_old_space_size=200"],
  ["an argument over NODE_OPTIONS", ["--max-old-space-size=200", "-e", PRINT], "--max-old-space-size=100"],
  ["a large young generation", ["--max-old-space-size=200", "--max-semi-space-size=128", "-e", PRINT], ""],
  [
    "a young generation that V8 rounds up",
    ["--max-old-space-size=200", "--max-semi-space-size=24", "-e", PRINT],
    "",
  ],
  ["a worker's resourceLimits", ["-e", IN_WORKER], ""],
] as const)("the limit is right with %s", ([, words, NODE_OPTIONS]) => {
  const env = { ...process.env, NODE_OPTIONS };

  expect(execFileSync(process.execPath, words, { env, encoding: "utf8" })).toBe("200\n");
});
