/*
 * Runs the scripts of the installed package, in a program, in the command and in the threads that the library starts.
 *
 * This file may end up in a user's bundle, in either module format. So it uses no `require`, `__filename` or `import.meta`, and needs no
 * file. A framework may put it into several bundles of one process. They share one instance of the library, and so one membership.
 *
 * The text of each script is in memory from the start, but a script runs only when one of its exports is first read.
 */
import type { Worker, WorkerOptions } from "node:worker_threads";
import { Bytecode, COMMAND_ROLE, PROGRAM_ROLE } from "./bytecode.ts";
import { type Build, type Code, CODE_FILE, CODE_START, LIBRARY_CODE, LOADER, type Script } from "./code.ts";
import { ownFile } from "./own-file.ts";

const fs = process.getBuiltinModule("node:fs");
const path = process.getBuiltinModule("node:path");
const vm = process.getBuiltinModule("node:vm");

/** Modules that are loaded at first use. Each takes long to load, and most programs use none, although the chunks import them. */
const DEFERRED = /^(?:node:(?:child_process|dgram|dns|stream\/consumers|tls)|croner|https-proxy-agent)/;

/** As in `engines`, which npm does not enforce. An older Node.js would fail in the middle of an `open`. */
const OLDEST_NODE = [26, 1] as const;

const IS_NODE = !("bun" in process.versions || "deno" in process.versions);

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

interface LateModule extends Module {
  state: "waiting" | "running" | "run";
}

/** The code and the libraries that the file of each entry point imports, and passes to the loader. */
interface Parts {
  readonly code: Build;
  /** The exports of installed libraries, by their names. */
  readonly imported: Readonly<Record<string, object>>;
}

/** The environment in which the scripts run. */
interface Host {
  /** The loader's file, or the bundle that contains it. */
  readonly file: string;
  /**
   * The kind of thread, such as a program's or the command's. It selects the bytecode cache, because each kind uses
   * different functions.
   */
  readonly role: string;
  readonly imported?: Parts["imported"];
  /** The `import()` of the command's file. */
  readonly importInstalled?: (specifier: string) => Promise<unknown>;
}

/**
 * Loads an entry point of the library by name, and returns its exports. All entry points of one build share one
 * instance of the library.
 */
export function load({ code, imported }: Parts, name: string, peer?: Peer): object {
  const instances = globalThis as Record<symbol, Library | undefined>;
  const library = (instances[Symbol.for(`holdfast.${code.build}`)] ??= new Library(code, {
    file: ownFile(),
    role: PROGRAM_ROLE,
    imported,
  }));
  return peer === undefined ? library.require(name) : library.requireWith(name, peer);
}

/** The scripts of the package that has this {@link CODE_FILE}. Undefined in a bundle, whose modules have no files of their own. */
export function readCode(file: string | undefined): Build | undefined {
  if (file === undefined || path.basename(file) !== CODE_FILE) return undefined;
  const filename = path.join(file, "..", LIBRARY_CODE);
  const text = fs.readFileSync(filename, "utf8");
  return Reflect.apply(
    vm.compileFunction(text.replace(CODE_START, "return"), [], { filename }),
    undefined,
    [],
  );
}

/** The entry point within a worker thread of the library: runs the script `name` of `code`. */
export function runThread(code: Code, name: string, file: string): void {
  new Library(code, { file, role: path.basename(name, ".js") }).require(name);
}

/** Runs the script `name` as the `holdfast` command, after saving the bytecode of all scripts if none is cached. */
export function runCommand(code: Code, name: string, host: Omit<Host, "role">): void {
  const library = new Library(code, { ...host, role: COMMAND_ROLE });
  library.bytecode?.saveAll(code.scripts);
  library.require(name);
}

/** The bytecode cache in this loader's package. Undefined in a bundle, on Bun and Deno, and with `HOLDFAST_BYTECODE=off`. */
export function cacheBeside(file: string, role: string): Bytecode | undefined {
  const isCached = isInstalled(file) && process.env["HOLDFAST_BYTECODE"] !== "off";
  return isCached ? new Bytecode(path.join(file, "../.."), role) : undefined;
}

