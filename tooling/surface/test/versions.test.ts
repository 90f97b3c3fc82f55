/*
 * The standalone packages have versions of their own. Changesets plans each patch here as `changeset version` would.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { assembleReleasePlan } from "@changesets/assemble-release-plan";
import { readConfig } from "@changesets/config";
import { expect, test } from "vitest";
import { publishedPackages, STABLE_RECORD, stableEntries } from "../src/published.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** The standalone packages, and the drivers that their users install. */
const INSTALLED = [
  "quorum",
  "net-reliable",
  "lock-server",
  "lock-client",
  "alloc-extent",
  "compaction",
  "replication",
  "wire-format",
  "block-device",
  "platform-node",
  "dataset-endpoints",
];

const workspace = {
  tool: { type: "pnpm" as const },
  rootDir: ROOT,
  rootPackage: packageAt(ROOT),
  packages: publishedPackages(ROOT).map(({ folder }) => packageAt(folder)),
};
const { config, errors, warnings } = await readConfig(ROOT, workspace);
if (config === undefined) throw new Error(errors.join("\n"));
const independent = withDependencies(INSTALLED.map((name) => `@holdfast/${name}`));

test("changesets has no warning about its settings", () => {
  expect(warnings).toEqual([]);
});

test("the pending changesets name only published packages, or `changeset version` would refuse them", () => {
  const published = new Set(workspace.packages.map(({ packageJson }) => packageJson.name));
  const named = readdirSync(join(ROOT, ".changeset")).flatMap((file) =>
    Array.from(
      readFileSync(join(ROOT, ".changeset", file), "utf8").matchAll(/^"(.+)": (?:major|minor|patch)$/gm),
      ([, name = ""]) => ({ file, name }),
    ),
  );

  expect(named.filter(({ name }) => !published.has(name))).toEqual([]);
});

test.each([...independent])("a patch of %s releases holdfast, and no other standalone package", (name) => {
  const patch = { id: "patch", summary: "A patch.", releases: [{ name, type: "patch" as const }] };

  const { releases } = assembleReleasePlan([patch], workspace, config, undefined);

  const released = releases.filter(({ type }) => type !== "none").map((release) => release.name);
  expect(released.filter((one) => independent.has(one))).toEqual([name]);
  expect(released).toContain("holdfast");
});

test("each name of an entry /stable is recorded: `npm run surface` adds a new one", () => {
  const record = readFileSync(STABLE_RECORD, "utf8");
  const names = stableEntries(ROOT).flatMap(({ name, types }) =>
    Array.from(
      readFileSync(types, "utf8")
        .replace(/\/\*.*?\*\//gs, "")
        .matchAll(/\w+(?=,| \})/g),
      ([exported]) => `"${name} ${exported}"`,
    ),
  );

  expect(names).toContain('"@holdfast/environment/stable checkOptions"');
  expect(names.filter((name) => !record.includes(name))).toEqual([]);
});

function packageAt(dir: string) {
  const packageJson: { name: string; version: string; dependencies?: Record<string, string> } = JSON.parse(
    readFileSync(join(dir, "package.json"), "utf8"),
  );
  return { dir, packageJson };
}

function withDependencies(names: readonly string[]): ReadonlySet<string> {
  const found = new Set(names);
  for (const name of found) {
    const manifest = workspace.packages.find(({ packageJson }) => packageJson.name === name)?.packageJson;
    for (const dependency of Object.keys(manifest?.dependencies ?? {}))
      if (dependency.startsWith("@holdfast/")) found.add(dependency);
  }
  return found;
}
