import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import * as holdfast from "holdfast";
import { expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** Code that no call of the package `holdfast` runs: the command's, and that of packages with an interface of their own. */
const ELSEWHERE =
  /^(apps\/node\/src\/cli|packages\/(dataset-endpoints|fuse|level|records|replication|replication-jobs))\//;

/** Classes that reach no caller, with the reason. */
const NOT_THROWN: Readonly<Record<string, string>> = {
  BehindError: "it becomes a BackupError that refuses the start",
  ChangedExportError: "it is the cause of a DeviceError",
  ClaimFailedError: "it becomes a BackupError that names the way to the data",
  DamagedFileError: "it becomes a BackupError that names the newest intact moment",
  DraftOutdatedError: "the restore catches it, and begins again",
  ForeignDocumentError: "it becomes an OriginError",
  InUseError: "only the command shrinks a folder, or repairs a journal",
  NbdProtocolError: "it is the cause of a DeviceError",
  NbdServerError: "it is the cause of a DeviceError",
  NewClaimError: "it ends a round of the backup, which reports a BackupError",
  NoRoomError: "it ends a round of the backup, which reports a BackupError",
  NotesWantedSignal: "the query catches it, and builds the notes",
  NotFoundError: "only commands look for what a user has named",
  NoRoomSignal: "the loop of a change catches it, and makes room",
  ObstructedError: "the request for a span answers with its obstacles",
  Objection: "the server answers with its number",
  AddressTakenError: "it becomes a BackupError that refuses the start",
  ProblemError: "the server answers with its number",
  HttpRefusal: "it becomes an HTTP status",
  RecordExpiredSignal: "the query catches it, and begins again",
  RefusedError: "the server answers with its number",
  RelayedError: "it takes the name and the classes of the error that it stands for",
  ReplacedError: "a client gets it as a MemberError",
  ScanInTheWaySignal: "the committer catches it, and grows the volume",
  SocketDirectoryError: "only commands listen there",
  SparedSignal: "it becomes the answer of a fence agent",
  StoppedSignal: "the voter catches it",
  TooManyLoadsSignal: "the query catches it, and reads the collection",
  TunnelError: "it becomes an OriginError",
  UncopiedError: "only the command shrinks a folder",
  UsageError: "only commands parse what a user has typed",
};

function sourcesOf(isWanted: (path: string) => boolean): readonly string[] {
  const packages = readdirSync(join(ROOT, "packages"), { withFileTypes: true }).filter((entry) =>
    entry.isDirectory(),
  );
  const folders = ["apps/node", ...packages.map(({ name }) => `packages/${name}`)];
  return folders
    .flatMap((folder) =>
      readdirSync(join(ROOT, folder, "src"), { recursive: true, encoding: "utf8" }).map(
        (file) => `${folder}/src/${file}`,
      ),
    )
    .filter((path) => path.endsWith(".ts") && isWanted(path))
    .map((path) => readFileSync(join(ROOT, path), "utf8"));
}

function errorClasses(): readonly string[] {
  return sourcesOf((path) => !ELSEWHERE.test(path))
    .flatMap((text) => [...text.matchAll(/\b(?:class|const) (\w+)(?:\s+extends \w*Error\b|: ErrorClass<)/g)])
    .map(([, name = ""]) => name);
}

test("holdfast exports each error class that its calls can throw, under the name that the error has", () => {
  const thrown = errorClasses().filter((name) => !Object.hasOwn(NOT_THROWN, name));

  expect(thrown).toContain("CancelledError");
  expect(thrown.filter((name) => Reflect.get(holdfast, name)?.name !== name)).toEqual([]);
});

test("each class that is said to reach no caller exists", () => {
  expect(errorClasses()).toEqual(expect.arrayContaining(Object.keys(NOT_THROWN)));
});

test("each class of an operating error declares its name, so that a minifier keeps it", () => {
  const undeclared = sourcesOf(() => true).flatMap((text) =>
    [...text.matchAll(/\bclass (\w+)\s+extends \w+Error\b/g)]
      .map(([, name]) => name)
      .filter((name) => name !== "RelayedError" && !text.includes(`readonly name: string = "${name}"`)),
  );

  expect(undeclared).toEqual([]);
});
