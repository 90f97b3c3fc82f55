/* The README of the repository tells how to install and test a clone. Whoever reads it in the package has no clone. */
import { basename } from "node:path";
import { readManifest, tarballOf } from "../workspace.ts";

const FROM_GIT = / from [^\n]*:\n\n {4}npm install .*git\+.*\n/;
const IN_A_CLONE = /^In a clone, (?:.+\n)+\n(?: {4}.+\n)+\n/m;
const CLONE_COMMAND = /^ {4}npm (?:install .*git\+|start|test).*/gm;
const FROM_REGISTRY = "    npm install holdfast\n";

/** The README for the package. A second call changes nothing, because npm builds a git URL twice. */
export function packedReadme(readme: string): string {
  const fromFile = `If you have the package as a file, run \`npm install ./${basename(tarballOf(readManifest(".")))}\` instead.\n`;
  return readme
    .replaceAll("\r\n", "\n")
    .replace(FROM_GIT, `:\n\n${FROM_REGISTRY}\n${fromFile}`)
    .replace(IN_A_CLONE, "");
}

/** Describes what makes a README unfit for the package. */
export function readmeProblems(readme: string): readonly string[] {
  const problems = (readme.match(CLONE_COMMAND) ?? []).map(
    (line) => `README.md needs a clone for: ${line.trim()}`,
  );
  return readme.includes(FROM_REGISTRY)
    ? problems
    : [...problems, `README.md lacks: ${FROM_REGISTRY.trim()}`];
}
