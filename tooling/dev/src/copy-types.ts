/*
 * Puts the type declarations of the workspace's packages into one folder, where they import one another by relative paths.
 *
 * Only what the entries reach is copied, so neither tests nor leftovers of earlier builds get in. Maps stay out: they point at sources that are not
 * installed.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join, posix } from "node:path";
import { type Declarations, importedFile, importsOf, replaceImports, specifierOf } from "./declarations.ts";
import { withoutUnusedExports } from "./unused-exports.ts";
import { ENTRIES } from "./entries.ts";
import { installedFolders, isDependency, readManifest, ROOT } from "./workspace.ts";

const ENTRY_FILES = Object.keys(ENTRIES).map((name) => `${name}.d.ts`);
const DEFAULT_EXPORT = /^export (?:default\b|\{[^}]*\bdefault\s*[,}])/m;
const MAP_REFERENCE = /^\/\/# sourceMappingURL=.*$/m;

/**
 * Writes the types of both formats. They lie in `commonjs`, because an ES module can import CommonJS under all settings of a compiler.
 * @throws Error for an import that would not work where it is installed.
 */
export function writePackageTypes(dist: string): void {
  const declarations = withoutUnusedExports(readDeclarations(), ENTRY_FILES);
  const doubled = formatDependent(declarations);
  for (const [file, text] of declarations) {
    write(join(dist, "commonjs", file), text);
    if (!doubled.has(file)) continue;
    const shared = replaceImports(text, (specifier) => {
      const imported = importedFile(file, specifier);
      if (imported === undefined || doubled.has(imported)) return specifier;
      return specifierOf(`module/${file}`, `commonjs/${imported}`);
    });
    write(join(dist, "module", file), shared);
  }
}

/** The files that each format needs for itself. A default export means another thing in each, and a peer such as Keyv has other classes. */
function formatDependent(declarations: Declarations): ReadonlySet<string> {
  const { peerDependencies = {} } = readManifest(".");
  const files = new Set(ENTRY_FILES);
  const imports = new Map<string, readonly (string | undefined)[]>();
  for (const [file, text] of declarations) {
    const specifiers = importsOf(text).map(({ specifier }) => specifier);
    imports.set(
      file,
      specifiers.map((specifier) => importedFile(file, specifier)),
    );
    if (DEFAULT_EXPORT.test(text) || specifiers.some((specifier) => specifier in peerDependencies))
      files.add(file);
  }
  // The set grows while it is gone through.
  for (const file of files)
    for (const [importer, imported] of imports) if (imported.includes(file)) files.add(importer);
  return files;
}

function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

function readDeclarations(): Declarations {
  const folders = installedFolders();
  const { peerDependencies = {} } = readManifest(".");
  const sources = new Map([...folders.values()].map((folder) => [basename(folder), folder]));
  const declarations = new Map<string, string>();

  // Files are named by their place in `types`. The set grows while it is gone through.
  const files = new Set<string>();
  for (const [name, path] of Object.entries(ENTRIES)) {
    const module = path.replace(/^\w+\/([^/]+)\/dist\//, "$1/");
    const hasDefault = DEFAULT_EXPORT.test(readFileSync(join(ROOT, `${path}.d.ts`), "utf8"));
    const exported = hasDefault ? ["*", "{ default }"] : ["*"];
    const lines = exported.map((names) => `export ${names} from "./types/${module}.js";\n`);
    declarations.set(`${name}.d.ts`, lines.join(""));
    files.add(`${module}.d.ts`);
  }
  for (const file of files) {
    const [name = "", ...path] = file.split("/");
    const text = readFileSync(join(ROOT, sources.get(name) ?? name, "dist", ...path), "utf8");
    const relinked = replaceImports(text.replace(MAP_REFERENCE, ""), (specifier) => {
      const imported = moduleOf(specifier, file)?.replace(/\.js$/, ".d.ts");
      if (imported === undefined) return specifier;
      files.add(imported);
      return specifierOf(file, imported);
    });
    declarations.set(`types/${file}`, relinked);
  }
  return declarations;

  /** The imported file of the target; undefined for what is installed beside the package. */
  function moduleOf(specifier: string, importer: string): string | undefined {
    // Type declarations name the sources that they were made of.
    if (specifier.startsWith("."))
      return posix.join(posix.dirname(importer), specifier.replace(/\.ts$/, ".js"));
    const [scope, name, ...subpath] = specifier.split("/");
    const folder = folders.get(name === undefined ? specifier : `${scope}/${name}`);
    if (folder !== undefined) return `${basename(folder)}/${subpath.join("/") || "index"}.js`;
    if (specifier in peerDependencies && !/(?:^|\/)adapters\//.test(importer))
      throw new Error(`${importer} imports the optional ${specifier}, which only an adapter may do`);
    if (isDependency(specifier)) return undefined;
    throw new Error(`${importer} imports ${specifier}, which is not installed with the package`);
  }
}
