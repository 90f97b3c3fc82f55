// Copies the versions that changesets gave into the files that changesets does not know. `npm run version-packages` runs it.
//
// It needs no build.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";

const root = new URL("../../", import.meta.url);
const version = versionOf("apps/node");

replace("package.json", /(?<=^ {2}"version": ")[^"]+/m, version);
replace("package-lock.json", /(?<="name": "holdfast",\s+"version": ")[^"]+/g, version);
replace("packages/volume/src/release.ts", /(?<=^export const RELEASE = ")[^"]+/m, version);
replace(
  "packages/environment/src/release.ts",
  /(?<=^const VERSION = ")[^"]+/m,
  versionOf("packages/environment"),
);
// With a caret, each minor version below 1.0 would leave this peer range, and changesets would answer with a major version.
const peerRange = `>=${version} <${Number.parseInt(version, 10) + 1}`;
replace("packages/level/package.json", /(?<="holdfast": "workspace:)>=[^"]+/, peerRange);
replace("pnpm-lock.yaml", /(?<=holdfast:\s+specifier: workspace:)>=.+/, peerRange);
// A note with headings of its own needs no "Minor Changes" above it.
const changelog = new URL("apps/node/CHANGELOG.md", root);
writeFileSync(changelog, readFileSync(changelog, "utf8").replace(/^### \w+ Changes\n\n(?=[^-])/m, ""));
// A landing prefers the tests that have changed since this commit, to which the release adds only its versions.
writeFileSync(new URL(".ci/last-release", root), execFileSync("git", ["rev-parse", "HEAD"], { cwd: root }));
console.log(`The version of holdfast is ${version}.`);

function versionOf(folder) {
  return JSON.parse(readFileSync(new URL(`${folder}/package.json`, root), "utf8")).version;
}

function replace(path, pattern, value) {
  const file = new URL(path, root);
  const text = readFileSync(file, "utf8");
  if (text.search(pattern) === -1) throw new Error(`${path} has no version that matches ${pattern}`);
  writeFileSync(file, text.replace(pattern, value));
}
