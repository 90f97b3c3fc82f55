/* The files through which Node.js reaches the CommonJS chunks, so that they start from bytecode (loader.cts). */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { OutputChunk, Plugin } from "rolldown";
import { ROOT } from "../workspace.ts";

const LOADER = "_loader.js";

/** A text with one other character takes twice the memory. */
export const asciiOnly: Plugin = {
  name: "ascii-only",
  generateBundle(_, files) {
    for (const file of Object.values(files))
      if (file.type === "chunk") file.code = file.code.replaceAll(/[\u0080-\uffff]/g, escaped);
  },
};

/** Writes `NAME.mjs` for each entry, and puts the loader in front of the programs of `threads`. */
export function writeNodeEntries(
  folder: string,
  entries: readonly OutputChunk[],
  threads: readonly string[],
): void {
  const loader = readFileSync(join(ROOT, "tooling/dev/dist/module/loader.cjs"), "utf8");
  writeFileSync(join(folder, LOADER), loader.replace(/^\/\/# sourceMappingURL=.*$/m, ""));
  for (const entry of entries) {
    const { name, fileName } = entry;
    if (!threads.includes(name)) {
      writeFileSync(join(folder, `${name}.mjs`), moduleOf(entry));
      continue;
    }
    renameSync(join(folder, fileName), join(folder, `_${fileName}`));
    const program = `require("./${LOADER}").load("./_${fileName}", "${name}") ?? require("./_${fileName}");\n`;
    writeFileSync(join(folder, fileName), program);
  }
}

/** The plain `require` also shows tools that trace imports which files are needed. */
function moduleOf({ fileName, imports, exports }: OutputChunk): string {
  const packages = imports.filter((specifier) => !/^(?:_|node:)/.test(specifier));
  const imported = packages.map((specifier, index) => `"${specifier}": package${index}`).join(", ");
  return [
    'import { createRequire } from "node:module";',
    ...packages.map((specifier, index) => `import * as package${index} from "${specifier}";`),
    "const require = createRequire(import.meta.url);",
    `const entry = require("./${LOADER}").load("./${fileName}", "program", {${imported}}) ?? require("./${fileName}");`,
    `export const { ${exports.filter((name) => name !== "default").join(", ")} } = entry;`,
    exports.includes("default") ? "export default entry.default;\n" : "",
  ].join("\n");
}

function escaped(unit: string): string {
  return `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
