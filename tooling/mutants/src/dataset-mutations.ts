import type { Mutation } from "./mutation.ts";

const READS = "packages/item-store/src/handles/dataset-port.ts";
const TREE = "packages/volume/src/datasets/dataset-tree.ts";
const RESERVES = "packages/volume/src/datasets/reserved-ids.ts";
const CATALOG = "packages/server/src/datasets/catalog-service.ts";
const COMMITTER = "packages/server/src/commits/committer.ts";

/** Lets an allocation of ids wait for the commit, or for its check, only if the trees are as dirty as given. */
function committedIfDirty(isDirty: boolean): Mutation["edits"] {
  const commit = `this.#options.trees.isDirty === ${isDirty} && this.#nextCommit()`;
  return [
    {
      file: CATALOG,
      text: "allocateIds(datasets, request))",
      replacement: "allocateIds(datasets, request), true)",
    },
    {
      file: COMMITTER,
      text: "mutate<T>(change: (trees: VolumeTrees) => Promise<T>): Promise<T> {",
      replacement: `mutate(change, end) { if (end) return this.stage(change).then(async (value) => (await (${commit}), value));`,
    },
  ];
}

/** The rules of ids and of destroyed datasets (docs/internals/protocols/datasets.md). */
export const DATASET_MUTATIONS: readonly Mutation[] = [
  {
    rule: "destroy-shuts-gate",
    omission: "a dataset is destroyed while members keep its gate",
    edits: [
      {
        file: CATALOG,
        text: "locks.seize(ids.map(gateLockOf), commit)",
        replacement: "commit()",
      },
    ],
  },
  {
    rule: "read-confirms-dataset",
    omission: "a read does not check that its dataset still exists",
    edits: [{ file: READS, text: "life?.isCertain !== false &&", replacement: "" }],
  },
  {
    rule: "destroy-leaves-mark",
    omission: "nothing records that a destroyed dataset still has items",
    edits: [
      {
        file: TREE,
        text: "await this.#destroyed.put([record.id]);",
        replacement: "",
      },
    ],
  },
  {
    rule: "ids-are-reserved",
    omission: "the record does not cover the ids that the server hands out later",
    edits: [
      { file: RESERVES, text: "reserve?.end === nextId ? reserve : undefined", replacement: "reserve" },
      {
        file: RESERVES,
        text: "return reserve.end;",
        replacement: "return reserve.end === end ? nextId : reserve.next;",
      },
    ],
  },
  {
    rule: "reserve-is-committed",
    omission: "ids are handed out before their reserve is committed",
    edits: committedIfDirty(false),
  },
  {
    rule: "ids-need-check",
    omission: "a server hands out reserved ids without looking for a successor",
    edits: committedIfDirty(true),
  },
  {
    rule: "record-ends-reserve",
    omission: "a reserve outlasts a change of its record, such as a receive",
    edits: [{ file: TREE, text: "this.#reserved.forget(record.id);", replacement: "" }],
  },
  {
    rule: "used-ids-stay-used",
    omission: "a server that resigns also gives back the last id that it has handed out",
    edits: [
      {
        file: TREE,
        text: "this.#putExact(exact)",
        replacement: "this.#putExact({ ...exact, nextId: exact.nextId - 1n })",
      },
    ],
  },
];
