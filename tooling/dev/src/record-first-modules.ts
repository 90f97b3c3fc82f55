/* Builds the package with one script for each module, and records which of them run first. */
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { writePackageCode } from "./module/bundle.ts";
import { recordFirstModules } from "./module/first-modules.ts";
import { ROOT } from "./workspace.ts";

/** It lies in the repository, where the installed libraries are found. */
const FOLDER = join(ROOT, "node_modules/.cache/first-modules");

const PROGRAM = `
  const db = await (await import("./dist/module/index.js")).open("data");
  await db.put("key", (await db.get("key")) ?? 1);
  await db.close();`;

rmSync(FOLDER, { recursive: true, force: true });
const command = await writePackageCode(
  join(FOLDER, "dist"),
  {},
  [{ name: "report", renderChunk: (code, { name }) => `${code}\nprocess.stdout.write("ran ${name}\\n");` }],
  (module) => module.replaceAll("/", "__"),
);
const write = (): ReadonlySet<string> => modulesRunBy("--input-type=module", "--eval", PROGRAM);
// The first run creates the database, and the second one finds it.
recordFirstModules(modulesRunBy(command, "--version"), write().union(write()));
rmSync(FOLDER, { recursive: true });

function modulesRunBy(...words: readonly string[]): ReadonlySet<string> {
  const said = execFileSync(process.execPath, words, { cwd: FOLDER, encoding: "utf8" });
  return new Set(said.match(/(?<=^ran )\S+__\S+/gm)?.map((name) => name.replaceAll("__", "/")));
}
