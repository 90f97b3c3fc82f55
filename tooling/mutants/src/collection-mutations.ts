import type { Mutation } from "./mutation.ts";

const SOURCES = "packages/collection/src";

/** The rules of the indexes and migrations of collections, broken. */
export const COLLECTION_MUTATIONS: readonly Mutation[] = [
  {
    rule: "collection-reads-definitions",
    omission: "a writer caches the definitions of the indexes",
    edits: [
      {
        file: `${SOURCES}/upkeep.ts`,
        text: "await readDefinitions(items)",
        replacement: "(subject.definitions ??= await readDefinitions(items))",
      },
    ],
  },
  {
    rule: "collection-keeps-unbuilt",
    omission: "a writer leaves out the indexes that are being built",
    edits: [
      {
        file: `${SOURCES}/upkeep.ts`,
        text: "const index of indexes",
        replacement: "const index of indexes.filter(({ build }) => build === undefined)",
        namesFrom: `${SOURCES}/definitions.ts`,
      },
    ],
  },
  {
    rule: "collection-removes-entry",
    omission: "the old entry of a changed record stays",
    edits: [{ file: `${SOURCES}/index-entries.ts`, text: "items.delete(entry);", replacement: ";" }],
  },
  {
    rule: "collection-entry-expires",
    omission: "an entry outlives its record",
    edits: [
      { file: `${SOURCES}/index-entries.ts`, text: "expiresAtMs === undefined ?", replacement: "true ?" },
    ],
  },
  {
    rule: "collection-pass-resumes",
    omission: "a migration begins anew after a kill",
    edits: [
      {
        file: `${SOURCES}/migrations.ts`,
        text: "const pending = pendingOf(store, migrations, begun);",
        replacement:
          "const pending = pendingOf(store, migrations, begun).map((migration) => run.isDone ? migration : { ...migration, position: { ...migration.position, after: undefined, doneCount: 0 } });",
      },
      {
        file: `${SOURCES}/migrations.ts`,
        text: "onProgress?.(",
        replacement: "(run.isDone = true) && onProgress?.(",
      },
    ],
  },
  {
    rule: "list-has-all-begun",
    omission: "a list may end before the migrations that have begun",
    edits: [
      {
        file: `${SOURCES}/migration-list.ts`,
        text: "list[order]?.name !== name",
        replacement: "order < list.length && list[order]?.name !== name",
      },
    ],
  },
  {
    rule: "list-keeps-order",
    omission: "a list may have its migrations in another order",
    edits: [
      {
        file: `${SOURCES}/migration-list.ts`,
        text: "list[order]?.name !== name",
        replacement: "!names.has(name)",
      },
    ],
  },
  {
    rule: "list-retires-finished",
    omission: "a retired migration that has not run counts as finished",
    edits: [
      {
        file: `${SOURCES}/migrations.ts`,
        text: "if (change === undefined)",
        replacement: "if (change === undefined) continue; else if (false)",
      },
    ],
  },
  {
    rule: "list-guards-reads",
    omission: "an open handle reads records of an unknown shape",
    edits: [
      { file: `${SOURCES}/list-guard.ts`, text: "this.#checkedReads(access, items)", replacement: "items" },
    ],
  },
  {
    rule: "list-guards-queries",
    omission: "an open handle finds records of an unknown shape by an index",
    edits: [
      {
        file: `${SOURCES}/list-guard.ts`,
        text: "query(this.#before(body), options)",
        replacement: "query(body, options)",
      },
    ],
  },
  {
    rule: "list-guards-writes",
    omission: "an open handle writes after an unknown migration has begun",
    edits: [
      {
        file: `${SOURCES}/list-guard.ts`,
        text: "this.#before(body)(items)), plan",
        replacement: "body(items)), plan",
      },
    ],
  },
  {
    rule: "list-guards-watches",
    omission: "a watcher delivers records of an unknown shape",
    edits: [
      {
        file: "packages/database/src/collection/handle.ts",
        text: "guard === undefined",
        replacement: "true",
      },
    ],
  },
  {
    rule: "watch-heeds-rollback",
    omission: "a watcher delivers the changes of a migration that was rolled back",
    edits: [
      {
        file: "packages/database/src/collection/admission.ts",
        text: "logOf(now) !== logOf(last.position)",
        replacement: "false",
      },
    ],
  },
  {
    rule: "edition-marks-begin",
    omission: "open handles notice a migration only when it ends",
    edits: [
      {
        file: `${SOURCES}/migrations.ts`,
        text: "pending.some(({ name }) => !begun.has(name))",
        replacement: "false",
      },
    ],
  },
  {
    rule: "edition-marks-end",
    omission: "open handles do not notice a rollback into a migration",
    edits: [
      {
        file: `${SOURCES}/migrations.ts`,
        text: "items.delete(MIGRATING);",
        replacement: "return items.delete(MIGRATING);",
      },
    ],
  },
  {
    rule: "pass-skips-passed",
    omission: "a longer list repeats the unfinished migration on the records that have passed it",
    edits: [
      {
        file: `${SOURCES}/migrations.ts`,
        text: "isLevel ? pending : dueFor(pending, key)",
        replacement: "pending",
      },
    ],
  },
  {
    rule: "pass-keeps-positions",
    omission: "a longer list moves the unfinished migration back",
    edits: [
      { file: `${SOURCES}/migrations.ts`, text: "encodeJson(isBehind ?", replacement: "encodeJson(true ?" },
    ],
  },
  {
    rule: "pass-writes-changes",
    omission: "the pass writes the records that do not change",
    edits: [
      {
        file: `${SOURCES}/migrations.ts`,
        text: "if (bytes.length === 0) return 0;",
        replacement: "if (bytes.length === 0) bytes = stored.bytes;",
      },
    ],
  },
  {
    rule: "validator-only-judges",
    omission: "the validator's result is stored",
    edits: [
      {
        file: `${SOURCES}/validator.ts`,
        text: "return { ...packed, unknown: found };",
        replacement: "return packedOf(subject, result.value);",
      },
    ],
  },
  {
    rule: "validator-refuses-changes",
    omission: "a record is stored although the validator would change it",
    edits: [
      {
        file: `${SOURCES}/validator.ts`,
        text: "const found = differenceOf(packed.value, result.value);",
        replacement: "const found = differenceOf(result.value, result.value);",
      },
    ],
  },
  {
    rule: "validator-knows-fields",
    omission: "a field that the validator does not know is stored",
    edits: [{ file: `${SOURCES}/upkeep.ts`, text: "record?.unknown !== undefined", replacement: "false" }],
  },
  {
    rule: "validator-keeps-stored-fields",
    omission: "an older release cannot write a record that has the fields of a newer one",
    edits: [{ file: `${SOURCES}/upkeep.ts`, text: "before?.value", replacement: "undefined" }],
  },
  {
    rule: "validator-excuses-once",
    omission: "one stored element excuses the unknown fields of several",
    edits: [{ file: `${SOURCES}/unknown-fields.ts`, text: "?.pop()", replacement: "?.[0]" }],
  },
  {
    rule: "validator-gets-copy",
    omission: "the validator can change the value that the indexes see",
    edits: [
      {
        file: `${SOURCES}/validator.ts`,
        text: "recordCopyOf(packed.value)",
        replacement: "packed.value",
      },
    ],
  },
  {
    rule: "build-counts",
    omission: "a blind pass is trusted without a count",
    edits: [{ file: `${SOURCES}/fill.ts`, text: "!== recordsCount", replacement: "< 0" }],
  },
  {
    rule: "build-counts-no-elements",
    omission: "the entries of an array's elements are counted as if they were records",
    edits: [{ file: `${SOURCES}/fill.ts`, text: "({ each }) => each", replacement: "() => false" }],
  },
  {
    rule: "build-counts-these-items",
    omission: "a count holds after a rollback",
    edits: [{ file: `${SOURCES}/fill.ts`, text: "?.mark !== mark", replacement: " === mark.length" }],
  },
  {
    rule: "build-yields-to-checked",
    omission: "a blind pass goes on beside a checked one",
    edits: [
      {
        file: `${SOURCES}/fill.ts`,
        text: "(await items.get(checkedKey)) !== undefined",
        replacement: "false",
      },
    ],
  },
  {
    rule: "index-ignores-case",
    omission: "a letter whose upper case is two letters is not folded",
    edits: [{ file: `${SOURCES}/folding.ts`, text: ".toUpperCase().toLowerCase()", replacement: "" }],
  },
  {
    rule: "index-each-element",
    omission: "only the first element of an array has an entry",
    edits: [
      {
        file: `${SOURCES}/entries.ts`,
        text: "return [...texts];",
        replacement: "return texts.size > 1 ? [[...texts][0]] : [...texts];",
      },
    ],
  },
  {
    rule: "index-nulls-first",
    omission: "null sorts above the other values",
    edits: [
      { file: `${SOURCES}/sortable.ts`, text: "=== true ? NULL :", replacement: '=== true ? "~" :' },
      { file: `${SOURCES}/field-types.ts`, text: "type !== NULL &&", replacement: 'type !== "~" &&' },
      { file: `${SOURCES}/field-types.ts`, text: "held.delete(NULL)", replacement: 'held.delete("~")' },
      { file: `${SOURCES}/release-types.ts`, text: "type !== NULL", replacement: 'type !== "~"' },
    ],
  },
  {
    rule: "index-low-bound",
    omission: "from is the high bound of a descending field",
    edits: [
      {
        file: `${SOURCES}/ranges.ts`,
        text: "!== (index.fieldOptions?.[at]?.descending === true)",
        replacement: "",
      },
    ],
  },
  {
    rule: "index-where-missing",
    omission: "null in a condition does not match a missing field",
    edits: [
      {
        file: `${SOURCES}/entries.ts`,
        text: "valueAt(record, path) ?? null",
        replacement: "valueAt(record, path)",
      },
    ],
  },
  {
    rule: "index-claim-waits",
    omission: "an index entry that still waits does not fail its transaction",
    edits: [{ file: `${SOURCES}/index-entries.ts`, text: "hasRefused = true;", replacement: ";" }],
  },
  {
    rule: "query-one-pass",
    omission: "a query goes on with the items that it has read before a wait",
    edits: [
      {
        file: "packages/datasets/src/calls/present-items.ts",
        text: "return this.#giveUp(result);",
        replacement: "return result;",
      },
    ],
  },
  {
    rule: "query-one-look",
    omission: "each read of a query looks at the feed",
    edits: [
      {
        file: "packages/sharing/src/store/item-store.ts",
        text: "following.withOneLook(reads)",
        replacement: "reads()",
      },
    ],
  },
];
