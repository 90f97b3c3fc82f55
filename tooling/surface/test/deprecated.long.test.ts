/*
 * The undocumented names that the first two releases exported: their list never grows, and an editor marks each of them.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { copyTypes } from "@holdfast/dev";
import ts from "typescript-api";
import { expect, onTestFinished, test } from "vitest";
import {
  COMPILER_OPTIONS,
  exportsOf,
  type Published,
  publishedPackages,
  resolved,
} from "../src/published.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** A line for each package, with all that it exported in 0.1 and 0.2. Later releases export no other undocumented name. */
const FIRST_EXPORTS = new URL("first-exports.txt", import.meta.url);

const entryOf = ({ folder }: Published, entry: string): string => join(folder, "dist", `${entry}.d.ts`);
const packages = publishedPackages(ROOT).filter(({ folder }) =>
  existsSync(join(folder, "src/deprecated.ts")),
);
const withInternal = packages.filter(({ name }) => name !== "holdfast");
const program = ts.createProgram(
  [...packages.map(({ types }) => types), ...withInternal.map((one) => entryOf(one, "internal"))],
  COMPILER_OPTIONS,
);

test("each deprecated name was released: a new internal name belongs in internal.ts", () => {
  const rows = readFileSync(FIRST_EXPORTS, "utf8")
    .split("\n")
    .map((line) => line.split(" "));
  const released = new Set(rows.flatMap(([owner, ...names]) => names.map((name) => `${owner} ${name}`)));
  const deprecated = packages.flatMap((one) =>
    namesOf(one, "deprecated").map((name) => `${one.name} ${name}`),
  );

  expect(deprecated).toContain("@holdfast/item-store SCAN_PREFETCH_MAX");
  expect(deprecated.filter((name) => !released.has(name))).toEqual([]);
});

test("an editor marks the deprecated names of a main entry, and no documented one", () => {
  const imports = packages.flatMap((one) => importsOf(one, "index"));

  expect(markedAmong(imports).toSorted()).toEqual(
    packages.flatMap((one) => namesOf(one, "deprecated").map((name) => `${one.name} ${name}`)).toSorted(),
  );
});

test("an editor does not mark these names when they come from /internal", () => {
  const checker = program.getTypeChecker();
  const retired = new Set(
    withInternal.flatMap((one) =>
      exportsOf(program, entryOf(one, "internal"))
        .filter((symbol) =>
          resolved(checker, symbol)
            .getJsDocTags()
            .some(({ name }) => name === "deprecated"),
        )
        .map(({ name }) => `${one.name} ${name}`),
    ),
  );

  const marked = markedAmong(withInternal.flatMap((one) => importsOf(one, "internal")));

  expect(marked.filter((name) => !retired.has(name))).toEqual([]);
});

test("an editor marks the deprecated names in the types of the bundled holdfast", () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-types-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  copyTypes(folder);
  const app = packages.filter(({ name }) => name === "holdfast");
  const deprecated = app.flatMap((one) => namesOf(one, "deprecated").map((name) => `holdfast ${name}`));

  const marked = markedAmong(app.flatMap((one) => importsOf(one, "index", join(folder, "index.d.ts"))));

  expect(deprecated).not.toEqual([]);
  expect(marked.toSorted()).toEqual(deprecated.toSorted());
});

interface Import {
  readonly label: string;
  readonly name: string;
  readonly path: string;
}

function namesOf(published: Published, entry: string): readonly string[] {
  return exportsOf(program, entryOf(published, entry)).map(({ name }) => name);
}

function importsOf(published: Published, entry: string, path = entryOf(published, entry)): readonly Import[] {
  return namesOf(published, entry).map((name) => ({ label: `${published.name} ${name}`, name, path }));
}

/** The labels of the imports that the language service strikes through. */
function markedAmong(imports: readonly Import[]): readonly string[] {
  const user = join(ROOT, "user.mts");
  const text = imports
    .map(({ name, path }, line) => `import { ${name} as _${line} } from "${path.replace(/d\.ts$/, "js")}";`)
    .join("\n");
  const readFile = (path: string): string | undefined => (path === user ? text : ts.sys.readFile(path));
  const service = ts.createLanguageService({
    ...ts.sys,
    readFile,
    useCaseSensitiveFileNames: () => true,
    getCompilationSettings: () => COMPILER_OPTIONS,
    getDefaultLibFileName: ts.getDefaultLibFilePath,
    getScriptFileNames: () => [user],
    getScriptVersion: () => "1",
    getScriptSnapshot: (path) => ts.ScriptSnapshot.fromString(readFile(path) ?? ""),
  });
  expect(service.getSemanticDiagnostics(user).map(({ messageText }) => messageText)).toEqual([]);
  const lines = new Set(
    service
      .getSuggestionDiagnostics(user)
      .filter(({ reportsDeprecated }) => reportsDeprecated !== undefined)
      .map(({ file, start }) => file.getLineAndCharacterOfPosition(start).line),
  );
  return imports.filter((_, line) => lines.has(line)).map(({ label }) => label);
}
