/* Bun and Deno, if they are on the PATH. */
import { spawnSync } from "node:child_process";
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { failOver } from "./fail-over.ts";

/** Neither reports to its makers, nor looks for a newer version. */
const env = { DO_NOT_TRACK: "1", DENO_NO_UPDATE_CHECK: "1" };

test.for([
  ["bun", "--no-install", "-e"],
  ["deno", "eval", "--no-lock"],
])("under %s a process goes on when the server is killed, and exits by itself", async (command, { skip }) => {
  const [runtime = ""] = command;
  const isMissing = spawnSync(runtime, ["--version"], { env: { ...process.env, ...env } }).status !== 0;
  skip(isMissing, `${runtime} is not on the PATH`);

  const survivor = await failOver(await newFolder(), { command, env });

  expect(await survivor.exit()).toBe(0);
});
