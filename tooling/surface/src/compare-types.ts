/*
 * Holds today's types against the declarations that `recordTypes` kept of a release.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import ts from "typescript-api";
import { programOf } from "./program.ts";
import { COMPILER_OPTIONS, exportsOf, type Published, publishedEntries, resolved } from "./published.ts";
import { TypeFit } from "./type-fit.ts";

/** Interfaces that only Holdfast implements, although callers hand them back. They may gain members, as classes may. */
const HANDLES = new Set(["ItemOwner"]);

/** The documented names in the file `record` whose types in the build at `root` would break a program, each with what has changed. */
export function brokenTypes(
  record: string,
  root: string,
  packages: readonly Published[] = publishedEntries(root),
): readonly string[] {
  const program = programOf([record, ...packages.map(({ types }) => types)], {
    ...COMPILER_OPTIONS,
    skipLibCheck: false,
    types: ["node"],
    typeRoots: [fileURLToPath(new URL("../node_modules/@types", import.meta.url))],
    // The record imports the dependencies of all packages.
    paths: { "*": packages.map(({ folder }) => join(folder, "node_modules", "*")) },
  });
  // A name that the compiler cannot find would fit everything.
  const errors = program.getSemanticDiagnostics(program.getSourceFile(record));
  if (errors.length > 0) throw new Error(ts.formatDiagnostics(errors, ts.createCompilerHost({})));
  const checker = program.getTypeChecker();
  const today = new Map<string, ts.Symbol>(
    packages.flatMap(({ name, types }) =>
      exportsOf(program, types).map(
        (symbol) => [`${name} ${symbol.name}`, resolved(checker, symbol)] as const,
      ),
    ),
  );
  const fit = new TypeFit(checker, HANDLES);
  const findings = exportsOf(program, record).flatMap((exported) => {
    const now = today.get(exported.name);
    if (now === undefined) return [`${exported.name} is missing`];
    return compareExport(checker, fit, { path: exported.name, released: resolved(checker, exported), now });
  });
  return [...new Set(findings)];
}

interface Export {
  readonly path: string;
  readonly released: ts.Symbol;
  readonly now: ts.Symbol;
}

function compareExport(
  checker: ts.TypeChecker,
  fit: TypeFit,
  { path, released, now }: Export,
): readonly string[] {
  const findings: string[] = [];
  if (released.flags & ts.SymbolFlags.Value) {
    if (!(now.flags & ts.SymbolFlags.Value)) return [`${path} is no value any more`];
    // The value of a constant, such as the name of the release, is not its type.
    const valueOf = (symbol: ts.Symbol): ts.Type =>
      checker.getBaseTypeOfLiteralType(checker.getTypeOfSymbol(symbol));
    findings.push(...fit.compare({ path, flow: "out", released: valueOf(released), now: valueOf(now) }));
  }
  if (released.flags & ts.SymbolFlags.Type) {
    if (!(now.flags & ts.SymbolFlags.Type)) return [`${path} is no type any more`];
    const types = {
      path,
      released: checker.getDeclaredTypeOfSymbol(released),
      now: checker.getDeclaredTypeOfSymbol(now),
    };
    // Only the calls that use a type say which way its values go. On its own it must fit one way.
    const asResult = fit.compare({ ...types, flow: "out" });
    const isClass = (released.flags & ts.SymbolFlags.Class) !== 0;
    if (asResult.length > 0 && (isClass || fit.compare({ ...types, flow: "in" }).length > 0))
      findings.push(...asResult);
  }
  return findings;
}
