/* A declaration that imports one name from a package's list of exports would bring the types of that whole package along. */
import { type Declarations, importedFile, importsOf } from "./declarations.ts";

/** Stands for all names of a file. */
const ALL = "*";

const NAMED = /^(?:import|export) (?:type )?\{([^}]*)\}/;
const COMMENT = /\/\*[^]*?\*\//g;

/** Leaves out the re-exports whose names no file imports, and the files that the entries then no longer reach. */
export function withoutUnusedExports(declarations: Declarations, entries: readonly string[]): Declarations {
  const used = new Map(entries.map((file) => [file, new Set([ALL])]));
  const kept = new Map<string, string>();
  // A file comes back into this set whenever more of its names are used.
  const pending = new Set(entries);
  for (const file of pending) {
    pending.delete(file);
    const names = used.get(file) ?? new Set();
    const text = withExportsOf(declarations.get(file) ?? "", names);
    kept.set(file, text);
    for (const { code, specifier } of importsOf(text)) {
      const imported = importedFile(file, specifier);
      if (imported === undefined) continue;
      const before = used.get(imported);
      const now = new Set([
        ...(before ?? []),
        ...(code.startsWith("export * from") ? names : importedNames(code)),
      ]);
      used.set(imported, now);
      if (now.size !== before?.size) pending.add(imported);
    }
  }
  return kept;
}

function withExportsOf(text: string, names: ReadonlySet<string>): string {
  if (names.has(ALL)) return text;
  const unused = importsOf(text).filter(
    ({ code }) =>
      code.startsWith("export") && bindingsOf(code)?.every(({ alias }) => !names.has(alias)) === true,
  );
  const rest = unused.reduce((shorter, { code }) => shorter.replace(`${code}\n`, ""), text);
  // A file without an export is no module.
  return /^export /m.test(rest) ? rest : `${rest}export {};\n`;
}

function importedNames(code: string): readonly string[] {
  return bindingsOf(code)?.map(({ name }) => name) ?? [/\)\.(\w+)$/.exec(code)?.[1] ?? ALL];
}

/** The `name as alias` within the braces of a statement; undefined for any other form. */
function bindingsOf(code: string): readonly { readonly name: string; readonly alias: string }[] | undefined {
  const bindings = NAMED.exec(code.replaceAll(COMMENT, ""))?.[1]?.matchAll(
    /(?:type )?([\w$]+)(?: as ([\w$]+))?/g,
  );
  return bindings && Array.from(bindings, ([, name = "", alias = name]) => ({ name, alias }));
}
