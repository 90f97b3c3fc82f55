/* A folder of a user's project, in which `holdfast` is installed. */
import { copyFileSync, mkdtempSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inject } from "vitest";
import { EXAMPLES } from "./example.ts";

declare module "vitest" {
  interface ProvidedContext {
    /** A `node_modules` with the installed package, if these tests run together with its own. */
    readonly packages?: string;
  }
}

/** Makes the folder, with copies of these examples. The caller removes it. */
export function makeProject(...examples: readonly string[]): string {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-examples-"));
  symlinkSync(inject("packages") ?? join(EXAMPLES, "node_modules"), join(folder, "node_modules"));
  for (const name of examples) copyFileSync(join(EXAMPLES, name), join(folder, name));
  return folder;
}
