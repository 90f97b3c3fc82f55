import type { Mutation } from "./mutation.ts";

const READS = "packages/item-store/src/handles/dataset-port.ts";

/** The rules of destroyed datasets (docs/internals/protocols/datasets.md). */
export const DATASET_MUTATIONS: readonly Mutation[] = [
  {
    rule: "destroy-shuts-gate",
    omission: "a dataset is destroyed while members keep its gate",
    edits: [
      {
        file: "packages/server/src/datasets/catalog-service.ts",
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
        file: "packages/volume/src/datasets/dataset-tree.ts",
        text: "await this.#destroyed.put([record.id]);",
        replacement: "",
      },
    ],
  },
];
