/*
 * The rules, held against the repository as it stands.
 */
import { describe, expect, test } from "vitest";
import * as tidy from "../src/index.ts";

const files = tidy.readTree();

const RULES: readonly (readonly [string, tidy.Rule])[] = [
  ["every package has its README, public face, tests and layer tag", tidy.packageParts],
  ["every package has the scripts that `npm run check` runs", tidy.tasks],
  ["every project is built with the others", tidy.projects],
  ["an index.ts re-exports and nothing else", tidy.publicFace],
  ["a main entry names each export", tidy.namedExports],
  ["a package that imports /internal pins that dependency", tidy.internalPins],
  ["pages and examples import documented names only", tidy.documentedImports],
  ["no package imports the app", tidy.appImports],
  ["open does not reach through the facades of openVolume", tidy.facadeImports],
  ["the app imports each name from its owner", tidy.ownerImports],
  ["the root describes the package that a git URL gives, in versions of the catalog", tidy.rootPackage],
  ["every published package is staged, and a patch of it releases holdfast", tidy.publishing],
  ["storage packages import downward only", tidy.storageOrder],
  ["the app's folders import downward only", tidy.importRows],
  ["the apps, the packages and the tooling have no circle of files", tidy.circles],
  ["one place listens to signals", tidy.abortListeners],
  ["bytes are copied by copyBytes, never by slice()", tidy.byteCopies],
  ["the library loads no file after its start", tidy.lateImports],
  ["tests open members with patient times, or say that they do not", tidy.patientTimes],
  ["nothing names a place on one machine or a package registry", tidy.workplace],
  ["every relative link leads somewhere", tidy.links],
  ["every page that a message or a comment names is there", tidy.namedPages],
  ["every error code is in docs/reference/errors.md", tidy.errorCodes],
  ["every log event is in docs/reference/logs.md", tidy.logEvents],
  ["every command is in docs/reference/command-line.md", tidy.commandLine],
];

describe("the repository", () => {
  test.each(RULES)("%s", (_, rule) => {
    expect(rule(files).map(tidy.describeFinding)).toEqual([]);
  });

  test("is read as a whole: the rules would mean nothing on an empty list", () => {
    expect(files.map(({ path }) => path)).toEqual(
      expect.arrayContaining([
        "README.md",
        "packages/environment/src/index.ts",
        "apps/node/src/cli/program.ts",
      ]),
    );
  });
});
