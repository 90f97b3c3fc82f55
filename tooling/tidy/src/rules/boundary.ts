/*
 * The public boundary. A package's main entry has the documented names.
 * `/stable` has the other names that the standalone packages need. `/internal` has all names, for this repository alone.
 */
import { type Finding, lineAt, type SourceFile, withoutComments } from "../tree.ts";
import { ASSEMBLY } from "./assembly.ts";

const PUBLISHED_SOURCE = /^(packages\/[^/]+|apps\/node)\/src\//;
const NAMED_STATEMENT = /\b(?:import|export)\s+(?:type\s+)?\{([^}]*)\}\s+from\s+"([^"]+)"/g;
const INTERNAL_IMPORT = /(?:\bfrom\s+|\bimport\()"(@holdfast\/[a-z-]+)\/internal"/g;

/** The main entry of a published package names each export, itself or in a list that it passes on, so that no name becomes public by accident. */
export function namedExports(files: readonly SourceFile[]): readonly Finding[] {
  const hidden = files
    .filter(({ path, text }) => path.endsWith("/package.json") && text.includes('"private": true'))
    .map(({ path }) => path.replace("package.json", ""));
  return files
    .filter(({ path }) => !hidden.some((folder) => path.startsWith(folder)))
    .filter(({ path }) =>
      /^(?:index|stable|errors\/error-classes|open\/adapters\/[^/]+)\.ts$/.test(
        path.replace(PUBLISHED_SOURCE, ""),
      ),
    )
    .flatMap(({ path, text }) =>
      [
        ...withoutComments(text).matchAll(
          /\bexport\s+(?:type\s+)?\*(?! from "\.\/errors\/error-classes\.ts")/g,
        ),
      ].map(({ index }) => ({
        path,
        line: lineAt(text, index),
        message: "list the names instead of export *",
      })),
    );
}

/** A published package that imports `/internal` pins that dependency: any release may change those names. */
export function internalPins(files: readonly SourceFile[]): readonly Finding[] {
  const texts = new Map(files.map(({ path, text }) => [path, text]));
  return files.flatMap(({ path, text }) => {
    const folder = PUBLISHED_SOURCE.exec(path)?.[1];
    if (folder === undefined) return [];
    const { dependencies = {}, devDependencies = {} } = JSON.parse(
      texts.get(`${folder}/package.json`) ?? "{}",
    ) as {
      readonly dependencies?: Readonly<Record<string, string>>;
      readonly devDependencies?: Readonly<Record<string, string>>;
    };
    // The sources of these two are published only in the bundle, so what they import is never installed.
    const ranges = ["apps/node", "packages/level"].includes(folder)
      ? { ...devDependencies, ...dependencies }
      : dependencies;
    return [...text.matchAll(INTERNAL_IMPORT)]
      .filter(([, name = ""]) => ranges[name] !== "workspace:*")
      .map(({ 1: name, index }) => ({
        path,
        line: lineAt(text, index),
        message: `imports ${name}/internal, so ${folder} must depend on it as workspace:*`,
      }));
  });
}

/** Programs in pages and examples import neither `/internal` nor `/stable`. */
export function documentedImports(files: readonly SourceFile[]): readonly Finding[] {
  return files
    .filter(({ path }) => /\.md$|^(?:tooling\/)?examples\/.*\.mjs$/.test(path))
    .flatMap(({ path, text }) =>
      statementsOf(text).flatMap(({ taken, from, index }) =>
        taken
          .filter(() => /^@holdfast\/.*\/(?:internal|stable)$/.test(from))
          .map((name) => ({ path, line: lineAt(text, index), message: `${name} of ${from} is not public` })),
      ),
    );
}

/** The app and its private packages import a name from the package that declares it, not through `member`. */
export function ownerImports(files: readonly SourceFile[]): readonly Finding[] {
  const passedOn = new Set(
    files
      .filter(({ path }) => /^packages\/member\/src\/(?:index|internal)\.ts$/.test(path))
      .flatMap(({ text }) => statementsOf(withoutComments(text)))
      .flatMap(({ given, from }) => (from.startsWith(".") ? [] : given)),
  );
  return files
    .filter(({ path }) => ASSEMBLY.some((root) => path.startsWith(root)))
    .flatMap(({ path, text }) =>
      statementsOf(withoutComments(text))
        .filter(({ from }) => /^@holdfast\/member(?:\/internal)?$/.test(from))
        .flatMap(({ taken, index }) =>
          taken
            .filter((name) => passedOn.has(name))
            .map((name) => ({
              path,
              line: lineAt(text, index),
              message: `import ${name} from the package that declares it`,
            })),
        ),
    );
}

/** An import or a re-export: `{ taken as given } from "from"`. */
interface Statement {
  readonly taken: readonly string[];
  readonly given: readonly string[];
  readonly from: string;
  readonly index: number;
}

function statementsOf(code: string): readonly Statement[] {
  return [...code.matchAll(NAMED_STATEMENT)].map(({ 1: list = "", 2: from = "", index }) => {
    const names = [...list.matchAll(/(?:type\s+)?(\w+)(?:\s+as\s+(\w+))?/g)];
    return {
      taken: names.map(([, name = ""]) => name),
      given: names.map(([, name = "", alias]) => alias ?? name),
      from,
      index,
    };
  });
}
