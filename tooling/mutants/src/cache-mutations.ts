import type { Mutation } from "./mutation.ts";

const MACHINE = "packages/on-demand/src/fetch-claims";
const MEMBER = "packages/member/src";
const SERVER = "packages/server/src";

/** The rules of caches (docs/internals/protocols/objects.md). */
export const CACHE_MUTATIONS: readonly Mutation[] = [
  {
    rule: "fetches-are-shared",
    omission: "each reader of a missing range has it fetched",
    edits: [
      {
        file: `${MACHINE}/task-table.ts`,
        text: "within(runs, gap).reduce<readonly ByteRange[]>(rangesWithout, [gap])",
        replacement: "[gap]",
      },
    ],
  },
  {
    rule: "claims-end",
    omission: "the claim of a dead or stopped fetcher never ends",
    edits: [
      {
        file: `${MACHINE}/claims.ts`,
        text: 'if (reason === "stalled" && task.holder !== undefined)',
        replacement: "return; if (false)",
      },
    ],
  },
  {
    rule: "attempts-end",
    omission: "a fetcher renews its claim for ever while the origin hangs",
    edits: [{ file: "packages/caches/src/attempt.ts", text: "this.#silentRounds += 1;", replacement: "" }],
  },
  {
    rule: "loss-fails-nobody",
    omission: "the readers of a range fail with its fetcher",
    edits: [
      {
        file: `${MACHINE}/claims.ts`,
        text: "this.#counts.takeOversCount += 1;",
        replacement: 'return this.#finish(task, { failure: { kind: "unavailable", message: reason } });',
      },
    ],
  },
  {
    rule: "passing-errors-pass",
    omission: "readers fail with a passing error of the origin",
    edits: [
      {
        file: `${MACHINE}/claims.ts`,
        text: "this.#counts.retriesCount += 1;",
        replacement: 'return this.#finish(task, { failure: { kind: "unavailable", message: "" } });',
      },
    ],
  },
  {
    rule: "versions-never-mix",
    omission: "a new version of the same size keeps the bytes of the old one",
    edits: [
      { file: `${SERVER}/caches/cache-changes.ts`, text: "a.version === b.version &&", replacement: "" },
      {
        file: `${SERVER}/objects/naming.ts`,
        text: "old?.attributes.version === attributes.version",
        replacement: "old !== undefined",
      },
    ],
  },
  {
    rule: "ranges-recorded-once",
    omission: "a late fetcher records a range again",
    edits: [
      {
        file: `${SERVER}/objects/recording.ts`,
        text: "(await tree.extents.firstIn(range)) !== undefined",
        replacement: "false",
      },
    ],
  },
  {
    rule: "late-fetcher-returns-blocks",
    omission: "a fetcher whose work was done forgets its blocks",
    edits: [{ file: `${MEMBER}/objects/uploads.ts`, text: "taken[index] === false", replacement: "false" }],
  },
  {
    rule: "piece-matches-digest",
    omission: "a small object is recorded without a look at its digest",
    edits: [
      {
        file: "packages/caches/src/fetch-range.ts",
        text: "!equalBytes(hash.digest(), digest)",
        replacement: "false",
      },
    ],
  },
  {
    rule: "object-matches-digest",
    omission: "a whole object is read without a look at its digest",
    edits: [
      {
        file: "packages/caches/src/digest-checks.ts",
        text: "equalBytes(check.hash.digest(), check.digest)",
        replacement: "true",
      },
    ],
  },
  {
    rule: "eviction-frees",
    omission: "the blocks of an evicted extent are lost",
    edits: [{ file: `${SERVER}/objects/recording.ts`, text: "await change.free(extent);", replacement: "" }],
  },
  {
    rule: "caches-keep-limit",
    omission: "a cache grows beyond its limit",
    edits: [
      {
        file: `${SERVER}/caches/cache-evictor.ts`,
        text: "bytes > 0 || namesCount > 0",
        replacement: "false",
      },
    ],
  },
  {
    rule: "damage-is-fetched-again",
    omission: "a damaged extent stays in its cache",
    edits: [
      {
        file: `${SERVER}/caches/fetch-claim-service.ts`,
        text: "punch(change, notice)",
        replacement: "false",
      },
    ],
  },
];
