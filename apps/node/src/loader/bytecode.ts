/*
 * Part of the loader: starts scripts from bytecode. Node.js would parse all of them, and compile each function at its first call.
 *
 * The first process that the package's owner runs saves the bytecode of the functions that it has used. That lies in the package, so it
 * is as trustworthy as the scripts are. Without it a program only starts more slowly.
 */
import type { Script, ScriptOptions } from "node:vm";
import type { Code } from "./code.ts";

const fs = process.getBuiltinModule("node:fs");
const path = process.getBuiltinModule("node:path");
const v8 = process.getBuiltinModule("node:v8");
const vm = process.getBuiltinModule("node:vm");
const zlib = process.getBuiltinModule("node:zlib");

/** The bytecode is saved this long after the start, when a process has used its usual functions. */
const SAVE_AFTER_MS = 5000;

/**
 * The length of the checksum at the start of a bytecode file. It covers the bytecode and its source, because V8 notices
 * neither damaged bytecode nor an edit that keeps the length of the source.
 */
const CHECKSUM_BYTES = 4;

/**
 * The name of the bytecode cache that the threads of the user's program use. Each kind of thread (role) has its own.
 */
export const PROGRAM_ROLE = "program";

/** The name of the bytecode cache that the main thread of the `holdfast` command uses. */
export const COMMAND_ROLE = "command";

/**
 * The role of the server's thread. It never saves bytecode: that blocks a thread for about 100 ms, and all processes
 * would wait for the server. It uses the bytecode of programs, which run the server's code too.
 */
const SERVER_ROLE = "server-main";

/** The bytecode for threads of one role, and for this Node.js with its flags. */
export class Bytecode {
  readonly #dist: string;
  readonly #folder: string;
  readonly #maySave: boolean;
  readonly #unsaved: { readonly file: string; readonly seed: number; readonly script: Script }[] = [];
  #isIntact: (() => boolean) | undefined;

  constructor(dist: string, role: string) {
    const tag = v8.cachedDataVersionTag();
    this.#dist = dist;
    this.#maySave = role !== SERVER_ROLE;
    this.#folder = path.join(
      dist,
      `bytecode-${this.#maySave ? role : PROGRAM_ROLE}-${process.version}-${tag}`,
    );
  }

  /**
   * Compiles a script, from its cached bytecode if there is some. Otherwise the bytecode is saved a few seconds later
   * or at exit, if this thread may save.
   */
  compile(name: string, source: string, options: ScriptOptions): Script {
    const file = this.#fileOf(name);
    const seed = zlib.crc32(source);
    const cachedData = readChecked(file, seed);
    const script = new vm.Script(source, { ...options, cachedData });
    if (cachedData === undefined && this.#maySave && this.#unsaved.push({ file, seed, script }) === 1) {
      this.#isIntact = watchBytecode();
      process.getBuiltinModule("node:timers").setTimeout(this.#save, SAVE_AFTER_MS).unref();
      process.once("exit", this.#save);
    }
    return script;
  }

  /**
   * Compiles all functions of all scripts and saves their bytecode, unless the cache already exists. Saving only the
   * functions that this run uses would not help other commands. The caller must not have started a thread, because this
   * changes V8 flags, which apply to the whole process.
   */
  saveAll(scripts: Code["scripts"]): void {
    // Nothing is saved if Node.js was started with flags, because each set of flags would need its own copy of the bytecode.
    if (process.execArgv.length > 0 || process.env["NODE_OPTIONS"]) return;
    unlessRefused(() => {
      if (fs.existsSync(this.#folder) || !this.#makeFolder()) return;
      for (const name of Object.getOwnPropertyNames(scripts)) {
        const { source = "", lineOffset, file: filename } = scripts[name] ?? {};
        v8.setFlagsFromString("--no-lazy");
        const script = new vm.Script(source, { filename, lineOffset });
        // The flag is reset before the bytecode is created: bytecode records the V8 flags, and a process with other flags ignores it.
        v8.setFlagsFromString("--lazy");
        writeChecked(this.#fileOf(name), zlib.crc32(source), script.createCachedData());
      }
    });
  }

  /** The text that was saved under this name and version. If there is none, it is made and saved. */
  text(name: string, version: string, make: () => string): string {
    const [file, seed] = [this.#fileOf(name), zlib.crc32(version)];
    const saved = readChecked(file, seed);
    if (saved !== undefined) return saved.toString();
    const text = make();
    unlessRefused(() => {
      if (this.#makeFolder()) writeChecked(file, seed, Buffer.from(text));
    });
    return text;
  }

  readonly #save = (): void => {
    process.off("exit", this.#save);
    for (const { file, seed, script } of this.#unsaved.splice(0))
      unlessRefused(() => {
        // Of the processes that have started together, only the first pays for the saving.
        if (readChecked(file, seed) === undefined && this.#isIntact?.() === true && this.#makeFolder())
          writeChecked(file, seed, script.createCachedData());
      });
  };

  /** Creates the cache's folder. False if the package belongs to another user, who could not remove files that root has left there. */
  #makeFolder(): boolean {
    if (fs.statSync(this.#dist).uid !== (process.geteuid?.() ?? 0)) return false;
    fs.accessSync(this.#dist, fs.constants.W_OK);
    fs.mkdirSync(this.#folder, { recursive: true, mode: 0o755 });
    return true;
  }

  #fileOf(name: string): string {
    return `${this.#folder}/${encodeURIComponent(name)}.bin`;
  }
}

/**
 * V8 drops the bytecode of functions that have not run for about six full collections. Without that of the start, a cache is useless, and
 * would never be replaced. The returned function tells whether a function that runs now still has its bytecode.
 */
function watchBytecode(): () => boolean {
  const script = new vm.Script("(() => { function bytecodeWitness() {} bytecodeWitness(); })()");
  script.runInThisContext();
  const { length } = script.createCachedData();
  return () => script.createCachedData().length >= length;
}

function writeChecked(file: string, seed: number, bytes: Buffer): void {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32LE(zlib.crc32(bytes, seed));
  fs.writeFileSync(file, Buffer.concat([checksum, bytes]), { mode: 0o644 });
}

function readChecked(file: string, seed: number): Buffer | undefined {
  const saved = unlessRefused(() => fs.readFileSync(file));
  if (saved === undefined || saved.length <= CHECKSUM_BYTES) return undefined;
  const bytes = saved.subarray(CHECKSUM_BYTES);
  return saved.readUInt32LE() === zlib.crc32(bytes, seed) ? bytes : undefined;
}

/** Undefined if the file is missing, or the system does not permit the call. */
function unlessRefused<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch (error) {
    // The errors of Node.js may be of another realm than `Error`.
    if (Reflect.has(Object(error), "code")) return undefined;
    throw error;
  }
}
