import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** Folder of the repository. */
export const ROOT: string = fileURLToPath(new URL("../../../", import.meta.url));

/** What the tools here read of a package.json. */
export interface PackageManifest {
  readonly name: string;
  readonly version: string;
  readonly private?: boolean;
  readonly files?: readonly string[];
  readonly publishConfig?: { readonly directory: string };
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

/** Reads the package.json of a folder, which is given from the root. */
export function readManifest(folder: string): PackageManifest {
  return JSON.parse(readFileSync(join(ROOT, folder, "package.json"), "utf8")) as PackageManifest;
}

/** Folders of the packages named `@holdfast/…`, from the root, by name. */
export function workspacePackages(): ReadonlyMap<string, string> {
  const folders = ["packages", "tooling"].flatMap((row) =>
    readdirSync(join(ROOT, row), { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map((entry) => join(row, entry.name)),
  );
  return new Map(
    folders.filter((folder) => hasManifest(folder)).map((folder) => [readManifest(folder).name, folder]),
  );
}

/** As {@link workspacePackages}, with `holdfast` itself. */
export function installedFolders(): ReadonlyMap<string, string> {
  return new Map([...workspacePackages(), ["holdfast", join("apps", "node")]]);
}

/** True if the installed package finds this import outside itself. */
export function isDependency(specifier: string): boolean {
  const { dependencies, peerDependencies } = readManifest(".");
  const names = Object.keys({ ...dependencies, ...peerDependencies });
  return specifier.startsWith("node:") || names.some((name) => `${specifier}/`.startsWith(`${name}/`));
}

/** Where `npm run tarballs` has put a package. */
export function tarballOf({ name, version }: PackageManifest): string {
  return join(ROOT, "tarballs", `${name.replace("@", "").replace("/", "-")}-${version}.tgz`);
}

function hasManifest(folder: string): boolean {
  return readdirSync(join(ROOT, folder)).includes("package.json");
}
