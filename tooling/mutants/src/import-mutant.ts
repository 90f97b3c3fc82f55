/*
 * Builds and loads a changed copy of the code.
 *
 * The copy is one bundle of a module and of all workspace code that it imports, made from the TypeScript sources. It shares no class and no
 * state with the unchanged code, so `instanceof` fails between the two. Third-party packages are not copied.
 */
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { isAbsolute, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Plugin, ResolvedId, ResolveIdResult } from "rolldown";
import { applyEdit, type Edit } from "./mutation.ts";
import { mutationOf } from "./mutations.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** What a copy leaves out. */
export interface CopyOptions {
  /** True: the copy shares the other packages of the workspace with the unchanged code, so it accepts instances of their classes. */
  readonly sharesPackages?: boolean;
}

/**
 * Imports a copy of a module in which these rules are broken. `Module` describes the exports that the caller uses.
 *
 * @param entry - A TypeScript source file of this repository.
 * @throws RangeError if a rule is unknown.
 * @throws Error if a mutation does not match its file, or the module does not import that file.
 */
export async function importMutant<Module>(entry: URL, rules: Iterable<string>): Promise<Module> {
  const edits = [...rules].flatMap((rule) => mutationOf(rule).edits);
  return await importCopy<Module>(
    entry,
    editing(edits, (source, own) => own.reduce(applyEdit, source)),
  );
}

/**
 * Imports one copy of a module for several rules, so that the code is built and optimised once. The returned function breaks one of the
 * rules, mends the one before, and returns the copy.
 *
 * @throws as {@link importMutant}, and if an edit lies outside the body of a function.
 */
export async function importMutants<Module>(
  entry: URL,
  rules: readonly string[],
  options: CopyOptions = {},
): Promise<(rule: string) => Module> {
  const { withSwitches } = await import("./switches.ts");
  const edits = rules.flatMap((rule) => mutationOf(rule).edits.map((edit) => ({ rule, ...edit })));
  const changes = {
    ...editing(edits, (source, own) => withSwitches(source, own, "$brokenRule")),
    intro: "let $brokenRule; export function $breakRule(rule) { $brokenRule = rule; }",
  };
  const copy = await importCopy<Module & { $breakRule(rule: string): void }>(entry, changes, options);
  return (rule) => {
    if (!rules.includes(rule)) throw new RangeError(`this copy cannot break ${rule}`);
    copy.$breakRule(rule);
    return copy;
  };
}

async function importCopy<Module>(entry: URL, changes: Plugin, options: CopyOptions = {}): Promise<Module> {
  // Loaded on demand: most runs of the simulator break no rule.
  const { build } = await import("rolldown");
  const folder = await mkdtemp(join(tmpdir(), "holdfast-mutant-"));
  try {
    const file = join(folder, "mutant.mjs");
    await build({
      input: fileURLToPath(entry),
      platform: "node",
      tsconfig: false,
      plugins: [workspaceSources(options), changes],
      // Errors take their names from their classes.
      output: { file, keepNames: true, codeSplitting: false, minify: false, comments: false },
    });
    // The copy has the exports of the entry, which the caller knows.
    return (await import(pathToFileURL(file).href)) as Module;
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Resolves workspace packages to their sources, and leaves other packages where they are installed. */
function workspaceSources({ sharesPackages = false }: CopyOptions): Plugin {
  // Hundreds of modules import the same few packages, and each package has one version.
  const known = new Map<string, Promise<ResolveIdResult>>();
  return {
    name: "workspace-sources",
    resolveId: {
      filter: { id: /^[@a-z]/ },
      handler(specifier, importer) {
        const place =
          known.get(specifier) ??
          this.resolve(specifier, importer).then((resolved) => {
            if (resolved === null || !isAbsolute(resolved.id)) return resolved;
            if (specifier.startsWith("@holdfast/") && !sharesPackages) return sourceOf(resolved);
            return { id: pathToFileURL(resolved.id).href, external: true };
          });
        known.set(specifier, place);
        return place;
      },
    },
  };
}

function sourceOf(resolved: ResolvedId): ResolvedId {
  return { ...resolved, id: resolved.id.replace(/^(.*)\/dist\/(.*)\.js$/, "$1/src/$2.ts") };
}

function editing<E extends Edit>(
  edits: readonly E[],
  change: (source: string, own: readonly E[]) => string,
): Plugin {
  const pending = new Set(edits);
  return {
    name: "editing",
    load: {
      filter: { id: edits.map(({ file }) => `**/${file}`) },
      async handler(path) {
        const own = edits.filter(({ file }) => join(ROOT, file) === path);
        if (own.length === 0) return undefined;
        for (const edit of own) pending.delete(edit);
        return change(await readFile(path, "utf8"), own);
      },
    },
    renderStart() {
      const [missed] = pending;
      if (missed !== undefined) throw new Error(`the module does not import ${missed.file}`);
    },
  };
}
