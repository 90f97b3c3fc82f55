import type { Mutation } from "./mutation.ts";

const SOURCES = "packages/collection/src";
const OPENING = "packages/database/src/collection";
const CALLS = "packages/mistakes/src/migration-calls.ts";

/** The rules of rehearsals, of their results, and of the calls that open collections, broken. The model of an app's life catches them. */
export const RELEASE_MUTATIONS: readonly Mutation[] = [
  {
    rule: "rehearsal-validates",
    omission: "the rehearsal leaves out the validator",
    edits: [
      {
        file: `${OPENING}/handle.ts`,
        text: "packerOf(steps, validator)",
        replacement: "packerOf(steps, undefined)",
      },
    ],
  },
  {
    rule: "rehearsal-finds-duplicates",
    omission: "the rehearsal accepts two equal unique values",
    edits: [
      {
        file: `${SOURCES}/rehearsal.ts`,
        text: "owner !== undefined",
        replacement: "owner !== undefined && isGiven",
      },
    ],
  },
  {
    rule: "rehearsal-finds-passing-duplicates",
    omission: "the rehearsal accepts a new unique value that a later record still has",
    edits: [
      {
        file: `${SOURCES}/rehearsal.ts`,
        text: "owner !== undefined",
        replacement: "owner !== undefined && !isGiven",
      },
    ],
  },
  {
    rule: "dry-run-validates",
    omission: "a dry run validates only the records that a migration concerns",
    edits: [
      { file: `${SOURCES}/rehearsal.ts`, text: "isValidating && due.length === 0", replacement: "false" },
    ],
  },
  {
    rule: "pass-takes-results",
    omission: "the pass calls each function a second time",
    edits: [{ file: `${SOURCES}/migrations.ts`, text: "result !== undefined", replacement: "false" }],
  },
  {
    rule: "results-of-all",
    omission: "the pass calls the functions again for the records that stay as they are",
    edits: [
      {
        file: `${SOURCES}/rehearsal.ts`,
        text: "results === undefined ||",
        replacement: "results === undefined || outcome.bytes === UNCHANGED ||",
      },
    ],
  },
  {
    rule: "results-fit-bytes",
    omission: "the pass takes the result for a record that has changed since the rehearsal",
    edits: [
      {
        file: `${SOURCES}/kept-results.ts`,
        text: 'batch.toString("latin1", start + AT.print, start + AT.key) !== printOf(source.bytes)',
        replacement: "false",
      },
    ],
  },
  {
    rule: "results-fit-due",
    omission: "the pass takes the result of a migration that another process has applied since",
    edits: [
      {
        file: `${SOURCES}/kept-results.ts`,
        text: "batch.readUInt16LE(start + AT.dueCount) !== source.dueCount",
        replacement: "false",
      },
    ],
  },
  {
    rule: "pass-writes-changes-anew",
    omission: "the pass writes a record that was written since the rehearsal, and does not change",
    edits: [
      {
        file: `${SOURCES}/migrations.ts`,
        text: "Buffer.compare(record.bytes, bytes) === 0",
        replacement: "false",
      },
    ],
  },
  {
    rule: "pass-moves-entries",
    omission: "a kept result is written without its new entries",
    edits: [
      {
        file: `${SOURCES}/migrations.ts`,
        text: "!isAlike || !hasKnownIndexes",
        replacement: "!hasKnownIndexes",
      },
    ],
  },
  {
    rule: "pass-heeds-new-indexes",
    omission: "a kept result gets no entries in an index that was added since the rehearsal",
    edits: [
      { file: `${SOURCES}/migrations.ts`, text: "!isAlike || !hasKnownIndexes", replacement: "!isAlike" },
    ],
  },
  {
    rule: "function-only-reads",
    omission: "the function of a migration may write",
    edits: [{ file: CALLS, text: "return refuse(WRITING);", replacement: "return undefined;" }],
  },
  {
    rule: "function-keeps-refusal",
    omission: "a function that catches its refusal succeeds",
    edits: [
      {
        file: "packages/mistakes/src/running-functions.ts",
        text: "throw run.refusal;",
        replacement: ";",
      },
    ],
  },
  {
    rule: "function-avoids-release",
    omission: "a function may read a collection that the same call migrates",
    edits: [{ file: `${SOURCES}/release.ts`, text: "other.pending.length > 0 ||", replacement: "" }],
  },
  {
    rule: "function-avoids-finished",
    omission: "a function may read a collection that the same release has migrated before a kill",
    edits: [{ file: `${SOURCES}/release.ts`, text: "name === beside?.[stage.name]", replacement: "false" }],
  },
  {
    rule: "release-rehearses-all",
    omission: "a collection is migrated before the next one is rehearsed",
    edits: [
      {
        file: `${SOURCES}/release.ts`,
        text: "rehearsals.set(plan, rehearsal);",
        replacement: "await apply(plan, rehearsal, plans);",
      },
    ],
  },
  {
    rule: "release-creates-last",
    omission: "a missing collection is created before the others are rehearsed",
    edits: [
      {
        file: `${SOURCES}/release.ts`,
        text: "await rehearseAll(releases);",
        replacement: "await create(); await rehearseAll(releases);",
      },
    ],
  },
  {
    rule: "bare-call-has-list",
    omission: "a call without options opens records of any shape",
    edits: [
      {
        file: `${OPENING}/opening.ts`,
        text: "calls?.last ?? own",
        replacement: "calls?.last ?? { ...own, migrations: undefined }",
      },
    ],
  },
  {
    rule: "bare-call-inherits",
    omission: "a call without options always has the empty list",
    edits: [{ file: `${OPENING}/opening.ts`, text: "calls?.last ?? own", replacement: "own" }],
  },
  {
    rule: "bare-call-ignores-dry-run",
    omission: "a call without options gets the list of a dry run",
    edits: [{ file: `${OPENING}/opening.ts`, text: " && own.dryRun !== true", replacement: "" }],
  },
  {
    rule: "bare-call-ignores-failure",
    omission: "a call without options gets the list of a call that has failed",
    edits: [
      {
        file: `${OPENING}/opening.ts`,
        text: "const wanted = await",
        replacement:
          "for (const own of listing) byName.getOrInsert(own.name, {}).last = own; const wanted = await",
      },
    ],
  },
];
