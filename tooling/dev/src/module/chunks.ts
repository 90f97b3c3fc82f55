/*
 * Bundles the compiled workspace into scripts. Node.js takes several times as long to load the compiler's files one by one.
 *
 * The code is not minified and keeps its names, so stack traces stay readable. Code that several inputs share is in chunks.
 */
import { join } from "node:path";
import {
  build,
  type BuildOptions,
  type CodeSplittingGroup,
  type OutputChunk,
  type OutputOptions,
  type Plugin,
} from "rolldown";
import { ENTRIES } from "../entries.ts";
import { readManifest, ROOT } from "../workspace.ts";
import { moduleOf, type Placement } from "./first-modules.ts";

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

/** The variable for a late script, whose name the bundler lengthens by all entries that reach it. */
const LATE_ALIAS = /\b(require_\w+?_late)[\w$]*/g;
const PASSED_ON = /^exports\.(\w+) = (require_[\w$]+\.([\w$]+));$/gm;
const FUNCTION = /^(?:async )?function\*? ([\w$]+)/gm;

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
  place: Placement,
): Promise<Record<"library" | "command", readonly OutputChunk[]>> {
  const inputs = Object.entries(LIBRARY_INPUTS).map(([name, path]) => [name, join(ROOT, `${path}.js`)]);
  const { dependencies, peerDependencies } = readManifest(".");
  const installed = Object.keys({ ...dependencies, ...peerDependencies });
  const chunks = await chunksOf({
    input: { ...Object.fromEntries(inputs), ...commands },
    plugins: [threadsThroughLoader, importsThroughCommand, ...plugins],
    external: [...BUNDLED, ...installed.map((name) => new RegExp(`^${name}(?:/|$)`))],
    // This pass gives up with a warning, because the command imports `@holdfast/replication-jobs` both early and late.
    experimental: { chunkOptimization: { avoidRedundantChunkLoads: false } },
    preserveEntrySignatures: "allow-extension",
    output: {
      ...AS_SCRIPT,
      chunkFileNames: ({ name }) => `_${name.split("~")[0]}.[hash].js`,
      codeSplitting: { includeDependenciesRecursively: false, groups: groupsOf(place) },
    },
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

/** The other modules of a package are split by the entries that reach them, so that a command runs no more than it needs. */
function groupsOf(place: Placement): CodeSplittingGroup[] {
  return [
    { debugName: "placed", name: by(place), priority: 1 },
    { debugName: "late", name: by((module) => `${module.split("/")[0]}-late`), entriesAware: true },
  ];
}

function by(choose: Placement): (file: string) => string | undefined {
  return (file) => {
    const module = moduleOf(file);
    // The script of an adapter must contain all that extends its peer package.
    return module === undefined || /^(?:adapters|level)\//.test(module) ? undefined : choose(module);
  };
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

/**
 * The code of chunks by their file names. Constants are exported as values, because the bundler's getters cost a call at each use.
 * The main entry reads a function only when it is called, because reading it runs its script.
 */
export function scriptsOf(chunks: readonly OutputChunk[]): Map<string, string> {
  const functions = new Set(chunks.flatMap(({ code }) => namesIn(code, FUNCTION)));
  const late = (line: string, name: string, path: string, local: string): string =>
    functions.has(local)
      ? `exports.${name} = function ${name}(...given) { return ${path}(...given); };`
      : line;
  return new Map(
    chunks.map(({ fileName, code }) => {
      const constants = new Set(namesIn(code, CONSTANT));
      const aliases = new Map<string, string>();
      const direct = code
        .replaceAll(LATE_ALIAS, (long, short: string) => aliases.getOrInsert(long, short + aliases.size))
        .replace(/^#!.*/, "")
        .replaceAll(EXPORT_GETTER, (getter, name: string, local: string) =>
          constants.has(local) ? `exports.${name} = ${local};` : getter,
        );
      return [fileName, fileName === "index.js" ? direct.replaceAll(PASSED_ON, late) : direct];
    }),
  );
}

function namesIn(code: string, declaration: RegExp): readonly string[] {
  return Array.from(code.matchAll(declaration), ([, name = ""]) => name);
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
