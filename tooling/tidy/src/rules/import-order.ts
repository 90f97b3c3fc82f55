/* Which way imports lead. Imports of types and `import()` count: they tie two files together for a reader as others do. */
import { posix } from "node:path";
import { type Finding, lineAt, type SourceFile, withoutComments } from "../tree.ts";

const APP = "apps/node/src/";

/** Sources whose folders stand in rows, from the top. */
interface Rows {
  readonly root: string;
  readonly rows: readonly (readonly string[])[];
}

const ORDERS: readonly Rows[] = [
  {
    root: APP,
    rows: [["cli", "errors", "loader"], ["open"]],
  },
  { root: "packages/datasets/src/", rows: [["handles"], ["calls"], ["values", "mistakes"]] },
  {
    root: "packages/sharing/src/",
    rows: [["store"], ["served"], ["transactions"], ["scans"], ["routing"], ["following"]],
  },
  {
    root: "packages/item-store/src/",
    rows: [
      ["store"],
      ["past"],
      ["handles"],
      ["transactions"],
      ["scans"],
      ["watch"],
      ["reading"],
      ["lifetimes"],
      ["writing"],
      ["flushing", "damage"],
      ["journal", "caching"],
      ["memtable", "ports"],
      ["keys", "metering"],
      ["errors"],
      ["types"],
    ],
  },
  {
    root: "packages/member/src/",
    rows: [
      ["at-rest", "restoring", "fencing"],
      ["wiring"],
      ["backup", "voter"],
      ["stores", "status"],
      ["receiving"],
      ["items", "snapshots", "objects"],
      ["manifest", "leaving", "receipts"],
      ["locks", "space", "guards"],
      ["link"],
    ],
  },
];

/** The only files beside those folders. They stand above all rows. */
const ENTRIES: ReadonlySet<string> = new Set(["main.ts", "index.ts", "internal.ts"]);

const WITHOUT_CIRCLES = /^(?:apps|packages|tooling)\/[^/]+\/src\//;

const RELATIVE_IMPORT = /\b(?:from|import)[\s(]+"(\.\.?\/[^"]+)"/g;

/** The imports and re-exports that load a module before their own runs. */
const LOADING_IMPORT = /^(?:(?:import|export) (?!type )[\w\s{},*$]+ from|import) "(\.\.?\/[^"]+)"/gm;

const MODULE = /\.[cm]?[jt]s$/;

interface Import {
  readonly path: string;
  readonly line: number;
  readonly target: string;
}

/** Each file is in a row, and imports only from its own folder and from lower rows. */
export function importRows(files: readonly SourceFile[]): readonly Finding[] {
  return ORDERS.flatMap((order) => sourcesIn(files, [order.root]).flatMap((file) => outOfRow(file, order)));
}

function outOfRow(file: SourceFile, { root, rows }: Rows): readonly Finding[] {
  const folderOf = (path: string): string => posix.relative(root, path).replace(/\/.*/, "");
  const rowOf = (folder: string): number => rows.findIndex((row) => row.includes(folder));
  const folder = folderOf(file.path);
  if (ENTRIES.has(folder)) return [];
  if (rowOf(folder) === -1)
    return [{ path: file.path, line: 0, message: `is in none of the folders ${rows.flat().join(", ")}` }];
  return importsOf(file).flatMap(({ path, line, target }) => {
    const other = folderOf(target);
    if (other === folder || rowOf(other) > rowOf(folder)) return [];
    return [{ path, line, message: `imports ${other}, which is not below ${folder}` }];
  });
}

/**
 * No chain of imports leads back to its first file. Each finding is an import that closes a circle. Outside {@link WITHOUT_CIRCLES}, types and
 * `import()` do not count. The linter's rule for this searches the whole graph again for each file, which takes a third of its time.
 */
export function circles(files: readonly SourceFile[]): readonly Finding[] {
  const imports = new Map(
    files
      .filter(({ path }) => MODULE.test(path))
      .map((file) => [
        file.path,
        importsOf(file, WITHOUT_CIRCLES.test(file.path) ? RELATIVE_IMPORT : LOADING_IMPORT),
      ]),
  );
  const findings: Finding[] = [];
  const visited = new Set<string>();
  const visit = (path: string, before: readonly string[]): void => {
    if (visited.has(path)) return;
    visited.add(path);
    const chain = [...before, path];
    for (const { line, target } of imports.get(path) ?? []) {
      const start = chain.indexOf(target);
      if (start === -1) visit(target, chain);
      else findings.push({ path, line, message: `closes a circle: ${chain.slice(start).join(" → ")}` });
    }
  };
  for (const path of imports.keys()) visit(path, []);
  return findings;
}

function sourcesIn(files: readonly SourceFile[], folders: readonly string[]): readonly SourceFile[] {
  return files.filter(
    ({ path }) => path.endsWith(".ts") && folders.some((folder) => path.startsWith(folder)),
  );
}

function importsOf({ path, text }: SourceFile, pattern: RegExp = RELATIVE_IMPORT): readonly Import[] {
  return [...withoutComments(text).matchAll(pattern)].map(({ 1: relative = "", index }) => ({
    path,
    line: lineAt(text, index),
    target: posix.join(posix.dirname(path), relative).replace(/\.js$/, ".ts"),
  }));
}