function isInstalled(file: string): boolean {
  return IS_NODE && path.basename(file) === LOADER && fs.existsSync(path.join(file, "..", CODE_FILE));
}

class Library {
  readonly bytecode: Bytecode | undefined;
  readonly #code: Code;
  readonly #file: string;
  readonly #importInstalled: Host["importInstalled"];
  /** The file that stack traces name. */
  readonly #codeFile: string;
  /** True if the library runs in a `vm` context with globals of its own, as under test runners such as Jest. */
  readonly #isSandboxed: boolean = vm.runInThisContext("Object") !== Object;
  readonly #imported: Parts["imported"];
  readonly #modules = new Map<string, LateModule>();
  readonly #adapters = new Map<string, Map<unknown, Module>>();

  constructor(code: Code, { file, role, imported = {}, importInstalled }: Host) {
    const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
    if (IS_NODE && (major - OLDEST_NODE[0] || minor - OLDEST_NODE[1]) < 0)
      throw new Error(
        `Holdfast needs Node.js ${OLDEST_NODE.join(".")} or later, and this is ${process.versions.node}`,
      );
    this.#code = code;
    this.#file = file;
    this.#importInstalled = importInstalled;
    this.#imported = imported;
    this.#codeFile = isInstalled(file) ? path.join(file, "..", LIBRARY_CODE) : `holdfast/${CODE_FILE}`;
    this.bytecode = cacheBeside(file, role);
  }

  /** The exports of a script, of a module of Node.js, or of an installed package. */
  require(name: string): object {
    if (!Object.hasOwn(this.#code.scripts, name))
      return (
        this.#imported[name] ??
        process.getBuiltinModule(name) ??
        process.getBuiltinModule("node:module").createRequire(this.#file)(name)
      );
    const module = this.#moduleOf(name);
    if (module.state === "running")
      throw new Error(`the script ${name} is read before it has run to its end`);
    if (module.state === "run") return module.exports;
    module.state = "running";
    try {
      Object.setPrototypeOf(this.#run(name, module).exports, Object.prototype);
      module.state = "run";
    } finally {
      // After an overflow of the stack, the next use tries again.
      if (module.state === "running") module.state = "waiting";
    }
    return module.exports;
  }

  /** Until a script has run, its exports inherit from a proxy that runs it. Then they are a plain object, which costs nothing. */
  #moduleOf(name: string): LateModule {
    return this.#modules.getOrInsertComputed(name, () => ({
      state: "waiting",
      exports: Object.create(
        new Proxy({}, { get: (_, key): unknown => Reflect.get(this.require(name), key) }),
      ),
    }));
  }

  /** Loads an adapter. An adapter extends the classes of its peer package, so it is run once for each copy of that package. */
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
      if (specifier.startsWith("./")) return this.#moduleOf(specifier.slice(2)).exports;
      if (!DEFERRED.test(specifier)) return this.require(specifier);
      return new Proxy({}, { get: (_, key): unknown => Reflect.get(this.require(specifier), key) });
    };
    this.#compile(name)(module.exports, requireOther, module, this.#startThread, this.#importInstalled);
    return module;
  }

  #compile(name: string): (...parameters: readonly unknown[]) => void {
    // The cast is safe: the build has checked that each name is that of a script.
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
    // The library's code reaches the new worker thread as environment data, of which each new thread gets a copy.
    // `workerData` is left to the caller.
    threads.setEnvironmentData(THREAD_DATA, { code: this.#code, file: this.#file, name });
    try {
      return new threads.Worker(THREAD_PROGRAM, { ...options, eval: true });
    } finally {
      // The data is cleared again, so that threads which the user starts get no copy of it.
      threads.setEnvironmentData(THREAD_DATA, false);
    }
  };
}
