/*
 * Holds today's types against the declarations that `recordTypes` wrote.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import ts from "typescript-api";
import { COMPILER_OPTIONS, exportsOf, type Published, resolved } from "./published.ts";
import { type Place, TypeFit } from "./type-fit.ts";

/** The names in the file `record` whose types in these entries would break a program, each with what has changed. */
export function brokenTypes(record: string, packages: readonly Published[]): readonly string[] {
  const program = programWith(record, packages);
  const checker = program.getTypeChecker();
  const today = new Map<string, ts.Symbol>(
    packages.flatMap(({ name, types }) =>
      exportsOf(program, types).map(
        (symbol) => [`${name} ${symbol.name}`, resolved(checker, symbol)] as const,
      ),
    ),
  );
  const fit = new TypeFit(checker);
  const findings = exportsOf(program, record).flatMap((exported) => {
    const now = today.get(exported.name);
    if (now === undefined) return [`${exported.name} is missing`];
    return compareExport(checker, fit, { path: exported.name, released: resolved(checker, exported), now });
  });
  return [...new Set(findings)];
}

/** Compiles a record together with the entries. */
function programWith(record: string, packages: readonly Published[]): ts.Program {
  const program = ts.createProgram([record, ...packages.map(({ types }) => types)], {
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
  return program;
}

function isPlainType({ flags }: ts.Symbol): boolean {
  return (flags & ts.SymbolFlags.Type) !== 0 && (flags & ts.SymbolFlags.Class) === 0;
}

function declaredTypes(checker: ts.TypeChecker, { path, released, now }: Export): Omit<Place, "flow"> {
  return {
    path,
    released: checker.getDeclaredTypeOfSymbol(released),
    now: checker.getDeclaredTypeOfSymbol(now),
  };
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
    const types = declaredTypes(checker, { path, released, now });
    // Only the calls that use a type say which way its values go. On its own it must fit one way.
    const asResult = fit.compare({ ...types, flow: "out" });
    if (asResult.length > 0 && (!isPlainType(released) || fit.compare({ ...types, flow: "in" }).length > 0))
      findings.push(...asResult);
  }
  return findings;
}
