// Checks every published package as its users get it: publint on its tarball, and the types as a bundler and Node.js resolve
// them. The package at the root also has CommonJS, so each of its entries must resolve in every mode. Its size and its pages are checked too.
//
//     npm run packages
//
// Both tools run in this process: starting them costs far more than most packages do. Ends with `N passed, N failed`; status 1 if any failed.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { getExitCode } from "@arethetypeswrong/cli/internal/getExitCode";
import { typed } from "@arethetypeswrong/cli/internal/render";
import { checkPackage, createPackageFromTarballData } from "@arethetypeswrong/core";
import { publint } from "publint";
import { formatMessage } from "publint/utils";
import { ENTRIES } from "./dist/entries.js";
import { contentProblems } from "./dist/release/packed-contents.js";
import { readManifest, ROOT, tarballOf } from "./dist/workspace.js";

/** The profile "esm-only" of attw. */
const ESM_ONLY = { ignoreResolutions: ["node10", "node16-cjs"] };

const count = { passed: 0, failed: 0 };
const entrypoints = Object.keys(ENTRIES).map((name) => (name === "index" ? "." : `./${name}`));
report("the contents of .", unpackedProblems());
await check(".", packed("."), { entrypoints });
for (const folder of publishedIn("packages")) await check(folder, packed(folder), ESM_ONLY);
console.log(`${count.passed} passed, ${count.failed} failed`);
process.exitCode = count.failed === 0 ? 0 : 1;

/** Folders of packages that are published. */
function publishedIn(row) {
  return readdirSync(join(ROOT, row))
    .map((name) => `${row}/${name}`)
    .filter((folder) => {
      try {
        return readManifest(folder).private !== true;
      } catch (error) {
        if (error.code === "ENOENT" || error.code === "ENOTDIR") return false;
        throw error;
      }
    });
}

/** The tarball that `npm run tarballs` has made. */
function packed(folder) {
  return new Uint8Array(readFileSync(tarballOf(readManifest(folder))));
}

function unpackedProblems() {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-unpacked-"));
  try {
    execFileSync("tar", ["-xzf", tarballOf(readManifest(".")), "-C", folder]);
    return contentProblems(join(folder, "package"));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function check(folder, tarball, typesOptions) {
  report(`publint in ${folder}`, await manifestProblems(tarball));
  report(`attw in ${folder}`, await typesProblems(tarball, typesOptions));
}

async function manifestProblems(tarball) {
  const { messages, pkg } = await publint({ pack: { tarball: tarball.buffer }, strict: true });
  return messages.filter(({ type }) => type === "error").map((message) => formatMessage(message, pkg));
}

async function typesProblems(tarball, options) {
  const analysis = await checkPackage(createPackageFromTarballData(tarball), options);
  if (!analysis.types) return ["the package has no types"];
  return getExitCode(analysis, options) === 0 ? [] : [await typed(analysis, options)];
}

function report(name, problems) {
  count[problems.length === 0 ? "passed" : "failed"] += 1;
  if (problems.length > 0) console.error(`FAIL ${name}:\n${problems.join("\n")}`);
}
