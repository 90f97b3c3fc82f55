import { cpSync, existsSync, readdirSync, readFileSync, realpathSync, symlinkSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { type PackageManifest, ROOT } from "./workspace.ts";

/** A library that a package manager installs with `holdfast`. */
export interface InstalledLibrary {
  readonly name: string;
  /** Where this checkout has it. */
  readonly folder: string;
  /** Where a copy of the package finds it, from the package's folder. */
  readonly place: string;
}

/** The `dependencies` of the root, and theirs. */
export function installedLibraries(): readonly InstalledLibrary[] {
  return dependenciesOf(ROOT, []);
}

/**
 * Makes a `node_modules` in `target` for a build of the package. The dependencies are copies, because the checkout may be closed to other
 * users. The rest links to the checkout, which has the optional peers.
 */
export function installLibraries(target: string): void {
  for (const { folder, place } of installedLibraries())
    cpSync(folder, join(target, place), {
      recursive: true,
      filter: (path) => path !== join(folder, "node_modules"),
    });
  for (const name of readdirSync(join(ROOT, "node_modules"))) {
    const link = join(target, "node_modules", name);
    // On Windows any other link needs a privilege.
    if (!name.startsWith(".") && !existsSync(link))
      symlinkSync(join(ROOT, "node_modules", name), link, "junction");
  }
}

/** @param dependents - The names of the libraries that lead from the root to `folder`. */
function dependenciesOf(folder: string, dependents: readonly string[]): readonly InstalledLibrary[] {
  const manifest = join(folder, "package.json");
  const { dependencies = {} } = JSON.parse(readFileSync(manifest, "utf8")) as PackageManifest;
  return Object.keys(dependencies)
    .filter((name) => !dependents.includes(name))
    .flatMap((name) => {
      // The slash tells a package such as `buffer` from the module of Node.js.
      const searched = createRequire(manifest).resolve.paths(`${name}/`) ?? [];
      const found = searched.map((path) => join(path, name)).find((path) => existsSync(path));
      if (found === undefined) throw new Error(`${name} is not installed for ${folder}`);
      const names = [...dependents, name];
      const library = {
        name,
        folder: realpathSync(found),
        place: names.map((one) => `node_modules/${one}`).join("/"),
      };
      return [library, ...dependenciesOf(library.folder, names)];
    });
}
