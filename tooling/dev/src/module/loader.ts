/*
 * Runs the scripts of the installed package, in a program, in the command and in the threads that the library starts.
 *
 * This file may end up in a user's bundle, in either module format. So it uses no `require`, `__filename` or `import.meta`, and needs no
 * file. A framework may put it into several bundles of one process. They share one instance of the library, and so one membership.
 */
import type { Worker, WorkerOptions } from "node:worker_threads";
import { Bytecode, COMMAND_ROLE, PROGRAM_ROLE } from "./bytecode.ts";
import { type Build, type Code, CODE_FILE, LOADER, type Script } from "./code.ts";
import { ownFile } from "./own-file.ts";

const fs = process.getBuiltinModule("node:fs");
const path = process.getBuiltinModule("node:path");
const vm = process.getBuiltinModule("node:vm");

/** Each takes long to load, and most programs use none, although the chunks import them. */
const DEFERRED =
  /^(?:node:(?:child_process|dgram|dns|stream\/consumers|tls)|croner|https-proxy-agent|mrmime)/;

const THREAD_DATA = "holdfast.thread";

const THREAD_PROGRAM = `{
  const { code, file, name } = process.getBuiltinModule("node:worker_threads").getEnvironmentData("${THREAD_DATA}");
  const loader = {};
  process.getBuiltinModule("node:vm").runInThisContext(code.scripts["${LOADER}"].source)(loader);
  loader.runThread(code, name, file);
}`;

/** A package that an entry and the user's program both use, such as Keyv. */
interface Peer {
  readonly name: string;
  readonly exports: { readonly default?: unknown };
}

interface Module {
  readonly exports: object;
}

/** The exports of an entry. */
export function load(code: Build, name: string, peer?: Peer): object {
  const instances = globalThis as Record<symbol, Library | undefined>;
  const library = (instances[Symbol.for(`holdfast.${code.build}`)] ??= new Library(
    code,
    ownFile(),
    PROGRAM_ROLE,
  ));
  return peer === undefined ? library.require(name) : library.requireWith(name, peer);
}

/** Runs the program of a thread, in that thread. */
export function runThread(code: Code, name: string, file: string): void {
  new Library(code, file, path.basename(name, ".js")).require(name);
}

/** Runs a command. */
export function runCommand(code: Code, name: string, file: string): void {
  const library = new Library(code, file, COMMAND_ROLE);
  library.bytecode?.saveAll(code.scripts);
  library.require(name);
}

/** The cache in the package of this loader, unless it must have none. */
export function cacheBeside(file: string, role: string): Bytecode | undefined {
  const isCached = isInstalled(file) && process.env["HOLDFAST_BYTECODE"] !== "off";
  return isCached ? new Bytecode(path.join(file, "../.."), role) : undefined;
}

function isInstalled(file: string): boolean {
  const isNode = !("bun" in process.versions || "deno" in process.versions);
  return isNode && path.basename(file) === LOADER && fs.existsSync(path.join(file, "..", CODE_FILE));
}

class Library {
  readonly bytecode: Bytecode | undefined;
  readonly #code: Code;
  readonly #file: string;
  /** The file that stack traces name. */
  readonly #codeFile: string;
  /** Test runners such as Jest have a realm of their own. */
  readonly #isSandboxed: boolean = vm.runInThisContext("Object") !== Object;
  readonly #modules = new Map<string, Module>();
  readonly #adapters = new Map<string, Map<unknown, Module>>();

  /**
   * @param file - The loader's file, or the bundle that contains it.
   * @param role - Threads of different roles use different functions, so the role chooses the bytecode.
   */
  constructor(code: Code, file: string, role: string) {
    this.#code = code;
    this.#file = file;
    this.#codeFile = isInstalled(file) ? path.join(file, "..", CODE_FILE) : `holdfast/${CODE_FILE}`;
    this.bytecode = cacheBeside(file, role);
  }

  /** The exports of a script, of a module of Node.js, or of an optional package. */
  require(specifier: string): object {
    const name = specifier.replace(/^\.\//, "");
    const known = this.#modules.get(name);
    if (known !== undefined) return known.exports;
    if (!Object.hasOwn(this.#code.scripts, name))
      return (
        process.getBuiltinModule(name) ??
        process.getBuiltinModule("node:module").createRequire(this.#file)(name)
      );
    // Scripts may require one another in a circle.
    const module = { exports: {} };
    this.#modules.set(name, module);
    return this.#run(name, module).exports;
  }

  /** An adapter extends the classes of its peer, so it runs once for each copy of that. */
  requireWith(name: string, peer: Peer): object {
    const copies = this.#adapters.get(name) ?? new Map<unknown, Module>();
    // The default export of an imported CommonJS package is the object that `require` gives.
    const copy = peer.exports.default ?? peer.exports;
    const module = copies.get(copy) ?? this.#run(name, { exports: {} }, peer);
    this.#adapters.set(name, copies.set(copy, module));
    return module.exports;
  }

  #run(name: string, module: Module, peer?: Peer): Module {
    const requireOther = (specifier: string): object => {
      if (specifier === peer?.name) return peer.exports;
      if (!DEFERRED.test(specifier)) return this.require(specifier);
      return new Proxy({}, { get: (_, key): unknown => Reflect.get(this.require(specifier), key) });
    };
    this.#compile(name)(module.exports, requireOther, module, this.#startThread);
    return module;
  }

  #compile(name: string): (...parameters: readonly object[]) => void {
    // The build has checked that each name is that of a script.
    const { source, lineOffset, file: filename = this.#codeFile } = this.#code.scripts[name] as Script;
    if (this.#isSandboxed) {
      const placed = `${"\n".repeat(lineOffset)}${source}\n//# sourceURL=${filename}`;
      // oxlint-disable-next-line no-eval -- Nothing else compiles into the realm of a sandbox from within it.
      return globalThis.eval(placed);
    }
    const options = { filename, lineOffset };
    return (
      this.bytecode?.compile(name, source, options) ?? new vm.Script(source, options)
    ).runInThisContext();
  }

  readonly #startThread = (name: string, options: WorkerOptions): Worker => {
    const threads = process.getBuiltinModule("node:worker_threads");
    // A new thread gets a copy of this. Its `workerData` belongs to the caller.
    threads.setEnvironmentData(THREAD_DATA, { code: this.#code, file: this.#file, name });
    try {
      return new threads.Worker(THREAD_PROGRAM, { ...options, eval: true });
    } finally {
      // The user's threads need no copy.
      threads.setEnvironmentData(THREAD_DATA, false);
    }
  };
}
