/* Types the manual's own lines for installing, so that a line that fails for its readers fails here. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Sources } from "./committed-sources.ts";
import type { NewMachine } from "./new-machine.ts";
import { ROOT } from "./workspace.ts";

const PAGES = ["README.md", "docs/reference/installing.md"];

/** Runs the first line of the pages that begins with `start`, in a shell. Only its placeholders are replaced. */
export async function typeInstallLine(machine: NewMachine, start: string, sources: Sources): Promise<void> {
  const lines = PAGES.flatMap((page) => readFileSync(join(ROOT, page), "utf8").split("\n"));
  const line = lines.find((one) => one.startsWith(`    ${start}`));
  if (line === undefined) throw new Error(`the manual has no line that begins with "${start}"`);
  const typed = line
    .replaceAll("COMMIT", sources.commit)
    .replaceAll("git+file:///path/to/holdfast", sources.url);
  await machine.run("sh", "-c", typed);
}
