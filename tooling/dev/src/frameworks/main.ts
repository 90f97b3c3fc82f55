/*
 * Uses the installed package under test runners, bundlers and web frameworks, each on a new machine.
 *
 *     npm run soak -- frameworks [NAME…]
 *
 * Ends with `N passed, N failed`; status 1 if any failed.
 */
import { NewMachine } from "../new-machine.ts";
import { readManifest, tarballOf } from "../workspace.ts";
import { type App, APPS } from "./apps.ts";
import { tryJest } from "./jest.ts";
import { tryApp } from "./try-app.ts";

interface Trial extends Pick<App, "packages" | "nodeMajorMin" | "savesAsDev"> {
  /** Resolves with what it has seen. */
  readonly run: (machine: NewMachine) => Promise<string>;
}

const TRIALS: ReadonlyMap<string, Trial> = new Map([
  ["jest", { packages: ["jest@30.5.2"], run: tryJest }],
  ...Object.entries(APPS).map(([name, app]): [string, Trial] => [
    name,
    { ...app, run: (machine) => tryApp(machine, app) },
  ]),
]);

const names = process.argv.length > 2 ? process.argv.slice(2) : [...TRIALS.keys()];
const count = { passed: 0, failed: 0 };
for (const name of names) {
  const machine = new NewMachine();
  try {
    const trial = TRIALS.get(name);
    if (trial === undefined) throw new Error(`the trials are ${[...TRIALS.keys()].join(", ")}`);
    await install(machine, trial);
    console.log(`passed: ${name}: ${await trial.run(machine)}`);
    count.passed += 1;
  } catch (error) {
    console.error(`FAILED: ${name}\n${error instanceof Error ? error.message : String(error)}`);
    count.failed += 1;
  } finally {
    machine.remove();
  }
}
console.log(`${count.passed} passed, ${count.failed} failed`);
process.exitCode = count.failed === 0 ? 0 : 1;

async function install(
  machine: NewMachine,
  { packages, nodeMajorMin = 0, savesAsDev = false }: Trial,
): Promise<void> {
  if (Number.parseInt(process.versions.node, 10) < nodeMajorMin)
    throw new Error(`the framework needs Node.js ${nodeMajorMin} or later`);
  machine.write("package.json", '{ "private": true, "type": "module" }');
  const saving = savesAsDev ? "--save-dev" : "--save-prod";
  await machine.run("npm", "install", "--no-audit", saving, tarballOf(readManifest(".")), ...packages);
}
