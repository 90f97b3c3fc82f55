import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { NewMachine } from "./new-machine.ts";
import { ROOT } from "./workspace.ts";

/** Runs the program of the Level package's README with this module, and leaves it as `level.mts` for the compiler. */
export async function useLevel(machine: NewMachine, module: string): Promise<void> {
  const readme = readFileSync(join(ROOT, "packages/level/README.md"), "utf8");
  const [, program = ""] = /^```js\n(.*?)^```$/ms.exec(readme) ?? [];
  for (const file of ["level.mjs", "level.mts"])
    machine.write(file, program.replace("@holdfast/level", module));
  const output = await machine.run(process.execPath, "level.mjs");
  if (output !== "ada 1815\n") throw new Error(`the program for ${module} prints ${JSON.stringify(output)}`);
}
