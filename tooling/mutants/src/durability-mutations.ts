/*
 * The rules of the page cache and of relaxed writes (docs/internals/protocols/durability.md).
 */
import type { Mutation } from "./mutation.ts";

const JOURNAL = "packages/item-store/src/journal/journal.ts";
const FORMAT = "packages/item-store/src/journal/journal-format.ts";
const WRITE_BACK = "packages/item-store/src/writing/write-back.ts";

/** Mutations of E11 and of W22 to W26. */
export const DURABILITY_MUTATIONS: readonly Mutation[] = [
  {
    rule: "claim-is-rewritten",
    omission: "a candidate builds on a claim that is only in the cache (E11)",
    edits: [
      {
        file: "packages/quorum/src/election.ts",
        text: "this.#config.isCached === true",
        replacement: "false",
      },
    ],
  },
  {
    rule: "strict-write-binds-group",
    omission: "a strict write is relaxed if it shares its group (W22)",
    edits: [
      {
        file: WRITE_BACK,
        text: "if (isRelaxed !== true)",
        replacement: "if (isRelaxed !== true && group.length === 1)",
        namesFrom: JOURNAL,
      },
    ],
  },
  {
    rule: "strict-entry-flushes",
    omission: "a strict entry behind unflushed ones answers only for its own bytes (W22)",
    edits: [
      {
        file: JOURNAL,
        text: 'durability === "strict" && unflushedCount === 0',
        replacement: 'durability === "strict"',
      },
    ],
  },
  {
    rule: "gap-is-no-damage",
    omission: "an entry calls all its predecessors flushed (W23)",
    edits: [{ file: FORMAT, text: "place.unflushedCount ?? 0", replacement: "0" }],
  },
  {
    rule: "replay-ends-at-gap",
    omission: "a replay takes the entries behind a gap (W23)",
    edits: [
      {
        file: FORMAT,
        text: "entries,\n    usedBlocks:",
        replacement: "entries: [...entries, ...behind],\n    usedBlocks:",
      },
    ],
  },
  {
    rule: "flushed-gap-is-damage",
    omission: "a replay takes the loss of a flushed entry for a loss of power (W23)",
    edits: [{ file: FORMAT, text: "flushedCountAt(header) > entries.length", replacement: "false" }],
  },
  {
    rule: "flush-is-proven",
    omission: "no entry says that the last ones were flushed (W23)",
    edits: [{ file: WRITE_BACK, text: "await prove();", replacement: "" }],
  },
  {
    rule: "epoch-awaits-flush",
    omission: "an epoch begins while the one before is unflushed (W24)",
    edits: [{ file: JOURNAL, text: "unflushedCount > this.#index", replacement: "false" }],
  },
  {
    rule: "journal-flushes-soon",
    omission: "relaxed entries wait for the kernel's own write-back (W25)",
    edits: [{ file: WRITE_BACK, text: "if (journal.hasUnflushed) await journal.flush();", replacement: "" }],
  },
  {
    rule: "late-flush-ends-relaxing",
    omission: "groups stay relaxed however long a flush takes (W25)",
    edits: [{ file: WRITE_BACK, text: "!isLate && mayRelax()", replacement: "mayRelax()" }],
  },
  {
    rule: "failed-flush-ends-member",
    omission: "a journal goes on after a failed flush (W25)",
    edits: [
      {
        file: JOURNAL,
        text: "await this.#device.flush();",
        replacement: "await this.#device.flush().catch(() => {});",
      },
    ],
  },
  {
    rule: "evicted-entry-is-no-damage",
    omission: "an entry that is gone after a failed write-back is reported as an overwritten volume (W25)",
    edits: [{ file: JOURNAL, text: "this.hasUnflushed ? this.flush() : DONE", replacement: "DONE" }],
  },
  {
    rule: "cut-awaits-flush",
    omission: "a member confirms a cut with unflushed entries (W26)",
    edits: [
      {
        file: "packages/item-store/src/writing/group-commit.ts",
        text: "if (journal.hasUnflushed) await this.flush();",
        replacement: "",
      },
    ],
  },
];
