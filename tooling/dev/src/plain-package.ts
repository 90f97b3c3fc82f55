/*
 * Puts compiled packages of the workspace into one folder, where they import one another by relative paths.
 *
 * Only what the entries reach is copied, so neither tests nor leftovers of earlier builds get in. Source maps stay out: they point at sources that are not
 * installed.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, posix } from "node:path";
import { readManifest, ROOT, workspacePackages } from "./workspace.ts";

/** What becomes one package. */
export interface PlainPackage {
  /** Folder of the package that has the entries, from the root. */
  readonly mainFolder: string;
  /** What is loaded from outside: modules and type declarations, as files of its `dist`; `../NAME/FILE` for another package. */
  readonly entries: readonly string[];
  /** Folder to write; what was there is removed. */
  readonly target: string;
}

// The compiler writes each of these statements on one line.
const IMPORT_STATEMENT = /^(?:(?:import|export)\b[^"\n]*\bfrom |import )"([^"\n]+)";/gm;
const IMPORT_CALL = /\bimport\("([^"\n]+)"\)/g;
const THREAD_PROGRAM = /\bnew Worker\(new URL\("([^"\n]+)"/g;
const MAP_REFERENCE = /^\/\/# sourceMappingURL=.*$/m;

/** Writes the package. @throws Error for an import that would not work where it is installed. */
export function writePlainPackage({ mainFolder, entries, target }: PlainPackage): void {
  const folders = new Map([...workspacePackages(), [readManifest(mainFolder).name, mainFolder]]);
  const installed = Object.keys(readManifest(".").dependencies ?? {});
  const sources = new Map([...folders.values()].map((folder) => [basename(folder), folder]));
  rmSync(target, { recursive: true, force: true });

  // Files are named by their place in the target: `member/index.js`. The set grows while it is gone through.
  const files = new Set(entries.map((entry) => posix.join(basename(mainFolder), entry)));
  for (const file of files) {
    const [name = "", ...path] = file.split("/");
    const text = readFileSync(join(ROOT, sources.get(name) ?? name, "dist", ...path), "utf8");
    const into = join(target, file);
    mkdirSync(dirname(into), { recursive: true });
    writeFileSync(into, rewriteImports(text.replace(MAP_REFERENCE, ""), file));
  }

  function rewriteImports(text: string, importer: string): string {
    const rewrite = (statement: string, specifier: string): string => {
      const module = moduleOf(specifier, importer);
      if (module === undefined) return statement;
      files.add(importer.endsWith(".d.ts") ? module.replace(/\.js$/, ".d.ts") : module);
      const path = posix.relative(posix.dirname(importer), module);
      return statement.replace(`"${specifier}"`, `"${path.startsWith(".") ? path : `./${path}`}"`);
    };
    return text
      .replace(IMPORT_STATEMENT, rewrite)
      .replace(IMPORT_CALL, rewrite)
      .replace(THREAD_PROGRAM, rewrite);
  }

  /** The imported file of the target; undefined for what is installed beside the package. */
  function moduleOf(specifier: string, importer: string): string | undefined {
    // Type declarations name the sources that they were made of.
    if (specifier.startsWith("."))
      return posix.join(posix.dirname(importer), specifier.replace(/\.ts$/, ".js"));
    const folder = folders.get(specifier);
    if (folder !== undefined) return `${basename(folder)}/index.js`;
    if (specifier.startsWith("node:") || installed.some((name) => `${specifier}/`.startsWith(`${name}/`)))
      return undefined;
    throw new Error(`${importer} imports ${specifier}, which the package.json at the root does not name`);
  }
}
