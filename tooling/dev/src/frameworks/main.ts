/*
 * Uses the installed package under test runners, bundlers and web frameworks, each on a new machine.
 *
 *     npm run soak -- frameworks [NAME…]
 *
 * Ends with `N passed, N failed`; status 1 if any failed.
 */
import type { NewMachine } from "../new-machine.ts";
import { readManifest, tarballOf } from "../workspace.ts";
import { type App, APPS } from "./apps.ts";
import { tryJest } from "./jest.ts";
import { tryApp } from "./try-app.ts";
import { runTrials } from "../run-trials.ts";

interface Trial extends Pick<App, "packages" | "savesAsDev"> {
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

await runTrials(TRIALS, async (machine, trial) => {
  await install(machine, trial);
  return await trial.run(machine);
});

async function install(machine: NewMachine, { packages, savesAsDev = false }: Trial): Promise<void> {
  machine.write("package.json", '{ "private": true, "type": "module" }');
  const saving = savesAsDev ? "--save-dev" : "--save-prod";
  await machine.run("npm", "install", "--no-audit", saving, tarballOf(readManifest(".")), ...packages);
}
