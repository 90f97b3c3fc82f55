/*
 * The *first modules* are those that a program runs from its start to its first write. Those of one package share a script, which is
 * quicker to run than many small ones. The few that each command needs share another. `npm run first-modules` records the list.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join, posix, relative, sep } from "node:path";
import { ROOT } from "../workspace.ts";

const LIST = join(ROOT, "tooling/dev/first-modules.txt");

/** Gives the script of a module. With undefined, the module is late. */
export type Placement = (module: string) => string | undefined;

/** A module of a package as `PACKAGE/FOLDER/NAME`. */
export function moduleOf(file: string): string | undefined {
  const [, name, rest] =
    /^packages\/([^/]+)\/dist\/(.+)\.js$/.exec(relative(ROOT, file).replaceAll(sep, "/")) ?? [];
  return name && `${name}/${rest}`;
}

/** Places the modules of the list. */
export function recordedPlacement(): Placement {
  const scripts = new Map<string, string>();
  for (const line of readFileSync(LIST, "utf8").split(/\r?\n/)) {
    const [script = "", folder, ...names] = line.split(" ");
    for (const name of names) scripts.set(`${folder}${name}`, script);
  }
  return (module) => scripts.get(module);
}

/** Writes the list. Each line has a script, a folder, and the names of its modules in that script. */
export function recordFirstModules(ofCommand: ReadonlySet<string>, ofProgram: ReadonlySet<string>): void {
  const placeOf = (module: string): string =>
    `${ofCommand.has(module) ? "base" : module.split("/")[0]} ${posix.dirname(module)}/`;
  const lines = Array.from(
    Map.groupBy([...ofCommand.union(ofProgram)].sort(), placeOf),
    ([place, modules]) => `${place} ${modules.map((module) => posix.basename(module)).join(" ")}\n`,
  );
  writeFileSync(LIST, lines.sort().join(""));
}
