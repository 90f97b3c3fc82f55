import { readdirSync, readFileSync } from "node:fs";
import { isAbsolute, join, sep } from "node:path";

const PACKAGE_FOLDER = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/;

/** The licences of the libraries that these modules belong to, which a copy of their code has to carry. */
export function licencesOf(modules: readonly string[]): string {
  const folders = modules
    .filter((module) => isAbsolute(module))
    .flatMap((module) => PACKAGE_FOLDER.exec(module.replaceAll(sep, "/")) ?? []);
  return [...new Set(folders)].map(licenceOf).sort().join("\n\n");
}

function licenceOf(folder: string): string {
  const read = (file: string): string => readFileSync(join(folder, file), "utf8");
  const { name, version, license } = JSON.parse(read("package.json")) as Record<string, string>;
  const texts = readdirSync(folder).filter((file) => /^(?:licen[cs]e|notice)/i.test(file));
  return [`== ${name} ${version} (${license})`, ...texts.map(read)].join("\n\n");
}
