import type { SourceFile } from "./tree.ts";

/** A package and the path within it. */
const IN_PACKAGE = /^((?:apps|packages|tooling)\/[^/]+)\/(.+)$/;

/** No other package sees these. Tests of other packages import `test/world`. */
const PRIVATE = /^[^/]+\/[^/]+\/test\/(?!world\/)|\.md$/;

/** The folders of the packages whose `package.json` names a package that these paths change. */
export function directDependents(
  files: readonly SourceFile[],
  changedPaths: readonly string[],
): readonly string[] {
  const changedFolders = new Set(
    changedPaths.filter((path) => !PRIVATE.test(path)).map((path) => IN_PACKAGE.exec(path)?.[1]),
  );
  const packages = files.flatMap(({ path, text }) => {
    const [, folder = "", rest] = IN_PACKAGE.exec(path) ?? [];
    if (rest !== "package.json") return [];
    const { name, dependencies, devDependencies, peerDependencies } = JSON.parse(text);
    return { folder, name, needs: { ...dependencies, ...devDependencies, ...peerDependencies } };
  });
  const changed = packages.filter(({ folder }) => changedFolders.has(folder));
  return packages
    .filter(({ needs }) => changed.some(({ name }) => name in needs))
    .map(({ folder }) => folder);
}

/** The changed packages and their direct dependents. A change outside the packages may affect all code. */
export function affectedFolders(
  files: readonly SourceFile[],
  changedPaths: readonly string[],
): readonly string[] {
  const paths = changedPaths.filter((path) => path !== "" && !path.endsWith(".md"));
  const folders = paths.map(folderOf);
  if (folders.includes(".")) return ["."];
  // A package may export the helpers of its tests, so they count as a change of the whole package.
  const shared = paths
    .filter((path) => !path.endsWith(".test.ts"))
    .map((path) => `${folderOf(path)}/package.json`);
  return [...new Set([...folders, ...directDependents(files, shared)])];
}

function folderOf(path: string): string {
  return IN_PACKAGE.exec(path)?.[1] ?? ".";
}
