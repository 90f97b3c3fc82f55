import type { Mutation } from "./mutation.ts";

const READS = "packages/item-store/src/damage/damaged-segments.ts";
const SERVICE = "packages/server/src/damage/damage-service.ts";

/** The rules that keep damage from becoming data, broken. */
export const DAMAGE_MUTATIONS: readonly Mutation[] = [
  {
    rule: "damage-needs-newer-rows",
    omission: "a scan passes a damaged block whose keys are known, replaced or not",
    edits: [{ file: READS, text: "!unreplaced.some((key) => isIn(range, key))", replacement: "true" }],
  },
  {
    rule: "damage-needs-all-keys",
    omission: "a scan passes a damaged block if the keys that it knows are replaced",
    edits: [{ file: READS, text: "lost.unknownCount === 0", replacement: "true" }],
  },
  {
    rule: "damage-needs-digest",
    omission: "enough keys that pass the filter count as the lost ones",
    edits: [
      { file: "packages/segment/src/key-digest.ts", text: "sum === 0 ? [] : undefined", replacement: "[]" },
    ],
  },
  {
    rule: "damage-in-snapshots",
    omission: "a row that was written after a snapshot replaces a lost one in it",
    edits: [
      {
        file: "packages/item-store/src/past/past-items.ts",
        text: "cutAt(other, position) < to",
        replacement: "true",
      },
    ],
  },
  {
    rule: "rebuilt-index-verified",
    omission: "an index is rebuilt from whatever the data blocks hold",
    edits: [
      { file: "packages/segment/src/rebuild.ts", text: "return isVerified", replacement: "return true" },
    ],
  },
  {
    rule: "skipped-damage-hides",
    omission: "a list that skips a damaged block shows the older rows of its keys",
    edits: [
      {
        file: "packages/item-store/src/past/past-pages.ts",
        text: "skips?.hides(position) === true",
        replacement: "false",
      },
    ],
  },
  {
    rule: "repair-deletes",
    omission: "a repair only drops the lost rows",
    edits: [
      {
        file: "packages/compaction/src/damage/repair.ts",
        text: "keys.map(deletionOf).reverse()",
        replacement: "[]",
      },
    ],
  },
  {
    rule: "repair-needs-operator",
    omission: "the server repairs each damaged segment by itself",
    edits: [{ file: SERVICE, text: "found?.loss.losses.length === 0", replacement: "found !== undefined" }],
  },
  {
    rule: "repair-ends-log",
    omission: "watchers go on after a repair as if nothing had changed",
    edits: [{ file: SERVICE, text: "await endLogging(trees, dataset)", replacement: "void dataset" }],
  },
  {
    rule: "journal-repair-deletes",
    omission: "the repair of a journal only drops the lost entries",
    edits: [
      {
        file: "packages/item-store/src/damage/salvage-journal.ts",
        text: "table.put(key, row < 0 ? 0n : table.seqAt(row), undefined)",
        replacement: "table.find(key)",
      },
    ],
  },
  {
    rule: "journal-repair-as-listed",
    omission: "a server gives up whatever a journal has lost, once any loss is accepted",
    edits: [
      {
        file: "packages/server/src/membership/evictions.ts",
        text: "salvaged.mark === this.#accepted.get(rid)",
        replacement: "true",
      },
    ],
  },
];
