/*
 * Puts the type declarations of the workspace's packages into one folder, where they import one another by relative paths.
 *
 * Only what the entries reach is copied, so neither tests nor leftovers of earlier builds get in. Maps stay out: they point at sources that are not
 * installed.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join, posix } from "node:path";
import { ENTRIES } from "./entries.ts";
import { installedFolders, isDependency, readManifest, ROOT } from "./workspace.ts";

// The compiler writes each of these statements on one line, unless its names have comments.
const IMPORT_STATEMENT =
  /^(?:(?:import|export)\b[^"\n]*\bfrom |export (?:type )?\{[^"}]*\} from |import )"([^"\n]+)";/gm;
const IMPORT_CALL = /\bimport\("([^"\n]+)"\)/g;
const DEFAULT_EXPORT = /^export (?:default\b|\{[^}]*\bdefault\s*[,}])/m;
const MAP_REFERENCE = /^\/\/# sourceMappingURL=.*$/m;

/** Writes `NAME.d.ts` for each entry, and what these import in `types`. @throws Error for an import that would not work where it is installed. */
export function copyTypes(target: string): void {
  const folders = installedFolders();
  const { peerDependencies = {} } = readManifest(".");
  const sources = new Map([...folders.values()].map((folder) => [basename(folder), folder]));

  // Files are named by their place in the target. The set grows while it is gone through.
  const files = new Set<string>();
  mkdirSync(target, { recursive: true });
  for (const [name, path] of Object.entries(ENTRIES)) {
    const module = path.replace(/^\w+\/([^/]+)\/dist\//, "$1/");
    const hasDefault = DEFAULT_EXPORT.test(readFileSync(join(ROOT, `${path}.d.ts`), "utf8"));
    const exported = hasDefault ? ["*", "{ default }"] : ["*"];
    const lines = exported.map((names) => `export ${names} from "./types/${module}.js";\n`);
    writeFileSync(join(target, `${name}.d.ts`), lines.join(""));
    files.add(`${module}.d.ts`);
  }
  for (const file of files) {
    const [name = "", ...path] = file.split("/");
    const text = readFileSync(join(ROOT, sources.get(name) ?? name, "dist", ...path), "utf8");
    const into = join(target, "types", file);
    mkdirSync(dirname(into), { recursive: true });
    writeFileSync(into, rewriteImports(text.replace(MAP_REFERENCE, ""), file));
  }

  function rewriteImports(text: string, importer: string): string {
    const rewrite = (statement: string, specifier: string): string => {
      const module = moduleOf(specifier, importer);
      if (module === undefined) return statement;
      files.add(module.replace(/\.js$/, ".d.ts"));
      const path = posix.relative(posix.dirname(importer), module);
      return statement.replace(`"${specifier}"`, `"${path.startsWith(".") ? path : `./${path}`}"`);
    };
    return text.replace(IMPORT_STATEMENT, rewrite).replace(IMPORT_CALL, rewrite);
  }

  /** The imported file of the target; undefined for what is installed beside the package. */
  function moduleOf(specifier: string, importer: string): string | undefined {
    // Type declarations name the sources that they were made of.
    if (specifier.startsWith("."))
      return posix.join(posix.dirname(importer), specifier.replace(/\.ts$/, ".js"));
    const [scope, name, ...subpath] = specifier.split("/");
    const folder = folders.get(name === undefined ? specifier : `${scope}/${name}`);
    if (folder !== undefined) return `${basename(folder)}/${subpath.join("/") || "index"}.js`;
    if (specifier in peerDependencies && !importer.includes("/adapters/"))
      throw new Error(`${importer} imports the optional ${specifier}, which only an adapter may do`);
    if (isDependency(specifier)) return undefined;
    throw new Error(`${importer} imports ${specifier}, which the package.json at the root does not name`);
  }
}
