/* The test runners, bundlers and web frameworks that the installed package is tried under. */
import type { NewMachine } from "../new-machine.ts";
import { readManifest, tarballOf } from "../workspace.ts";
import { type App, APPS } from "./apps.ts";
import { tryJest } from "./jest.ts";
import { tryApp } from "./try-app.ts";

export interface Trial extends Pick<App, "packages" | "savesAsDev"> {
  /** Resolves with what it has seen. */
  readonly run: (machine: NewMachine) => Promise<string>;
}

/** The trials by name. */
export const TRIALS: ReadonlyMap<string, Trial> = new Map([
  ["jest", { packages: ["jest@30.5.2"], run: tryJest }],
  ...Object.entries(APPS).map(([name, app]): [string, Trial] => [
    name,
    { ...app, run: (machine) => tryApp(machine, app) },
  ]),
]);

/** Installs the tarball beside the packages of a trial, and resolves with what the trial has seen. */
export async function tryFramework(machine: NewMachine, trial: Trial): Promise<string> {
  machine.write("package.json", '{ "private": true, "type": "module" }');
  const saving = trial.savesAsDev === true ? "--save-dev" : "--save-prod";
  await machine.run("npm", "install", "--no-audit", saving, tarballOf(readManifest(".")), ...trial.packages);
  return await trial.run(machine);
}
