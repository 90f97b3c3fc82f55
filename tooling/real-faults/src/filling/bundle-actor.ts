/*
 * A run starts a thousand processes, and loading the library module by module takes most of their time. So they start from one script that
 * is compiled beforehand. It is CommonJS, because `vm.SourceTextModule`, which takes bytecode for modules, needs a flag.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { setFlagsFromString } from "node:v8";
import { Script } from "node:vm";
import type { Plugin } from "rolldown";

const PROGRAM = fileURLToPath(new URL("../../dist/filling/actor-process.js", import.meta.url));

const LOADER = `const { readFileSync } = require("node:fs");
const { Script } = require("node:vm");
const filename = __filename + ".source";
const cachedData = readFileSync(__filename + ".bytecode");
new Script(readFileSync(filename, "utf8"), { filename, cachedData }).runInThisContext()(exports, require);
`;

/** The programs of threads stay files of the build. */
export const ownUrls: Plugin = {
  name: "own-urls",
  transform: {
    filter: { code: "import.meta.url" },
    handler: (code, path) => code.replaceAll("import.meta.url", JSON.stringify(pathToFileURL(path))),
  },
};

/** Writes the program of a run's processes into `directory`, and returns its path. */
export async function bundleActor(
  directory: string,
  program: string = PROGRAM,
  plugins: readonly Plugin[] = [],
): Promise<string> {
  // Loaded on demand: the other runs of this package need no bundler.
  const { build } = await import("rolldown");
  const { output } = await build({
    input: program,
    platform: "node",
    external: /^@aws-sdk\//,
    plugins: [ownUrls, ...plugins],
    write: false,
    output: { format: "cjs", strict: true, comments: false, codeSplitting: false, dynamicImportInCjs: false },
  });
  const path = join(directory, "actor.cjs");
  const source = `(function (exports, require) {${output[0].code}\n})`;
  // By default V8 compiles a function at its first call. Bytecode records the flags, so the default must be back before it is taken.
  setFlagsFromString("--no-lazy");
  const script = new Script(source, { filename: `${path}.source` });
  setFlagsFromString("--lazy");
  await writeFile(`${path}.bytecode`, script.createCachedData());
  await writeFile(`${path}.source`, source);
  await writeFile(path, LOADER);
  return path;
}
