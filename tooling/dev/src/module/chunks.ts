/*
 * Bundles the compiled workspace into scripts. Node.js takes several times as long to load the compiler's files one by one.
 *
 * The code is not minified and keeps its names, so stack traces stay readable. Code that several inputs share is in chunks.
 */
import { join } from "node:path";
import { build, type BuildOptions, type OutputChunk, type OutputOptions, type Plugin } from "rolldown";
import { ENTRIES } from "../entries.ts";
import { readManifest, ROOT } from "../workspace.ts";

/** These become scripts of their own. `https-proxy-agent` is CommonJS that requires modules of Node.js, which fails in esbuild's ES modules. */
export const BUNDLED: readonly string[] = ["https-proxy-agent"];

/** The installed libraries that each entry imports for the scripts. So bundlers see them, and a deploy may delete them after the start. */
export const IMPORTED: readonly string[] = ["croner", "mrmime"];

/** The output that the loader can run. */
export const AS_SCRIPT: OutputOptions = {
  format: "commonjs",
  comments: false,
  // An error takes its name from its class.
  keepNames: true,
  minifyInternalExports: false,
  // A script from bytecode cannot import.
  dynamicImportInCjs: false,
  exports: "named",
  strict: true,
};

const THREADS = {
  "thread-main": "packages/volume-node/dist/threads/merges/thread-main",
  "server-main": "packages/volume-node/dist/threads/server/server-main",
};

const LIBRARY_INPUTS = { ...ENTRIES, ...THREADS };

const INSTALLED = /[\\/]node_modules[\\/]/;
const CONSTANT = /^(?:const (?=\S+ = )|(?:async )?function\*? |var (?=\S+ = class\b))([\w$]+)/gm;
const EXPORT_GETTER =
  /^Object\.defineProperty\(exports, "([\w$]+)", \{\s+enumerable: true,\s+get: function\(\) \{\s+return ([\w$]+);\s+\}\s+\}\);/gm;

/** A script has no URL, so the loader starts its threads. */
const threadsThroughLoader: Plugin = {
  name: "threads-through-loader",
  transform: {
    filter: { code: "import.meta", id: { exclude: INSTALLED } },
    handler(code, id) {
      const changed = code.replaceAll(
        /new Worker\(new URL\("\.\/([\w-]+\.js)", import\.meta\.url\)/g,
        'startThread("$1"',
      );
      if (changed.includes("import.meta")) throw new Error(`${id} uses import.meta, which a script lacks`);
      return changed;
    },
  },
};

/** A script cannot import. So the command's own file imports for its scripts. */
const importsThroughCommand: Plugin = {
  name: "imports-through-command",
  transform: {
    filter: { code: /\bimport\("(?!\.|node:|@holdfast\/)/, id: { exclude: INSTALLED } },
    handler(code) {
      const { dependencies = {} } = readManifest(".");
      return code.replaceAll(/\bimport(?=\("((?:@[^/"]+\/)?[^/"]+))/g, (word, name: string) =>
        name in dependencies ? "importInstalled" : word,
      );
    },
  },
};

/** The chunks that the library can load, and those that only the commands need. @throws Error if the library imports a package that it could not load. */
export async function ownChunks(
  commands: Readonly<Record<string, string>>,
  plugins: readonly Plugin[],
): Promise<Record<"library" | "command", readonly OutputChunk[]>> {
  const inputs = Object.entries(LIBRARY_INPUTS).map(([name, path]) => [name, join(ROOT, `${path}.js`)]);
  const { dependencies, peerDependencies } = readManifest(".");
  const installed = Object.keys({ ...dependencies, ...peerDependencies });
  const chunks = await chunksOf({
    input: { ...Object.fromEntries(inputs), ...commands },
    plugins: [threadsThroughLoader, importsThroughCommand, ...plugins],
    external: [...BUNDLED, ...installed.map((name) => new RegExp(`^${name}(?:/|$)`))],
    // This pass gives up with a warning, because the command imports all of `@holdfast/records` both early and late.
    experimental: { chunkOptimization: { avoidRedundantChunkLoads: false } },
    output: { ...AS_SCRIPT, chunkFileNames: "_[name]-[hash].js" },
  });
  const library = reachedFrom(LIBRARY_INPUTS, chunks);
  for (const { name, code, moduleIds } of library) {
    const foreign = moduleIds.find((id) => id.startsWith(ROOT) && INSTALLED.test(id.slice(ROOT.length - 1)));
    if (foreign !== undefined)
      throw new Error(`the library imports ${foreign}: add its package to IMPORTED or BUNDLED`);
    if (code.includes("importInstalled("))
      throw new Error(`the chunk ${name} imports a dependency late, which only the command may do`);
  }
  for (const { imports } of reachedFrom(THREADS, chunks)) {
    const missing = imports.find((name) => IMPORTED.includes(name));
    if (missing !== undefined) throw new Error(`a thread imports ${missing}: move it to BUNDLED`);
  }
  return { library: [...library], command: chunks.filter((chunk) => !library.has(chunk)) };
}

function reachedFrom(inputs: object, chunks: readonly OutputChunk[]): ReadonlySet<OutputChunk> {
  const byName = new Map(chunks.map((chunk) => [chunk.fileName, chunk]));
  // The set grows during the loop.
  const reached = new Set(chunks.filter(({ isEntry, name }) => isEntry && name in inputs));
  for (const { imports, dynamicImports } of reached)
    for (const chunk of [...imports, ...dynamicImports].flatMap((name) => byName.get(name) ?? []))
      reached.add(chunk);
  return reached;
}

/** The code of chunks by their file names. Constants are exported as values, because the bundler's getters cost a call at each use. */
export function scriptsOf(chunks: readonly OutputChunk[]): Map<string, string> {
  return new Map(
    chunks.map(({ fileName, code }) => {
      const constants = new Set(Array.from(code.matchAll(CONSTANT), ([, name]) => name));
      const direct = code.replaceAll(EXPORT_GETTER, (getter, name: string, local: string) =>
        constants.has(local) ? `exports.${name} = ${local};` : getter,
      );
      return [fileName, direct.replace(/^#!.*/, "")];
    }),
  );
}

/** A module with all that it imports. */
export async function wholeOf(input: string, output: OutputOptions): Promise<OutputChunk> {
  // `debug` tries whether this one is installed.
  const [chunk, ...others] = await chunksOf({ input, external: ["supports-color"], output });
  if (chunk === undefined || others.length > 0) throw new Error(`${input} does not give one chunk`);
  return chunk;
}

async function chunksOf(options: BuildOptions): Promise<readonly OutputChunk[]> {
  const resolve = { mainFields: ["module", "main"] };
  const { output } = await build({ ...options, cwd: ROOT, platform: "node", resolve, write: false });
  return output.filter((file) => file.type === "chunk");
}
