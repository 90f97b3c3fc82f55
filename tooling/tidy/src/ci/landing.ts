/*
 * The share of the checks that a landing runs. It follows from the commit and from the files that have changed since the last release.
 */
import { divide, draw, pick, secondsOf, type TimedFile } from "./shares.ts";

/** All that a landing chooses from. */
export interface Checks {
  /** The files with long tests, without `fixtureFiles`. */
  readonly longFiles: readonly TimedFile[];
  /** The files that open the data of one release after another, and name the release in each such test. */
  readonly fixtureFiles: readonly string[];
  /** The releases that those files name, the oldest first. */
  readonly releases: readonly string[];
  readonly faultFiles: readonly TimedFile[];
  readonly waysToInstall: readonly string[];
}

/** What one landing runs. */
export interface Landing {
  readonly longFiles: readonly string[];
  readonly fixtureFiles: readonly string[];
  /** A regular expression for the names of the tests in `fixtureFiles`. */
  readonly fixtureNames: string;
  readonly faultFiles: readonly string[];
  readonly wayToInstall: string;
  readonly firstSeed: number;
  /** `.ci/run` has the simulator's variants, and takes the remainder of this number. */
  readonly variantNumber: number;
  readonly hasElectionModel: boolean;
}

/** With larger shares, a landing would take 45 minutes or more on two cores at 2 GHz. */
const LONG_SHARES_COUNT = 6;
const FAULT_SHARES_COUNT = 4;

/** Changed long files add about this much of their recorded time. Three files run at once, so the landing grows by a third of it. */
export const CHANGED_SECONDS = 150;

/** The files and folders that the election's model consists of. */
export const ELECTION_INPUTS: RegExp = /^tooling\/model\/|\.pml$/;

/** The model of a backup's owners. */
export const OWNERSHIP_MODEL = "packages/backup/test/model/ownership-model.long.test.ts";

/** The files of that model, and the sources that it imports. */
export const OWNERSHIP_INPUTS: RegExp =
  /^packages\/backup\/(?:test\/model\/[^/]+|src\/(?:format\/(?:claim-)?names|sending\/standing)\.ts)$/;

/** Chooses the share of a commit. `changed` has the paths that differ from the last release. */
export function chooseLanding(checks: Checks, commit: string, changed: readonly string[]): Landing {
  return {
    longFiles: chooseLongFiles(checks.longFiles, commit, changed),
    fixtureFiles: checks.fixtureFiles,
    fixtureNames: chooseFixtureNames(checks.releases, commit),
    faultFiles: pick(divide(checks.faultFiles, FAULT_SHARES_COUNT), commit, "faults").map(({ path }) => path),
    wayToInstall: pick(checks.waysToInstall, commit, "ways to install"),
    firstSeed: draw(commit, "seeds"),
    variantNumber: draw(commit, "variants"),
    hasElectionModel: changed.some((path) => ELECTION_INPUTS.test(path)),
  };
}

/** The shares are made of all files, so that a mend which changes a test leaves the share of its failure as it was. */
function chooseLongFiles(files: readonly TimedFile[], commit: string, changed: readonly string[]): string[] {
  const share = pick(divide(files, LONG_SHARES_COUNT), commit, "long files");
  const others = files.filter((file) => !share.includes(file) && file.path !== OWNERSHIP_MODEL);
  const changedFiles = others.filter(({ path }) => changed.includes(path));
  const turnsCount = Math.max(1, Math.ceil(secondsOf(changedFiles) / CHANGED_SECONDS));
  const turn = pick(divide(changedFiles, turnsCount), commit, "changed files");
  const paths = new Set([...share, ...turn].map(({ path }) => path));
  if (changed.some((path) => OWNERSHIP_INPUTS.test(path))) paths.add(OWNERSHIP_MODEL);
  return [...paths].toSorted();
}

/** Leaves out the tests that name a release other than the newest and the chosen one. */
function chooseFixtureNames(releases: readonly string[], commit: string): string {
  const older = releases.slice(0, -1);
  const chosen = pick(older, commit, "releases");
  const leftOut = older.filter((release) => release !== chosen).map((release) => RegExp.escape(release));
  // One name may begin with another, as 0.3.0-dev does.
  return String.raw`^(?!.*(?<![\d.])(?:${leftOut.join("|")})(?![\w+-]))`;
}
