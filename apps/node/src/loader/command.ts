/*
 * The installed command: runs the script that has this file's name, with the loader and the scripts of the library.
 *
 * Node.js takes longer to parse all of a code file than a short command takes to run. So only the scripts in use are unpacked, and
 * their texts are cached beside the bytecode. The files are read at the start, because a deploy may replace them before a script is used.
 */
import { CODE_FILE, LOADER, type Script } from "./code.ts";
import { cacheBeside, runCommand } from "./loader.ts";

const fs = process.getBuiltinModule("node:fs");
const path = process.getBuiltinModule("node:path");
const vm = process.getBuiltinModule("node:vm");

/** A script within a code file. */
interface PackedScript {
  readonly lineOffset: number;
  readonly literal: Buffer;
}

/**
 * The text that follows each script's name in the generated code file (see `codeFile` in the build). Scripts are found
 * by searching for it, without parsing the file.
 */
const MARK = '": { lineOffset: ';

const library = path.join(__dirname, "../module");
const loader = path.join(library, LOADER);
const cache = cacheBeside(loader, "texts");
const scripts: Record<string, Script> = {};
addScripts(library);
addScripts(__dirname);
runCommand({ scripts }, `${path.basename(__filename, ".cjs")}.js`, {
  file: loader,
  importInstalled: (specifier) => import(specifier),
});

function addScripts(folder: string): void {
  const file = path.join(folder, CODE_FILE);
  const { size, mtimeMs } = fs.statSync(file);
  const bytes = fs.readFileSync(file);
  let packed: ReadonlyMap<string, PackedScript> | undefined;
  const cached = (name: string, unpack: (all: ReadonlyMap<string, PackedScript>) => string): string => {
    const make = (): string => unpack((packed ??= packedScripts(bytes)));
    return cache?.text(name, `${size} ${mtimeMs}`, make) ?? make();
  };
  const index = cached(path.basename(folder), (all) =>
    JSON.stringify(Array.from(all, ([name, { lineOffset }]) => [name, lineOffset])),
  );
  for (const [name, lineOffset] of JSON.parse(index) as [string, number][]) {
    const unpack = (all: ReadonlyMap<string, PackedScript>): string =>
      vm.runInThisContext(String(all.get(name)?.literal));
    const get = (): Script => ({ file, lineOffset, source: cached(name, unpack) });
    // A new worker thread gets a copy of the enumerable scripts. It needs those of the library but not those of the
    // command, so only the former are enumerable.
    Object.defineProperty(scripts, name, { get, enumerable: folder === library });
  }
}

function packedScripts(bytes: Buffer): ReadonlyMap<string, PackedScript> {
  const packed = new Map<string, PackedScript>();
  for (let mark = bytes.indexOf(MARK); mark >= 0;) {
    const next = bytes.indexOf(MARK, mark + 1);
    const start = bytes.indexOf("'", mark);
    const end = bytes.lastIndexOf("'", next < 0 ? bytes.lastIndexOf("\n}, build: ") : next) + 1;
    packed.set(bytes.toString("utf8", bytes.lastIndexOf('"', mark - 1) + 1, mark), {
      lineOffset: Number.parseInt(bytes.toString("utf8", mark + MARK.length, start), 10),
      literal: bytes.subarray(start, end),
    });
    mark = next;
  }
  return packed;
}
