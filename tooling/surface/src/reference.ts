/*
 * The references of `open` and of a package as pages, made from the built declarations and their comments.
 *
 * The chapters of the first follow the order of use. Each begins with its main names, and goes on with each type of ours that their signatures name.
 */
import { join } from "node:path";
import ts from "typescript-api";
import { COMPILER_OPTIONS, exportsOf, isForeign, isPrivate, resolved } from "./published.ts";

/** The page, from the root of the repository. */
export const REFERENCE_PAGE = "docs/reference/api.md";

/** The title of each chapter, and its main names. Any other type stands in the first chapter that needs it. */
const CHAPTERS: readonly (readonly [title: string, names: readonly string[]])[] = [
  ["Opening a database", ["open", "OpenOptions", "Database"]],
  ["Reading and writing", ["Items", "SetOptions", "KeyRangeOptions", "PageOptions", "Transaction"]],
  [
    "Collections and indexes",
    [
      "CollectionOptions",
      "IndexDeclaration",
      "IndexDeclarations",
      "IndexField",
      "FieldOptions",
      "Collection",
      "Records",
      "is",
      "Operators",
      "CollectionIndex",
      "WritableIndex",
    ],
  ],
  ["Watching", ["KeyWatchOptions", "Watcher", "WatchEvent"]],
  ["Locks and leaders", ["TakeLockOptions", "DatabaseLock", "LeadOptions", "Lead"]],
  [
    "Queues and workers",
    ["QueueOptions", "Queue", "JobOptions", "WorkOptions", "ActiveJob", "QueueWorker", "QueueTransaction"],
  ],
  ["Large objects", ["ObjectsOptions", "Objects", "ObjectStore"]],
  [
    "Backups and snapshots",
    ["ContinuousBackupOptions", "SaveOptions", "SavedBackup", "SnapshotInfo", "PastItems"],
  ],
  ["Status and errors", ["DatabaseStatus", "DatabaseEvents", "DatabaseListener", "isHoldfastError"]],
];

/** A chapter's names are these exports of `holdfast`, or types that they lead to. */
const ROOT_NAMES: ReadonlySet<string> = new Set(["open", "is", "isHoldfastError", "QueueTransaction"]);

/** Subpaths of `holdfast`. Each gets a section with all its exports, because their names repeat. */
const ADAPTERS = [
  "keyv",
  "express-session",
  "express-rate-limit",
  "fastify-session",
  "socket.io",
  "unstorage",
];

/** These have pages of their own. */
const ELSEWHERE: ReadonlyMap<string, string> = new Map([
  ["MemberOptions", "../../apps/node/README.md"],
  ["ErrorCode", "errors.md"],
  ["HoldfastError", "errors.md"],
  ["OperatingError", "errors.md"],
]);

const HEAD = `# Reference of \`open\`

[The guide](../guide/start.md) explains how these fit together, and [errors](errors.md) lists the codes. \`npm run reference\` makes this page from the declarations.

${CHAPTERS.map(([title], index) => `${index + 1}. [${title}](#${title.toLowerCase().replaceAll(" ", "-")})`).join("\n")}

The adapters follow at the end: ${ADAPTERS.map((name) => `[\`holdfast/${name}\`](#holdfast${name.replace(".", "")})`).join(", ")}.`;

/** The text of the page. */
export function referenceOf(root: string): string {
  const main = join(root, "apps/node/dist/index.d.ts");
  const pathOf = (adapter: string): string =>
    join(root, "packages/adapters/dist", `${adapter.replace(".", "-")}.d.ts`);
  const program = ts.createProgram([main, ...ADAPTERS.map(pathOf)], COMPILER_OPTIONS);
  const page = new Page(program.getTypeChecker(), ELSEWHERE);
  const reached = page.reachedFrom(exportsOf(program, main).filter(({ name }) => ROOT_NAMES.has(name)));
  const named = (name: string): ts.Symbol => {
    const symbol = reached.find((one) => one.name === name);
    if (symbol === undefined) throw new Error(`a chapter names ${name}, which no signature of open needs`);
    return symbol;
  };
  const chapters = [
    ...CHAPTERS.map(([title, names]) => [title, names.map(named)] as const),
    ...ADAPTERS.map((name) => [`holdfast/${name}`, exportsOf(program, pathOf(name))] as const),
  ];
  const placed = new Set(CHAPTERS.flatMap(([, names]) => names.map(named)));
  const shown = new Set<ts.Symbol>();
  const parts = [HEAD];
  for (const [title, first] of chapters) {
    parts.push(`## ${title}`);
    for (const symbol of page.reachedFrom(first, placed)) {
      if (!shown.has(symbol)) parts.push(`### ${page.section(symbol)}`);
      placed.add(symbol);
      shown.add(symbol);
    }
  }
  return `${parts.join("\n\n")}\n`;
}

/** The reference of one package: all of its main entry that is not deprecated, and then the types of ours that this needs. */
export function packageReferenceOf(root: string, folder: string): string {
  const path = join(root, "packages", folder, "dist/index.d.ts");
  const program = ts.createProgram([path], COMPILER_OPTIONS);
  const page = new Page(program.getTypeChecker(), new Map());
  const own = exportsOf(program, path)
    .filter((symbol) => !isDeprecated(symbol))
    .toSorted((left, right) => left.name.localeCompare(right.name, "en"));
  const sections = page.reachedFrom(own).map((symbol) => `### ${page.section(symbol)}`);
  const others = sections.splice(own.length);
  const parts = [
    `# Reference of \`@holdfast/${folder}\``,
    "[The README](README.md) explains how these fit together. This page is made from the declarations.",
    "## Exports",
    ...sections,
    ...(others.length > 0 ? ["## Types that they name", ...others] : []),
  ];
  return `${parts.join("\n\n")}\n`;
}

