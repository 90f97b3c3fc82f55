/* The texts of the files that Node.js, bundlers and tracers see. All their imports are static, and no ES module imports CommonJS of this package. */
import { createHash } from "node:crypto";
import type { Format } from "../entries.ts";
import { IMPORTED } from "./chunks.ts";
import type { Layout } from "./layout.ts";

/** What a program can import. */
export interface Entry {
  readonly fileName: string;
  readonly exports: readonly string[];
  /** The package that the entry shares with the program. */
  readonly peer: string | undefined;
}

/** The code file of CommonJS. Jest cannot require an ES module, so that is read as text. Bundlers and tracers follow the `require`. */
export function requiredCode({ LOADER, LIBRARY_CODE }: Layout): string {
  return `module.exports = require("./${LOADER}").readCode(module.filename) ?? require("${LIBRARY_CODE}").default;\n`;
}

/** The file of an entry. */
export function entryFile({ fileName, exports, peer }: Entry, format: Format, layout: Layout): string {
  const peerArgument = peer === undefined ? "" : `, { name: "${peer}", exports: peer }`;
  return [
    peer === undefined ? "" : importOf("peer", peer, format),
    ...IMPORTED.map((name) => importOf(name, name, format)),
    ownImports(format, layout),
    `const entry = loader.load({ code, imported: { ${IMPORTED.join(", ")} } }, "${fileName}"${peerArgument});\n`,
    ...(format === "module" ? moduleExports(exports) : commonExports(exports)),
  ].join("");
}

/** The text of a code file. A script keeps its lines, so stack traces lead to them, and people can read and patch it. */
export function codeFile(
  modules: ReadonlyMap<string, string>,
  licences: string,
  { CODE_START }: Layout,
): string {
  const build = createHash("sha256");
  const lines = [`${CODE_START} { scripts: {`];
  let lineOffset = 1;
  for (const [name, code] of modules) {
    const source = asciiOf(`(function (exports, require, module, startThread, importInstalled) {${code}\n})`);
    build.update(source);
    // V8 reads a template literal half as fast.
    const literal = source.replaceAll(/['\\]/g, "\\$&").replaceAll("\r", "\\r").replaceAll("\n", "\\n\\\n");
    // A getter keeps the text of a script that never runs out of the heap.
    lines.push(`"${name}": { lineOffset: ${lineOffset}, get source() { return '${literal}'; } },`);
    lineOffset += source.split("\n").length;
  }
  // Minifiers keep a comment that begins like this.
  lines.push(`}, build: "${build.digest("hex").slice(0, 16)}" };`, `/*!\n${asciiOf(licences)}\n*/\n`);
  return lines.join("\n");
}

function moduleExports(names: readonly string[]): readonly string[] {
  return names.map((name) =>
    name === "default" ? "export default entry.default;\n" : `export const ${name} = entry.${name};\n`,
  );
}

function commonExports(names: readonly string[]): readonly string[] {
  const lines = names.map((name) => `exports.${name} = entry.${name};\n`);
  return names.includes("default")
    ? ['Object.defineProperty(exports, "__esModule", { value: true });\n', ...lines]
    : lines;
}

function ownImports(format: Format, { CODE_FILE, LOADER }: Layout): string {
  const code =
    format === "module" ? `import code from "./${CODE_FILE}";\n` : importOf("code", `./${CODE_FILE}`, format);
  return code + importOf("loader", `./${LOADER}`, format);
}

function importOf(name: string, specifier: string, format: Format): string {
  return format === "module"
    ? `import * as ${name} from "${specifier}";\n`
    : `const ${name} = require("${specifier}");\n`;
}

/** A text with one other character takes twice the memory. */
function asciiOf(text: string): string {
  return text.replaceAll(
    /[\u0080-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
