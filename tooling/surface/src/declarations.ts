/*
 * The types of some entries as one file of declarations, with all that they refer to and without comments or private members.
 *
 * The file exports each name as "PACKAGE NAME". Where two declarations have one name, the later one gets a suffix: `Entry$2`.
 */
import ts from "typescript-api";
import { COMPILER_OPTIONS, exportsOf, isForeign, isPrivate, type Published, resolved } from "./published.ts";

const { factory } = ts;

/** Stands before the import of a package, for `turbo boundaries`. */
const NOT_OUR_DEPENDENCY = "// @boundaries-ignore A dependency of the recorded package.\n";

/** Reads the built declarations of these entries. */
export function recordTypes(packages: readonly Published[]): string {
  const program = ts.createProgram(
    packages.map(({ types }) => types),
    COMPILER_OPTIONS,
  );
  const bundle = new Bundle(program);
  const exported = packages
    .toReversed()
    .flatMap((published) =>
      exportsOf(program, published.types).map(
        (symbol) => `export { ${bundle.nameOf(symbol)} as "${published.name} ${symbol.name}" };`,
      ),
    );
  return [...bundle.print(), ...exported.toSorted()].join("\n");
}

/** Declarations of many files under names that are unique in one. */
class Bundle {
  readonly #checker: ts.TypeChecker;
  readonly #names: Map<ts.Symbol, string> = new Map();
  readonly #taken: Set<string>;
  readonly #imports: Map<string, string> = new Map();

  constructor(program: ts.Program) {
    this.#checker = program.getTypeChecker();
    // A declaration must not hide a global one of its name from the others.
    const library = program.getSourceFiles().filter((file) => program.isSourceFileDefaultLibrary(file));
    const globals = library
      .slice(0, 1)
      .flatMap((file) => this.#checker.getSymbolsInScope(file, ts.SymbolFlags.All));
    this.#taken = new Set(globals.map(({ name }) => name));
  }

  /** Adds a declaration of ours, and gives its name in the bundle. */
  nameOf(exported: ts.Symbol): string {
    const symbol = resolved(this.#checker, exported);
    const name = this.#names.get(symbol) ?? this.#unique(symbol.name);
    this.#names.set(symbol, name);
    return name;
  }

  /** The imports, then all that was added and all that it refers to. */
  print(): readonly string[] {
    const printer = ts.createPrinter({ removeComments: true });
    const texts: string[] = [];
    // The loop also visits what it adds.
    for (const [symbol, name] of this.#names)
      for (const declaration of symbol.declarations ?? []) {
        const node = this.#rewrite(declaration, name);
        const text = printer.printNode(ts.EmitHint.Unspecified, node, declaration.getSourceFile());
        texts.push(ts.isVariableDeclaration(node) ? `declare const ${text};` : text.replace(/^export /, ""));
      }
    return [...[...this.#imports].map(([line, name]) => line.replace("%", () => name)), ...texts];
  }

  #rewrite(declaration: ts.Declaration, name: string): ts.Node {
    const ownName = ts.getNameOfDeclaration(declaration);
    const visit = (node: ts.Node): ts.Node | undefined => {
      if (node === ownName) return factory.createIdentifier(name);
      if (ts.isConstructorDeclaration(node) && isPrivate(node))
        return factory.createConstructorDeclaration(
          [factory.createModifier(ts.SyntaxKind.ProtectedKeyword)],
          [],
          undefined,
        );
      if (ts.isClassElement(node) && isPrivate(node)) return undefined;
      const module = ts.isTypeQueryNode(node) ? this.#moduleOf(node) : undefined;
      if (module !== undefined) return this.#valuesOf(module);
      if (ts.isIdentifier(node)) return isReference(node) ? this.#reference(node) : node;
      const visited = ts.visitEachChild(node, visit, undefined);
      return ts.isImportTypeNode(node) && ts.isImportTypeNode(visited)
        ? this.#inline(node, visited)
        : visited;
    };
    return ts.visitEachChild(declaration, visit, undefined);
  }

  #moduleOf({ exprName }: ts.TypeQueryNode): ts.Symbol | undefined {
    const symbol = this.#checker.getSymbolAtLocation(exprName);
    const target = symbol && resolved(this.#checker, symbol);
    return target?.declarations?.some((one) => ts.isSourceFile(one) && !isForeign(one)) ? target : undefined;
  }

  /** `typeof errors`, after `import * as errors`, becomes `{ A: typeof A; … }`. */
  #valuesOf(module: ts.Symbol): ts.TypeNode {
    const values = this.#checker.getTypeOfSymbol(module).getProperties();
    return factory.createTypeLiteralNode(
      values.map((value) => {
        const type = factory.createTypeQueryNode(factory.createIdentifier(this.nameOf(value)));
        return factory.createPropertySignature(undefined, value.name, undefined, type);
      }),
    );
  }

  #reference(node: ts.Identifier): ts.Identifier {
    const symbol = this.#checker.getSymbolAtLocation(node);
    if (symbol === undefined) return node;
    if (this.#isOurs(symbol)) return factory.createIdentifier(this.nameOf(symbol));
    const [specifier] = symbol.declarations ?? [];
    if (specifier === undefined || !(ts.isImportSpecifier(specifier) || ts.isImportClause(specifier)))
      return node;
    const [clause, imported] = ts.isImportClause(specifier)
      ? [specifier, "default"]
      : [specifier.parent.parent, (specifier.propertyName ?? specifier.name).text];
    const from = clause.parent.moduleSpecifier.getText();
    const line = `${from.startsWith('"node:') ? "" : NOT_OUR_DEPENDENCY}import { ${imported} as % } from ${from};`;
    const name = this.#imports.get(line) ?? this.#unique(node.text);
    this.#imports.set(line, name);
    return factory.createIdentifier(name);
  }

  /** `import("./entry.ts").Entry` becomes `Entry`. */
  #inline(original: ts.ImportTypeNode, visited: ts.ImportTypeNode): ts.TypeNode {
    const symbol = original.qualifier && this.#checker.getSymbolAtLocation(original.qualifier);
    if (symbol === undefined || !this.#isOurs(symbol)) return visited;
    const name = factory.createIdentifier(this.nameOf(symbol));
    return visited.isTypeOf
      ? factory.createTypeQueryNode(name, visited.typeArguments)
      : factory.createTypeReferenceNode(name, visited.typeArguments);
  }

  /** False for parameters too: they are declared where they are used. */
  #isOurs(symbol: ts.Symbol): boolean {
    const [declaration] = resolved(this.#checker, symbol).declarations ?? [];
    if (declaration === undefined || isForeign(declaration)) return false;
    return ts.isVariableDeclaration(declaration) || ts.isSourceFile(declaration.parent);
  }

  #unique(wanted: string): string {
    let name = wanted;
    for (let count = 2; this.#taken.has(name); count += 1) name = `${wanted}$${count}`;
    this.#taken.add(name);
    return name;
  }
}

/** True if the identifier is looked up in its scope, rather than declared or selected from something else. */
function isReference(node: ts.Identifier): boolean {
  const { parent } = node;
  if (ts.isQualifiedName(parent)) return parent.left === node;
  if (ts.isPropertyAccessExpression(parent)) return parent.expression === node;
  return (
    ts.isTypeReferenceNode(parent) ||
    ts.isTypeQueryNode(parent) ||
    ts.isExpressionWithTypeArguments(parent) ||
    ts.isComputedPropertyName(parent)
  );
}
