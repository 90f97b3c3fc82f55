/* The libraries whose code the package contains. None of them is also installed with it, because an update of that copy would change nothing. */
import { readdirSync, readFileSync } from "node:fs";
import { isAbsolute, join, sep } from "node:path";
import { installedLibraries } from "../installed-libraries.ts";

/** A library of which the package has a copy. */
export interface BundledLibrary {
  readonly name: string;
  readonly version: string;
  readonly license: string;
  readonly folder: string;
}

const PACKAGE_FOLDER = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/;

/** The libraries that these bundled modules belong to. @throws Error for one that a user also gets as a dependency, direct or not. */
export function bundledLibraries(modules: readonly string[]): readonly BundledLibrary[] {
  const folders = modules
    .filter((module) => isAbsolute(module))
    .flatMap((module) => PACKAGE_FOLDER.exec(module.replaceAll(sep, "/")) ?? []);
  const libraries = [...new Set(folders)]
    .map(libraryIn)
    .sort((one, other) => (one.name < other.name ? -1 : 1));
  const installed = new Set(installedLibraries().map(({ name }) => name));
  const twice = libraries.map(({ name }) => name).filter((name) => installed.has(name));
  if (twice.length > 0) throw new Error(`both bundled and installed with the package: ${twice.join(", ")}`);
  return libraries;
}

/** The licences that a copy of their code has to carry. */
export function licencesOf(libraries: readonly BundledLibrary[]): string {
  const texts = libraries.flatMap(({ name, version, license, folder }) => [
    `== ${name} ${version} (${license})`,
    ...readdirSync(folder)
      .filter((file) => /^(?:licen[cs]e|notice)/i.test(file))
      .map((file) => readFileSync(join(folder, file), "utf8")),
  ]);
  return texts.join("\n\n");
}

/** Their list in the format CycloneDX. A user's lockfile does not name them. */
export function billOfMaterials(libraries: readonly BundledLibrary[]): string {
  const components = libraries.map(({ name, version, license }) => ({
    type: "library",
    name,
    version,
    purl: `pkg:npm/${name.replace("@", "%40")}@${version}`,
    licenses: [{ expression: license }],
  }));
  return `${JSON.stringify({ bomFormat: "CycloneDX", specVersion: "1.5", version: 1, components }, undefined, 2)}\n`;
}

function libraryIn(folder: string): BundledLibrary {
  const { name, version, license } = JSON.parse(
    readFileSync(join(folder, "package.json"), "utf8"),
  ) as BundledLibrary;
  return { name, version, license, folder };
}
