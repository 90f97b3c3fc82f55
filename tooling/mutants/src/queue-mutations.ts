/* The safety rules of procedures and queues (docs/protocols/queues.md), and the change that breaks each. */
import type { Mutation } from "./mutation.ts";

const STORE = "packages/item-store/src";
const EXECUTOR = `${STORE}/procedures/procedure-executor.ts`;

/** The mutations of queues. */
export const QUEUE_MUTATIONS: readonly Mutation[] = [
  {
    rule: "procedure-has-slot",
    omission: "a request that must take effect once leaves no trace of its execution",
    edits: [
      { file: EXECUTOR, text: "slot !== undefined && result.isRepeatable !== true", replacement: "false" },
    ],
  },
  {
    rule: "procedure-validated",
    omission: "a round commits the writes of a procedure whatever has become of its reads",
    edits: [
      {
        file: EXECUTOR,
        text: "admit({ caller, reads, writes,",
        replacement: "admit({ caller, reads: [], writes,",
      },
    ],
  },
  {
    rule: "writes-wake",
    omission: "the server wakes no member, whatever is written",
    edits: [
      {
        file: `${STORE}/procedures/sleepers.ts`,
        text: "sleeper.woken.add(datasetOf(key));",
        replacement: "",
      },
    ],
  },
];
