/*
 * Loads the CommonJS chunks of the installed package from bytecode. Node.js would parse all of them, and compile each function at its first call.
 *
 * The first process that the package's owner runs saves the bytecode of the functions that it has used. That lies beside the chunks, so it
 * is as trustworthy as they are. Without it a program only starts more slowly.
 */
const fs: typeof import("node:fs") = require("node:fs");
const { createRequire }: typeof import("node:module") = require("node:module");
const path: typeof import("node:path") = require("node:path");
const timers: typeof import("node:timers") = require("node:timers");
const v8: typeof import("node:v8") = require("node:v8");
const vm: typeof import("node:vm") = require("node:vm");
const { crc32 }: typeof import("node:zlib") = require("node:zlib");

/** Each takes long to load, and most programs use none, although the chunks import them. */
const DEFERRED = /^node:(?:child_process|dgram|dns|stream\/consumers|tls)/;

/** The same for a package. Where a proxy is set it is loaded at once, because a deploy may delete its files later. */
const PROXY_PACKAGE = "https-proxy-agent";

/** A process has used its usual functions by then. */
const SAVE_AFTER_MS = 5000;

/** V8 notices neither damaged bytecode nor an edit that keeps the length of the source. So the bytecode follows a checksum of both. */
const CHECKSUM_BYTES = 4;

interface Chunk {
  readonly exports: object;
}

const chunks = new Map<string, Chunk>();
const unsaved: { readonly file: string; readonly seed: number; readonly script: import("node:vm").Script }[] =
  [];
let folder = "";

/**
 * The exports of a chunk. Undefined in a sandbox or a bundle, where the caller must use `require`.
 *
 * @param role - Threads of different roles use different functions, so each has its own bytecode.
 * @param imported - Packages of which the program has an ES module. `require` would load a second copy.
 */
function load(
  name: string,
  role: string,
  imported: Readonly<Record<string, object>> = {},
): object | undefined {
  if (vm.runInThisContext("Object") !== Object || !fs.existsSync(path.join(__dirname, name)))
    return undefined;
  folder ||= path.join(__dirname, `bytecode-${role}-${process.version}-${v8.cachedDataVersionTag()}`);
  const requireOther = createRequire(__filename);
  const requireAny = (specifier: string): object => {
    if (specifier.startsWith("./")) return (chunks.get(specifier) ?? run(specifier, requireAny)).exports;
    const isDeferred = specifier === PROXY_PACKAGE ? !hasProxy() : DEFERRED.test(specifier);
    if (!isDeferred) return imported[specifier] ?? requireOther(specifier);
    return new Proxy({}, { get: (_, key): unknown => requireOther(specifier)[key] });
  };
  return requireAny(name);
}

function run(name: string, requireAny: (specifier: string) => object): Chunk {
  const [filename, file] = [path.join(__dirname, name), path.join(folder, `${name}.bin`)];
  const bytes = fs.readFileSync(filename);
  const seed = crc32(bytes);
  // The chunks are ASCII.
  const source = `(function (exports, require, module, __filename) {${bytes.toString("latin1")}\n})`;
  const cachedData = bytecodeIn(file, seed);
  const script = new vm.Script(source, { filename, cachedData });
  if (cachedData === undefined && unsaved.push({ file, seed, script }) === 1) {
    timers.setTimeout(save, SAVE_AFTER_MS).unref();
    process.once("exit", save);
  }
  const chunk = { exports: {} };
  chunks.set(name, chunk);
  script.runInThisContext()(chunk.exports, requireAny, chunk, filename);
  return chunk;
}

function bytecodeIn(file: string, seed: number): Buffer | undefined {
  const saved = unlessRefused(() => fs.readFileSync(file));
  if (saved === undefined || saved.length <= CHECKSUM_BYTES) return undefined;
  const bytecode = saved.subarray(CHECKSUM_BYTES);
  return saved.readUInt32LE() === crc32(bytecode, seed) ? bytecode : undefined;
}

function save(): void {
  process.off("exit", save);
  for (const { file, seed, script } of unsaved.splice(0))
    unlessRefused(() => {
      // Files of another user, such as root, would keep the owner from removing the package.
      if (fs.statSync(__dirname).uid !== (process.geteuid?.() ?? 0)) return;
      fs.accessSync(__dirname, fs.constants.W_OK);
      fs.mkdirSync(folder, { recursive: true, mode: 0o755 });
      const [checksum, bytecode] = [Buffer.alloc(CHECKSUM_BYTES), script.createCachedData()];
      checksum.writeUInt32LE(crc32(bytecode, seed));
      fs.writeFileSync(file, Buffer.concat([checksum, bytecode]), { mode: 0o644 });
    });
}

function hasProxy(): boolean {
  return (process.env["https_proxy"] ?? process.env["HTTPS_PROXY"]) !== undefined;
}

/** Undefined if the file is missing, or the system does not permit the call. */
function unlessRefused<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch (error) {
    if (error instanceof Error && "code" in error) return undefined;
    throw error;
  }
}

module.exports = { load };
