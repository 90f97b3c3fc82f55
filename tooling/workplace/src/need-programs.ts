import { existsSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "vitest";

/** Skips the test unless all these programs are installed. */
export function needPrograms(skip: TestContext["skip"], ...names: readonly string[]): void {
  const folders = (process.env["PATH"] ?? "").split(":");
  for (const name of names)
    skip(!folders.some((folder) => existsSync(join(folder, name))), `${name} is not installed`);
}
