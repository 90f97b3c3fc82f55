/*
 * The tests start the compiled command many hundred times, and loading its 300 modules takes longer than most of what it then does. They
 * start a bundle of the same modules instead, compiled to bytecode beforehand. Node.js 20 takes bytecode for scripts only, so the bundle is
 * CommonJS. Tests of packages and installations run what users get, file by file.
 */
import { chmod, copyFile, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { setFlagsFromString } from "node:v8";
import { Script } from "node:vm";
import { type Plugin, rolldown } from "rolldown";
import type { TestProject } from "vitest/node";

declare module "vitest" {
  interface ProvidedContext {
    /** Path of the command. */
    readonly command: string;
  }
}

const MAIN = fileURLToPath(new URL("../dist/main.js", import.meta.url));

/** Each becomes `NAME.cjs` in the folder of the command. */
const PROGRAMS = {
  main: MAIN,
  remote: fileURLToPath(new URL("remote-member.mjs", import.meta.url)),
  loop: fileURLToPath(new URL("command-loop.mjs", import.meta.url)),
};

/** A script cannot await at its top level. 13 is the exit code of a module whose await never ends. */
const mainAsScript: Plugin = {
  name: "main-as-script",
  transform: (code, path) =>
    path === MAIN
      ? code
          .replace(/^#!.*/, "")
          .replace(/^\w.*\bawait .*;$/m, "process.exitCode = 13; (async () => { $& })();")
      : undefined,
};

/** The merge thread's program stays a file of the build. */
const ownUrls: Plugin = {
  name: "own-urls",
  transform: (code, path) =>
    path.endsWith("start-worker.js")
      ? code.replace("import.meta.url", JSON.stringify(pathToFileURL(path)))
      : undefined,
};

/** Bundles the command before the first test, and gives what removes the bundle after the last one. */
export default async function bundleCommand(project: TestProject): Promise<() => Promise<void>> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-command-"));
  // Some tests run it as another user.
  await chmod(folder, 0o755);
  const bundle = await rolldown({
    input: PROGRAMS,
    platform: "node",
    plugins: [mainAsScript, ownUrls],
  });
  const { output } = await bundle.generate({
    format: "cjs",
    strict: true,
    comments: false,
    dynamicImportInCjs: false,
  });
  await bundle.close();
  for (const chunk of output.filter((file) => file.type === "chunk")) {
    const path = join(folder, chunk.fileName);
    const source = `(function (exports, require, module) {${chunk.code}\n})`;
    await writeFile(path, source);
    await writeFile(`${path}.bytecode`, compileWhole({ source, path }));
  }
  for (const name of Object.keys(PROGRAMS))
    await copyFile(new URL("cached-command.cjs", import.meta.url), join(folder, `${name}.cjs`));
  project.provide("command", join(folder, "main.cjs"));
  return () => rm(folder, { recursive: true });
}

/** Bytecode of all functions of a script. By default V8 compiles a function when it is first called. */
function compileWhole({ source, path }: { readonly source: string; readonly path: string }): Buffer {
  setFlagsFromString("--no-lazy");
  const script = new Script(source, { filename: path });
  // The bytecode records the flags, and a process with other flags ignores it.
  setFlagsFromString("--lazy");
  return script.createCachedData();
}
