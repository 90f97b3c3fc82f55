import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { NewMachine } from "./new-machine.ts";
import { ROOT } from "./workspace.ts";

/** Runs the tests of the packages' READMEs against the packages that npm has installed in the project. */
export async function tryReadmes(machine: NewMachine): Promise<void> {
  const vitest = join(ROOT, "node_modules/vitest/vitest.mjs");
  execFileSync(process.execPath, [vitest, "run", "--config", join(ROOT, "vitest.config.ts"), "packed"], {
    cwd: join(ROOT, "tooling/examples"),
    env: { ...process.env, INSTALLED_PACKAGES: join(machine.project, "node_modules") },
    stdio: "pipe",
  });
}
