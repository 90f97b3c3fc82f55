/* The imports of type declarations, as the compiler writes them. */
import { posix } from "node:path";

/** Texts by their paths. Each relative import names another of them. */
export type Declarations = ReadonlyMap<string, string>;

// The compiler writes each of these statements on one line, unless its names have comments.
const STATEMENT =
  /^(?:(?:import|export)\b[^"\n]*\bfrom |export (?:type )?\{[^"}]*\} from |import )"([^"\n]+)";/gm;
const CALL = /\bimport\("([^"\n]+)"\)(?:\.\w+)?/g;

/** A statement that imports or re-exports, or a type `import("…")`. */
export interface Import {
  readonly code: string;
  readonly specifier: string;
}

/** The imports of a file. */
export function importsOf(text: string): readonly Import[] {
  return [...text.matchAll(STATEMENT), ...text.matchAll(CALL)].map(([code, specifier = ""]) => ({
    code,
    specifier,
  }));
}

/** Replaces the specifier of each import. */
export function replaceImports(text: string, replace: (specifier: string) => string): string {
  const rewrite = (code: string, specifier: string): string =>
    code.replace(`"${specifier}"`, `"${replace(specifier)}"`);
  return text.replace(STATEMENT, rewrite).replace(CALL, rewrite);
}

/** The file that a specifier names; undefined for a package. */
export function importedFile(importer: string, specifier: string): string | undefined {
  if (!specifier.startsWith(".")) return undefined;
  return posix.join(posix.dirname(importer), specifier.replace(/\.js$/, ".d.ts"));
}

/** The inverse of {@link importedFile}. */
export function specifierOf(importer: string, file: string): string {
  const path = posix.relative(posix.dirname(importer), file.replace(/\.d\.ts$/, ".js"));
  return path.startsWith(".") ? path : `./${path}`;
}
