/*
 * Releases a copy of the repository twice, as CONTRIBUTING.md says, to a registry on loopback. Users then install from there.
 */
import { deepStrictEqual, ok, rejects, strictEqual } from "node:assert";
import { execFileSync } from "node:child_process";
import { appendFileSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { checkInstalledPages } from "../installed-pages.ts";
import { NewMachine } from "../new-machine.ts";
import { runHoldfast } from "../use-holdfast.ts";
import { installedFolders, type PackageManifest, readManifest, ROOT } from "../workspace.ts";
import { Maintainer } from "./maintainer.ts";
import { withRegistry } from "./registry.ts";

const NOTE = "A note for the users of the bundle.";

/** A README that opens with these is of a package that stands alone: the installation, a program, and its output. */
const FIRST_PROGRAM = /^(?:(?!```).)*```sh\nnpm install ([^\n]+)\n```.*?```js\n(.*?)```.*?```text\n(.*?)```/s;
const STANDALONE_COUNT = 8;

const WITHOUT_QUORUM = new Set(
  ["environment", "wire-format", "net-reliable", "replication"].map((name) => `@holdfast/${name}`),
);

const PUBLISHED = [...installedFolders()].filter(([, folder]) => readManifest(folder).private !== true);

/** @throws Error if a step fails, or its result is wrong. */
export async function tryRelease(): Promise<void> {
  await withRegistry(async (registry) => {
    const maintainer = new Maintainer(registry);
    const user = new NewMachine([], registry);
    try {
      await maintainer.clone();
      const version = await firstRelease(maintainer, user);
      await useStandalonePackages(user);
      await patchRelease(maintainer, user, version);
    } finally {
      maintainer.machine.remove();
      user.remove();
    }
  });
}

/** Releases the pending changesets, and returns the version. */
async function firstRelease(maintainer: Maintainer, user: NewMachine): Promise<string> {
  const clone = maintainer.machine;
  await maintainer.patch("holdfast", NOTE);
  await rejects(clone.run("npm", "run", "release"), /Nothing was published, because changesets are pending/);
  const changesets = readdirSync(join(clone.project, ".changeset")).map((name) =>
    clone.read(`.changeset/${name}`),
  );
  const version = nextVersion(readManifest(".").version, changesets.join("\n"));

  await maintainer.release();

  await checkVersions(
    clone,
    version,
    PUBLISHED.map(([name]) => name),
  );
  const noted = PUBLISHED.filter(([, folder]) => clone.read(`${folder}/CHANGELOG.md`).includes(NOTE));
  deepStrictEqual(
    noted.map(([name]) => name),
    ["holdfast"],
  );
  await user.run("npm", "install", "holdfast");
  compareWithTarball(user, join(clone.project, "tarballs", `holdfast-${version}.tgz`));
  await runHoldfast(user, version);
  return version;
}

/** Runs the first program of each README, in a project that has only what the README installs. */
async function useStandalonePackages(user: NewMachine): Promise<void> {
  const examples = PUBLISHED.flatMap(([name, folder]) => {
    const [, packages, program = "", output] =
      FIRST_PROGRAM.exec(readFileSync(join(ROOT, folder, "README.md"), "utf8")) ?? [];
    return packages === undefined ? [] : [{ name, packages: packages.split(" "), program, output }];
  });
  ok(examples.length >= STANDALONE_COUNT, `only ${examples.length} READMEs open with a program`);
  const runs = examples.map(async ({ name, packages, program, output }) => {
    // Beside the user's project, because Node.js also looks for packages in the parents of a project.
    const project = join("..", basename(name));
    mkdirSync(join(user.project, project));
    user.write(join(project, "first.mjs"), program);
    await user.run("npm", "install", "--prefix", project, ...packages);
    strictEqual(await user.run("sh", "-ec", `cd ${project} && node first.mjs`), output);
    checkInstalledPages(join(user.project, project, "node_modules", name));
  });
  // All must have ended before their folders are removed.
  await Promise.allSettled(runs);
  await Promise.all(runs);
}

/** A patch of `quorum` must reach the users of `holdfast`, which bundles it, and leave alone the packages that do not depend on it. */
async function patchRelease(maintainer: Maintainer, user: NewMachine, former: string): Promise<void> {
  const clone = maintainer.machine;
  const mark = "the patch of quorum";
  appendFileSync(
    join(clone.project, "packages/quorum/src/errors.ts"),
    `\nReflect.set(globalThis, "${mark}", true);\n`,
  );
  await rejects(clone.run("npm", "run", "release"), /Nothing was published, because there are uncommitted/);
  await maintainer.patch("@holdfast/quorum", "A patch.");
  const version = nextVersion(former, "");
  const before = versionsIn(clone);

  await maintainer.release();

  const released = [...versionsIn(clone)]
    .filter(([name, now]) => now !== before.get(name))
    .map(([name]) => name);
  console.log(`A patch of quorum released ${released.join(", ")}.`);
  ok(released.includes("@holdfast/quorum"), "quorum was not released");
  deepStrictEqual(
    released.filter((name) => WITHOUT_QUORUM.has(name)),
    [],
  );
  await checkVersions(clone, version, released);
  await user.run("npm", "update", "--prefer-online", "holdfast");
  strictEqual(await user.run("npx", "holdfast", "--version"), `${version}\n`);
  const bundle = filesOf(join(user.project, "node_modules/holdfast/dist/module"));
  ok(
    [...bundle.values()].some((bytes) => bytes.includes(mark)),
    "the new holdfast lacks the patch of quorum",
  );
}

function versionsIn(clone: NewMachine): ReadonlyMap<string, string> {
  return new Map(PUBLISHED.map(([name, folder]) => [name, versionAt(clone, folder)]));
}

function versionAt(clone: NewMachine, folder: string): string {
  return (JSON.parse(clone.read(`${folder}/package.json`)) as PackageManifest).version;
}

/** `holdfast`, the root and its lockfile have the version. No package is a prerelease. Exactly the released packages got a tag. */
async function checkVersions(clone: NewMachine, version: string, released: readonly string[]): Promise<void> {
  const versions = versionsIn(clone);
  deepStrictEqual([versions.get("holdfast"), versionAt(clone, ".")], [version, version]);
  deepStrictEqual(
    [...versions].filter(([, one]) => one.includes("-")),
    [],
  );
  const stamp = /VERSION = "(.*)"/.exec(clone.read("packages/environment/dist/release.js"))?.[1];
  strictEqual(stamp, versions.get("@holdfast/environment"));
  const locked = clone.read("package-lock.json").match(/(?<="name": "holdfast",\s+"version": ")[^"]+/g);
  deepStrictEqual([...(locked ?? [])], [version, version]);
  const peerRange = /"holdfast": "(workspace:>=[^"]+)"/.exec(clone.read("packages/level/package.json"))?.[1];
  ok(
    clone.read("pnpm-lock.yaml").includes(`specifier: ${peerRange}\n`),
    "a fresh clone would refuse pnpm's outdated lockfile",
  );
  const tags = await clone.run("git", "-C", "../origin.git", "tag", "--points-at", "main");
  deepStrictEqual(
    tags.trim().split("\n").sort(),
    released.map((name) => `${name}@${String(versions.get(name))}`).sort(),
  );
  strictEqual(clone.read(".ci/last-release"), await clone.run("git", "rev-parse", "HEAD~"));
  strictEqual(await clone.run("git", "status", "--porcelain"), "");
}

/** The installed `holdfast` has the files of the root's tarball, byte for byte. Only the mark `private` is gone. */
function compareWithTarball(user: NewMachine, tarball: string): void {
  execFileSync("tar", ["-xzf", tarball, "-C", join(user.project, "..")]);
  const packed = filesOf(join(user.project, "../package"));
  const installed = filesOf(join(user.project, "node_modules/holdfast"));
  const differing = [...new Set([...packed.keys(), ...installed.keys()])].filter(
    (file) => file !== "package.json" && !isDeepStrictEqual(packed.get(file), installed.get(file)),
  );
  deepStrictEqual(differing, []);
  const manifest = JSON.parse(user.read("node_modules/holdfast/package.json")) as PackageManifest;
  deepStrictEqual({ ...manifest, private: true }, JSON.parse(user.read("../package/package.json")));
}

function filesOf(folder: string): ReadonlyMap<string, Buffer> {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  return new Map(files.map((file) => [relative(folder, file), readFileSync(file)]));
}

/** The version that the changesets ask for, at least a patch. As in semver, a version such as 0.3.0-dev becomes 0.3.0 if that is enough. */
function nextVersion(current: string, changesets: string): string {
  const [major = 0, minor = 0, patch = 0] = current.split(/[.-]/).map(Number);
  const isReleased = !current.includes("-");
  if (/": major$/m.test(changesets)) return `${isReleased || minor + patch > 0 ? major + 1 : major}.0.0`;
  if (/": minor$/m.test(changesets)) return `${major}.${isReleased || patch > 0 ? minor + 1 : minor}.0`;
  return `${major}.${minor}.${isReleased ? patch + 1 : patch}`;
}
