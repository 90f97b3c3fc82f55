import type { Finding, SourceFile } from "../tree.ts";

const MAIN_PACKAGE = "apps/node/package.json";
const SHARED_FIELDS = ["name", "version", "description", "keywords", "license", "sideEffects", "engines"];

interface Manifest {
  readonly name?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly [field: string]: unknown;
}

/**
 * The package.json at the root is what npm sees of a git URL: it describes `holdfast`, and names what all of its packages
 * need. npm knows no catalog, so the versions are written out there, and are those of the catalog.
 *
 * Only the build needs a bundled library. The build itself refuses to bundle one that users install.
 */
export function rootPackage(files: readonly SourceFile[]): readonly Finding[] {
  const texts = new Map(files.map(({ path, text }) => [path, text]));
  const manifest = (path: string): Manifest => JSON.parse(texts.get(path) ?? "{}") as Manifest;
  const [root, main] = [manifest("package.json"), manifest(MAIN_PACKAGE)];
  const catalog = readCatalog(texts.get("pnpm-workspace.yaml") ?? "");
  const messages = SHARED_FIELDS.filter(
    (field) => JSON.stringify(root[field]) !== JSON.stringify(main[field]),
  ).map((field) => `${field} is not that of ${MAIN_PACKAGE}: ${JSON.stringify(main[field])}`);

  const needed = new Set(
    files
      .filter(({ path }) => path === MAIN_PACKAGE || /^packages\/[^/]+\/package\.json$/.test(path))
      .flatMap(({ path }) => Object.keys(manifest(path).dependencies ?? {}))
      .filter((name) => !name.startsWith("@holdfast/")),
  );
  const named = Object.entries({ ...root.dependencies, ...root.devDependencies });
  for (const name of needed) {
    const lists = [root.dependencies, root.devDependencies].filter((list) => list?.[name] !== undefined);
    if (lists.length !== 1)
      messages.push(`"${name}" belongs either in dependencies or, if it is bundled, in devDependencies`);
  }
  for (const name of Object.keys(root.dependencies ?? {}))
    if (!needed.has(name)) messages.push(`dependencies name ${name}, which no installed package needs`);
  for (const [name, version] of named)
    if (version !== catalog.get(name))
      messages.push(`has ${name} ${version}, the catalog ${catalog.get(name) ?? "none"}`);
  const lock = JSON.parse(texts.get("package-lock.json") ?? "{}") as {
    readonly packages?: Readonly<Record<string, Manifest>>;
  };
  const locked = lock.packages?.[""];
  for (const field of ["version", "dependencies", "devDependencies"])
    if (JSON.stringify(root[field]) !== JSON.stringify(locked?.[field]))
      messages.push(`${field} differ from package-lock.json: run npm install --package-lock-only`);
  return messages.map((message) => ({ path: "package.json", line: 0, message }));
}

function readCatalog(workspace: string): ReadonlyMap<string, string> {
  const [, entries = ""] = /^catalog:\n((?: .*\n?)*)/m.exec(workspace) ?? [];
  return new Map(
    [...entries.matchAll(/^ +"?([^"\s:]+)"?: +(\S+)$/gm)].map(([, name = "", version = ""]) => [
      name,
      version,
    ]),
  );
}
