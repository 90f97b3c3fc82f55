/*
 * Holds today's types against the declarations that `recordTypes` kept of a release.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import ts from "typescript-api";
import { isReachable } from "./compare.ts";
import { programOf } from "./program.ts";
import { COMPILER_OPTIONS, exportsOf, type Published, publishedEntries, resolved } from "./published.ts";
import { type Place, TypeFit } from "./type-fit.ts";

/** Interfaces that only Holdfast implements, although callers hand them back. They may gain members, as classes may. */
const HANDLES = new Set(["ItemOwner"]);

/** The documented names in the file `record` whose types in the build at `root` would break a program, each with what has changed. */
export function brokenTypes(
  record: string,
  root: string,
  packages: readonly Published[] = publishedEntries(root),
): readonly string[] {
  const program = programWith(
    record,
    packages.map(({ types }) => types),
    packages,
  );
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

/**
 * The names in the record `older` that may break although a build fits the record `newer`, each with the reasons.
 *
 * Fitting is transitive for one direction of flow. But a type on its own may fit either way, so two steps in opposite directions would pass.
 * Such a type is implied only if it fits both ways, or if a call of the newer record holds it to the way that fits.
 */
export function unimpliedTypes(
  older: string,
  newer: string,
  packages: readonly Published[],
): ReadonlyMap<string, readonly string[]> {
  const program = programWith(older, [newer], packages);
  const checker = program.getTypeChecker();
  const later = new Map(exportsOf(program, newer).map((one) => [one.name, resolved(checker, one)]));
  const reasons = new Map<string, readonly string[]>();
  const pairs: Export[] = [];
  for (const exported of exportsOf(program, older)) {
    const [path, now] = [exported.name, later.get(exported.name)];
    if (now === undefined) reasons.set(path, [`${path} is missing`]);
    else pairs.push({ path, released: resolved(checker, exported), now });
  }
  const [calls, fit] = [new TypeFit(checker, HANDLES), new TypeFit(checker, HANDLES)];
  for (const pair of pairs) if (!isPlainType(pair.released)) compareExport(checker, calls, pair);
  for (const pair of pairs) {
    const findings = compareExport(checker, fit, pair).filter(isReachable);
    if (findings.length > 0) reasons.set(pair.path, findings);
    if (findings.length > 0 || !isPlainType(pair.released)) continue;
    const places = (["in", "out"] as const).map((flow) => ({ ...declaredTypes(checker, pair), flow }));
    const [only, second] = places.filter((place) => !fit.compare(place).some(isReachable));
    if (only !== undefined && second === undefined && !calls.hasCompared(only))
      reasons.set(pair.path, [`${pair.path} fits only where it flows ${only.flow}`]);
  }
  return reasons;
}

/** Compiles a record together with other files. */
export function programWith(
  record: string,
  others: readonly string[],
  packages: readonly Published[],
): ts.Program {
  const program = programOf([record, ...others], {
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
