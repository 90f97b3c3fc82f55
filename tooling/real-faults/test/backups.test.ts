import { start } from "@holdfast/processes";
import { fileURLToPath } from "node:url";
import { expect, inject, test } from "vitest";

const seed = process.env["SEED"] ?? "2";

// The drill moves the clock of its process.
const DRILL = fileURLToPath(new URL("../dist/soak/backups/main.js", import.meta.url));

test(`after weeks of backups under kills, each restore gives one moment (from seed ${seed})`, async () => {
  const words = ["--seed", seed, "--count", "4", "--command", inject("command")];

  const printed = await start([process.execPath, DRILL, ...words], { stdio: "pipe" }).printed();

  expect(printed).toContain("4 passed, 0 failed");
}, 600_000);

test(`a continuous backup under kills and outages restores one moment with all flushed writes (from seed ${seed})`, async () => {
  const drill = fileURLToPath(new URL("../dist/soak/backups/continuous/main.js", import.meta.url));

  const printed = await start([process.execPath, drill, "--seed", seed, "--count", "2"], {
    stdio: "pipe",
  }).printed();

  expect(printed).toContain("2 passed, 0 failed");
}, 600_000);

test(`deploys that share an address lose no flushed write, and leave one healthy owner (from seed ${seed})`, async () => {
  const drill = fileURLToPath(new URL("../dist/soak/backups/deploys/main.js", import.meta.url));

  const printed = await start([process.execPath, drill, "--seed", seed, "--count", "3"], {
    stdio: "pipe",
  }).printed();

  expect(printed).toContain("3 passed, 0 failed");
}, 600_000);