class Page {
  readonly #checker: ts.TypeChecker;
  readonly #elsewhere: typeof ELSEWHERE;
  readonly #printer: ts.Printer = ts.createPrinter({ removeComments: true });
  /** The types that the last section names. */
  #named: ts.Symbol[] = [];

  constructor(checker: ts.TypeChecker, elsewhere: typeof ELSEWHERE) {
    this.#checker = checker;
    this.#elsewhere = elsewhere;
  }

  /** These symbols, and then the types that their sections lead to without passing one of `placed`. */
  reachedFrom(first: readonly ts.Symbol[], placed: ReadonlySet<ts.Symbol> = new Set()): readonly ts.Symbol[] {
    const reached = new Set(first.map((symbol) => resolved(this.#checker, symbol)));
    // The loop also visits what it adds.
    for (const symbol of reached) {
      this.section(symbol);
      for (const type of this.#named) if (!placed.has(type)) reached.add(type);
    }
    return [...reached];
  }

  section({ name, declarations = [] }: ts.Symbol): string {
    this.#named = [];
    const [first] = declarations;
    const page = this.#elsewhere.get(name);
    if (first === undefined || page !== undefined) return `${name}\n\nSee [its page](${page}).`;
    const parts = [name, commentOf(first)];
    if (ts.isClassDeclaration(first) || ts.isInterfaceDeclaration(first)) {
      const bases = (first.heritageClauses ?? [])
        .filter(({ token }) => token === ts.SyntaxKind.ExtendsKeyword)
        .flatMap(({ types }) => types.map((type) => code(this.#text(type))));
      if (bases.length > 0) parts.push(`Extends ${bases.join(" and ")}.`);
      parts.push(this.#table([...first.members].filter((member) => isShown(member))));
    } else parts.push(declarations.map((node) => `- ${code(this.#text(node))}`).join("\n"));
    return parts.filter((part) => part !== "").join("\n\n");
  }

  #table(members: readonly ts.Node[]): string {
    if (members.length === 0) return "";
    const rows = members.map((node) => `| ${cell(code(this.#text(node)))} | ${cell(commentOf(node))} |`);
    return ["| member | meaning |", "| --- | --- |", ...rows].join("\n");
  }

  /** A declaration on one line. The types that it names join the page. */
  #text(node: ts.Node): string {
    this.#follow(node);
    return this.#printer
      .printNode(ts.EmitHint.Unspecified, node, node.getSourceFile())
      .replaceAll(/\s+/g, " ")
      .replace(/^(?:export |declare |function |readonly )+/, "")
      .replace(
        ts.isPropertySignature(node) && node.questionToken !== undefined ? /(?: \| undefined)?;$/ : /;$/,
        "",
      );
  }

  #follow(node: ts.Node): void {
    const name = ts.isTypeReferenceNode(node)
      ? node.typeName
      : ts.isExpressionWithTypeArguments(node)
        ? node.expression
        : undefined;
    const found = name === undefined ? undefined : this.#checker.getSymbolAtLocation(name);
    const [declaration] = (found && resolved(this.#checker, found).declarations) ?? [];
    if (
      found !== undefined &&
      declaration !== undefined &&
      !isForeign(declaration) &&
      ts.isSourceFile(declaration.parent)
    )
      this.#named.push(resolved(this.#checker, found));
    ts.forEachChild(node, (child) => this.#follow(child));
  }
}

function isDeprecated({ declarations = [] }: ts.Symbol): boolean {
  return declarations.some((node) => node.getSourceFile().fileName.endsWith("/deprecated.d.ts"));
}

function isShown(member: ts.Declaration): boolean {
  // An overload that only repeats a read for its implementers.
  if (ts.isFunctionLike(member) && member.typeParameters?.[0]?.name.text === "_") return false;
  // Users cannot name a symbol of the package's own.
  const name = ts.getNameOfDeclaration(member);
  if (name !== undefined && ts.isComputedPropertyName(name) && ts.isIdentifier(name.expression)) return false;
  return (
    !isPrivate(member) &&
    !ts.getJSDocTags(member).some(({ tagName }) => ["internal", "hidden"].includes(tagName.text))
  );
}

/** The text of a declaration's comment, with its parameters and errors. */
function commentOf(node: ts.Node): string {
  const doc = ts.getJSDocCommentsAndTags(node).findLast((one) => ts.isJSDoc(one));
  const source = doc?.getText().replaceAll(/^\/\*\*|\*\/$|^\s*\*(?!\/) ?/gm, "") ?? "";
  return source
    .replace(/@example[^]*?(?=^@|$(?![^]))/m, "")
    .replaceAll(/\{@link ([^}]+)\}/g, "`$1`")
    .replaceAll(/@param (\w+) -/g, "`$1`:")
    .replaceAll("@throws", "Throws")
    .replaceAll(/\s+/g, " ")
    .trim();
}

function code(text: string): string {
  return text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``;
}

function cell(text: string): string {
  return text.replaceAll("|", String.raw`\|`);
}
