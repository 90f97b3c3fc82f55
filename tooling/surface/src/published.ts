/*
 * The packages that people install, and their built type declarations as the compiler reads them.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import ts from "typescript-api";

/** A package of a build. */
export interface Published {
  readonly name: string;
  readonly folder: string;
  /** Path of the declarations of its exports. */
  readonly types: string;
}

/** The settings of a strict user. */
export const COMPILER_OPTIONS: ts.CompilerOptions = {
  module: ts.ModuleKind.NodeNext,
  moduleResolution: ts.ModuleResolutionKind.NodeNext,
  target: ts.ScriptTarget.ES2025,
  strict: true,
  skipLibCheck: true,
  types: [],
};

/** Path of the record of the entries `/stable`. It only grows. */
export const STABLE_RECORD: string = fileURLToPath(new URL("../stable-entries.d.ts", import.meta.url));

/** The published packages of a build, by name. */
export function publishedPackages(root: string): readonly Published[] {
  return ["packages", "apps"]
    .flatMap((row) => readdirSync(join(root, row)).map((name) => join(root, row, name)))
    .flatMap((folder) => readPackage(folder) ?? [])
    .toSorted((left, right) => (left.name < right.name ? -1 : 1));
}

/** The entries `/stable`, which other packages import within a range of versions. */
export function stableEntries(root: string): readonly Published[] {
  return publishedPackages(root)
    .filter(({ folder }) => existsSync(join(folder, "src", "stable.ts")))
    .map(({ name, folder }) => ({
      name: `${name}/stable`,
      folder,
      types: join(folder, "dist", "stable.d.ts"),
    }));
}

/** What the module at `path` exports. */
export function exportsOf(program: ts.Program, path: string): readonly ts.Symbol[] {
  const checker = program.getTypeChecker();
  const file = program.getSourceFile(path);
  const module = file === undefined ? undefined : checker.getSymbolAtLocation(file);
  if (module === undefined) throw new Error(`${path} exports nothing`);
  return checker.getExportsOfModule(module);
}

/** The symbol that an import or an export names. */
export function resolved(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

/** True for declarations of the language, of Node.js and of dependencies. The compiler has followed the links between our packages. */
export function isForeign(declaration: ts.Node): boolean {
  return declaration.getSourceFile().fileName.includes("/node_modules/");
}

/** True for members that only their class may use. */
export function isPrivate(declaration: ts.Declaration): boolean {
  const name = ts.getNameOfDeclaration(declaration);
  if (name !== undefined && ts.isPrivateIdentifier(name)) return true;
  return (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0;
}

function readPackage(folder: string): Published | undefined {
  let text: string;
  try {
    text = readFileSync(join(folder, "package.json"), "utf8");
  } catch (error) {
    // Leftovers of packages that were removed.
    if (error instanceof Error && "code" in error && ["ENOENT", "ENOTDIR"].includes(String(error.code)))
      return undefined;
    throw error;
  }
  const manifest = JSON.parse(text) as { readonly name: string; readonly private?: boolean };
  if (manifest.private === true) return undefined;
  return { name: manifest.name, folder, types: join(folder, "dist", "index.d.ts") };
}
