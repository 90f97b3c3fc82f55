import type { Mutation } from "./mutation.ts";

const PLANNER = "packages/collection/src/queries/planner.ts";

/** The rules for choosing the index of a query, broken: the rule, what then goes wrong, and the edit. */
const OF_PLANNER = [
  ["query-fixed-first", "fields under an equality do not count", "plan.fixedCount,", "0,"],
  ["query-range-second", "a range does not count", "query.keys : plan.narrowing", "query.keys : undefined"],
  ["query-order-third", "the order does not count", "query.order === undefined ? 0", "true ? 0"],
  ["query-covering-fourth", "having all fields does not count", "Number(plan.isCovering)", "0"],
  ["query-name-last", "the last name wins", "difference ?? compareTexts", "difference ?? -compareTexts"],
  ["query-heeds-where", "an index with where serves any query", "Object.entries(where)", "[]"],
  [
    "query-heeds-each",
    "an index with each serves without an element",
    "each === true && at >= fixedCount",
    "false",
  ],
  [
    "query-heeds-case",
    "a folded text counts as the field",
    "fieldOptions?.[at]?.ignoreCase !== true",
    "true",
  ],
  ["query-needs-notes", "the records that an index leaves out are lost", "mayLack(index, at) &&", "false &&"],
  ["query-ties-ascend", "ties go as the index is read", "unique || direction === order.keySign", "true"],
] as const;

/** The rules of queries, broken. */
export const QUERY_MUTATIONS: readonly Mutation[] = [
  ...OF_PLANNER.map(([rule, omission, text, replacement]) => ({
    rule,
    omission,
    edits: [{ file: PLANNER, text, replacement }],
  })),
  {
    rule: "included-follows-record",
    omission: "an entry keeps the included values of an earlier version of its record",
    edits: [
      {
        file: "packages/collection/src/upkeep.ts",
        text: "included === indexEntry.included",
        replacement: "true",
      },
    ],
  },
];
