/*
 * Bundles what programs import. Node.js takes several times as long to load the compiler's files one by one.
 *
 * The code is not minified and keeps its names, so stack traces stay readable. Code that entries and threads share is in chunks.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, isAbsolute, join } from "node:path";
import { build, type BuildOptions, type OutputChunk, type OutputOptions, type Plugin } from "rolldown";
import { ENTRIES, FORMATS } from "../entries.ts";
import { licencesOf } from "../licences.ts";
import { installedFolders, isDependency, ROOT } from "../workspace.ts";
import { CODE_FILE, LOADER } from "./code.ts";
import { codeFile, entryFile, threadFile } from "./entry-files.ts";

const THREADS = {
  "thread-main": "packages/volume-node/dist/threads/merges/thread-main",
  "server-main": "packages/volume-node/dist/threads/server/server-main",
};

/** These become scripts too, because the thread of a bundled program has no `node_modules`. */
const LIBRARIES: readonly string[] = ["@msgpack/msgpack", "croner", "https-proxy-agent", "mrmime"];

/** A relative path, or a helper that the bundler adds. */
const OWN_FILE = /^(?:\.|@oxc-project\/runtime\/)/;

const AS_SCRIPT: OutputOptions = {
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

/** A script has no URL, so the loader starts its threads. */
const threadsThroughLoader: Plugin = {
  name: "threads-through-loader",
  transform: {
    filter: { code: "import.meta" },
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

/** Writes the entries, the code and its loader in each format. @throws Error for an import that would not work where it is installed. */
export async function bundleModule(dist: string): Promise<void> {
  const chunks = await ownChunks();
  const entries = chunks
    .map((chunk) => ({ fileName: chunk.fileName, exports: chunk.exports, peer: peerOf(chunk) }))
    .filter(({ fileName }) => basename(fileName, ".js") in ENTRIES);
  const loader = join(ROOT, "tooling/dev/dist/module/loader.js");
  const loaders = {
    module: await wholeOf(loader, { format: "module", comments: false }),
    commonjs: await wholeOf(loader, AS_SCRIPT),
  };
  const modules = new Map(chunks.map(({ fileName, code }) => [fileName, code])).set(
    LOADER,
    loaders.commonjs.code,
  );
  const libraryFiles: string[] = [];
  for (const name of LIBRARIES) {
    // A library in CommonJS has only a default export, which then becomes its `module.exports`.
    const { code, moduleIds } = await wholeOf(name, { ...AS_SCRIPT, exports: "auto" });
    modules.set(name, code);
    libraryFiles.push(...moduleIds);
  }

  for (const format of FORMATS) {
    const write = (name: string, text: string): void => writeFileSync(join(dist, format, name), text);
    mkdirSync(join(dist, format), { recursive: true });
    write("package.json", `${JSON.stringify({ type: format, sideEffects: false })}\n`);
    write(LOADER, loaders[format].code);
    write(CODE_FILE, codeFile(modules, licencesOf(libraryFiles), format));
    for (const entry of entries) write(entry.fileName, entryFile(entry, format));
  }
  for (const name of Object.keys(THREADS))
    writeFileSync(join(dist, "module", `${name}.js`), threadFile(`${name}.js`));
}

async function ownChunks(): Promise<readonly OutputChunk[]> {
  const folders = installedFolders();
  const inputs = Object.entries({ ...ENTRIES, ...THREADS });
  return await chunksOf({
    input: Object.fromEntries(inputs.map(([name, path]) => [name, join(ROOT, `${path}.js`)])),
    plugins: [threadsThroughLoader],
    external(specifier, importer) {
      if (isAbsolute(specifier) || OWN_FILE.test(specifier)) return false;
      if (folders.has(specifier.split("/", 2).join("/"))) return false;
      if (isDependency(specifier)) return true;
      throw new Error(`${importer} imports ${specifier}, which the package.json at the root does not name`);
    },
    output: { ...AS_SCRIPT, chunkFileNames: "_[name]-[hash].js" },
  });
}

/** The package that a chunk needs from outside. Only the file of an entry can pass one in. */
function peerOf({ name, imports }: OutputChunk): string | undefined {
  const peers = imports.filter(
    (specifier) => !/^(?:_|node:)/.test(specifier) && !LIBRARIES.includes(specifier),
  );
  if (peers.length > (name in ENTRIES ? 1 : 0))
    throw new Error(`the chunk ${name} imports ${peers.join(" and ")}: add a package to LIBRARIES`);
  return peers[0];
}

/** A module with all that it imports. */
async function wholeOf(input: string, output: OutputOptions): Promise<OutputChunk> {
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
