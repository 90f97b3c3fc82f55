/*
 * Bundles the compiled workspace into scripts. Node.js takes several times as long to load the compiler's files one by one.
 *
 * The code is not minified and keeps its names, so stack traces stay readable. Code that several inputs share is in chunks.
 */
import { join } from "node:path";
import { build, type BuildOptions, type OutputChunk, type OutputOptions, type Plugin } from "rolldown";
import { ENTRIES } from "../entries.ts";
import { readManifest, ROOT } from "../workspace.ts";

/** These become scripts of their own, because the thread of a bundled program has no `node_modules`. */
export const LIBRARIES: readonly string[] = ["@msgpack/msgpack", "croner", "https-proxy-agent", "mrmime"];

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

const LIBRARY_INPUTS = {
  ...ENTRIES,
  "thread-main": "packages/volume-node/dist/threads/merges/thread-main",
  "server-main": "packages/volume-node/dist/threads/server/server-main",
};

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

/** The chunks that the library can load, and those that only the commands need. @throws Error if the library imports an unknown package. */
export async function ownChunks(
  commands: Readonly<Record<string, string>>,
  plugins: readonly Plugin[],
): Promise<Record<"library" | "command", readonly OutputChunk[]>> {
  const inputs = Object.entries(LIBRARY_INPUTS).map(([name, path]) => [name, join(ROOT, `${path}.js`)]);
  const external = [...LIBRARIES, "abstract-level", ...Object.keys(readManifest(".").peerDependencies ?? {})];
  const chunks = await chunksOf({
    input: { ...Object.fromEntries(inputs), ...commands },
    plugins: [threadsThroughLoader, ...plugins],
    external,
    output: { ...AS_SCRIPT, chunkFileNames: "_[name]-[hash].js" },
  });
  const byName = new Map(chunks.map((chunk) => [chunk.fileName, chunk]));
  // The set grows during the loop.
  const library = new Set(chunks.filter(({ isEntry, name }) => isEntry && name in LIBRARY_INPUTS));
  for (const { imports, dynamicImports, moduleIds } of library) {
    const foreign = moduleIds.find((id) => id.startsWith(ROOT) && INSTALLED.test(id.slice(ROOT.length - 1)));
    if (foreign !== undefined)
      throw new Error(`the library imports ${foreign}: add its package to LIBRARIES`);
    for (const chunk of [...imports, ...dynamicImports].flatMap((name) => byName.get(name) ?? []))
      library.add(chunk);
  }
  return { library: [...library], command: chunks.filter((chunk) => !library.has(chunk)) };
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
