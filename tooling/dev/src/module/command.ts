/*
 * The installed command: runs the script that has this file's name, with the loader and the scripts of the library.
 *
 * Node.js takes longer to parse all of a code file than a short command takes to run. So only the scripts in use are parsed.
 */
import { CODE_FILE, LOADER, type Script } from "./code.ts";
import { runCommand } from "./loader.ts";

const fs = process.getBuiltinModule("node:fs");
const path = process.getBuiltinModule("node:path");
const vm = process.getBuiltinModule("node:vm");

/** `codeFile` writes this between the name of a script and its fields. */
const MARK = '": { lineOffset: ';

const library = path.join(__dirname, "../commonjs");
const scripts: Record<string, Script> = {};
addScripts(library);
addScripts(__dirname);
runCommand({ scripts }, `${path.basename(__filename, ".cjs")}.js`, path.join(library, LOADER));

function addScripts(folder: string): void {
  const file = path.join(folder, CODE_FILE);
  const bytes = fs.readFileSync(file);
  for (let mark = bytes.indexOf(MARK); mark >= 0;) {
    const [start, next] = [mark, bytes.indexOf(MARK, mark + 1)];
    const get = (): Script => {
      const end = bytes.lastIndexOf(next < 0 ? "\n}, build: " : "\n", next);
      return { ...vm.runInThisContext(`({"script${bytes.toString("utf8", start, end)}})`).script, file };
    };
    const name = bytes.toString("utf8", bytes.lastIndexOf('"', start - 1) + 1, start);
    // A new thread gets a copy of the enumerable scripts, and needs only those of the library.
    Object.defineProperty(scripts, name, { get, enumerable: folder === library });
    mark = next;
  }
}
