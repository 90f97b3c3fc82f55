/*
 * `npm run soak -- openzfs`: the tests of the ZFS endpoint, the random rounds and the manual's restore, on OpenZFS in a guest.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

import { cacheFolder } from "../guest/cache-folder.ts";
import { obstacleToGuests } from "../guest/host-commands.ts";
import { IMAGE_VARIABLE, startZfsWorld } from "../zfs-world.ts";
import { makeOpenZfsImage } from "./openzfs-image.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    cache: { type: "string", default: cacheFolder("holdfast-openzfs") },
    count: { type: "string", default: "100" },
    seed: { type: "string" },
  },
});

const vitest = "npx vitest run --root . --config tooling/vitest/workspace.config.ts".split(" ");
const seed = values.seed === undefined ? [] : ["--seed", values.seed];
const parts: ReadonlyMap<string, readonly string[]> = new Map([
  ["suite", [...vitest, "packages/dataset-endpoints/test/zfs"]],
  ["rounds", [process.execPath, "tooling/real-faults/dist/soak/rounds.js", "--count", values.count, ...seed]],
  ["restore", [...vitest, "apps/node/test/cli/replicate/restoring.long.test.ts", "-t", "^ZFS"]],
]);
const chosen = positionals.length > 0 ? positionals : [...parts.keys()];
const unknown = chosen.find((part) => !parts.has(part));
if (unknown !== undefined) refuse(`the parts are ${[...parts.keys()].join(", ")}; ${unknown} is none`);
const obstacle = obstacleToGuests({ make: "make" });
if (obstacle !== undefined) refuse(`OpenZFS can't run here: this machine ${obstacle}`);

const image = mkdtempSync(join(tmpdir(), "holdfast-openzfs-"));
process.once("exit", () => rmSync(image, { recursive: true, force: true }));
// Ctrl-C ends the command that runs, and then this process by its exit.
process.once("SIGINT", () => process.exit(130));
makeOpenZfsImage({ cache: resolve(values.cache), image }, tell);
process.env[IMAGE_VARIABLE] = image;
const world = await startZfsWorld();
const version = await world.zfs("version").finally(() => world.close());
tell(version.trim());

for (const part of chosen) {
  const [name = "", ...args] = parts.get(part) ?? [];
  const { status, signal } = spawnSync(name, args, {
    cwd: fileURLToPath(new URL("../../../..", import.meta.url)),
    // Each file of tests has a guest, with gigabytes of memory.
    env: { VITEST_MAX_WORKERS: "1", ...process.env },
    stdio: "inherit",
  });
  if (signal === "SIGINT" || status === 130) process.exit(130);
  tell(`${part}: ${status === 0 ? "passed" : "FAILED"}`);
  if (status !== 0) process.exitCode = 1;
}

function tell(line: string): void {
  process.stdout.write(`${line}\n`);
}

function refuse(reason: string): never {
  process.stderr.write(`${reason}\n`);
  process.exit(2);
}
