#!/usr/bin/env node
/*
 * The installed command: starts the bundled program of its own name, from bytecode if there is some for this Node.js.
 *
 * Bytecode lies only beside the chunks, so it is as trustworthy as they are. The owner's first run on a new Node.js compiles it.
 */
const fs: typeof import("node:fs") = require("node:fs");
const path: typeof import("node:path") = require("node:path");
const vm: typeof import("node:vm") = require("node:vm");

/** Each takes long to load, and a short command uses none, although its modules import them. */
const DEFERRED: ReadonlySet<string> = new Set(["node:child_process", "node:tls", "node:worker_threads"]);

const CHUNKS = `${__dirname}/chunks`;

/** The size tells builds of one version apart. On Linux without `/proc`, Node.js may not know its own file. */
const BUILD = path.isAbsolute(process.execPath) ? fs.statSync(process.execPath).size : undefined;

const BYTECODE = `${__dirname}/bytecode-${process.version}-${BUILD}`;

/** What a script cannot do by itself. */
const launcher = {
  import: (specifier: string): Promise<unknown> => import(specifier),
  urlOf: (file: string): string =>
    process.getBuiltinModule("node:url").pathToFileURL(path.resolve(__dirname, file)).href,
};

const chunks = new Map<string, { readonly exports: object }>();
const hasBytecode = BUILD !== undefined && (fs.existsSync(BYTECODE) || compile());
load(`./${path.basename(__filename, ".cjs")}.js`);

function load(name: string): unknown {
  if (!name.startsWith("./")) return DEFERRED.has(name) ? onFirstUse(name) : require(name);
  const known = chunks.get(name);
  if (known !== undefined) return known.exports;
  const filename = CHUNKS + name.slice(1);
  const cachedData = hasBytecode ? fs.readFileSync(`${BYTECODE}/${name}.bin`) : undefined;
  const script = new vm.Script(fs.readFileSync(filename, "utf8"), { filename, cachedData });
  // Only now, so that a chunk that could not be read is not remembered as an empty one.
  const chunk = { exports: {} };
  chunks.set(name, chunk);
  script.runInThisContext()(chunk.exports, load, chunk, launcher);
  return chunk.exports;
}

function onFirstUse(name: string): object {
  return new Proxy({}, { get: (_, key): unknown => require(name)[key] });
}

/** False if that cannot be done here: the command then only starts more slowly. */
function compile(): boolean {
  // Files of another user, such as root, would keep the owner from removing the package.
  if (fs.statSync(__dirname).uid !== (process.getuid?.() ?? 0)) return false;
  try {
    fs.accessSync(__dirname, fs.constants.W_OK);
    // Bytecode fits only the flags that it was made with, so the compiler gets none of this process.
    process
      .getBuiltinModule("node:child_process")
      .spawnSync(process.execPath, [`${__dirname}/compile.mjs`, CHUNKS, BYTECODE], {
        env: { ...process.env, NODE_OPTIONS: "" },
        stdio: "ignore",
      });
  } catch {
    // A read-only file system, or no permission to start processes.
    return false;
  }
  return fs.existsSync(BYTECODE);
}
