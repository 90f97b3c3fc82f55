/*
 * What the manual shows of a package. The types of these names are a promise; the other exports only keep their names and parameters.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Published } from "./published.ts";

/** All exports of these, and of the subpaths of the first, are for users. */
const PRODUCTS = new Set(["holdfast", "@holdfast/level"]);

/** The pages for users. Builds of releases before 0.3 have them all in "operations". */
const PAGE_FOLDERS = ["guide", "programs", "hosts", "copies", "reference", "operations"];

/** Blocks and spans of code in Markdown. */
const CODE = /```[^]*?```|`[^`\n]+`/g;

/** The code in the pages of one build. */
export class Manual {
  readonly #byPackage: ReadonlyMap<string, ReadonlySet<string>>;
  readonly #constructed: ReadonlySet<string>;
  /** True for the entries `/stable`, whose names and constructors no page shows. */
  readonly #isForPackages: boolean;

  constructor(root: string, packages: readonly Published[]) {
    const readmes = packages.map(({ name, folder }) => ({ name, code: codeOf(join(folder, "README.md")) }));
    const pages = PAGE_FOLDERS.map((name) => join(root, "docs", name))
      .filter((folder) => existsSync(folder))
      .flatMap((folder) => readdirSync(folder).map((file) => join(folder, file)))
      .filter((file) => file.endsWith(".md"))
      .map((file) => codeOf(file));
    const all = [...readmes.map(({ code }) => code), ...pages].join("\n");
    this.#isForPackages = packages.every(({ name }) => name.endsWith("/stable"));
    this.#byPackage = new Map(readmes.map(({ name, code }) => [name, new Set(code.match(/\w+/g))]));
    this.#constructed = new Set(all.match(/(?<=\b(?:new|extends) )\w+/g));
  }

  /** True if the README of the package shows this export, or if its whole entry is a promise. */
  shows({ name }: Published, exported: string): boolean {
    return (
      PRODUCTS.has(name) ||
      name.startsWith("holdfast/") ||
      this.#isForPackages ||
      this.#byPackage.get(name)?.has(exported) === true
    );
  }

  /** True if users make instances of this class themselves. */
  constructs(className: string): boolean {
    return this.#isForPackages || this.#constructed.has(className);
  }
}

function codeOf(path: string): string {
  return readFileSync(path, "utf8").match(CODE)?.join("\n") ?? "";
}
