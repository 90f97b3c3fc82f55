/* `npm run figures -- [RUN…]` measures these runs again, and writes the results of all runs into the pages. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { pagesWithFigures } from "./pages.ts";
import { fileOf, RUNS } from "./results.ts";

const BENCH = fileURLToPath(new URL("../main.js", import.meta.url));

const chosen = process.argv.slice(2);
if (chosen.every((run) => RUNS.has(run))) {
  for (const [run, words] of RUNS) {
    const command = [BENCH, ...words.split(" "), "--json", fileURLToPath(fileOf(run))];
    if (chosen.includes(run)) execFileSync(process.execPath, command, { stdio: "inherit" });
  }
  for (const [file, text] of pagesWithFigures()) writeFileSync(file, text);
} else {
  process.stderr.write(`usage: npm run figures -- [RUN…]\nruns: ${[...RUNS.keys()].join(", ")}\n`);
  process.exitCode = 2;
}
