import type { Mutation } from "./mutation.ts";

/** The rules of cuts, versions and receives (docs/internals/protocols/snapshots.md). */
export const SNAPSHOT_MUTATIONS: readonly Mutation[] = [
  {
    rule: "write-looks-for-cut",
    omission: "a write does not look for a new cut (U1)",
    edits: [
      {
        file: "packages/member/src/guards/commit-check.ts",
        text: "cutOfState(record.payload) > link.cut",
        replacement: "false",
      },
    ],
  },
  {
    rule: "replay-knows-cut",
    omission: "a replay ignores the cut that an entry took in its check (U2)",
    edits: [
      {
        file: "packages/item-store/src/journal/replay.ts",
        text: "entries[index + 1]?.previousCut ?? 0",
        replacement: "0",
      },
    ],
  },
  {
    rule: "eviction-voids-cut",
    omission: "a cut counts although a writer was evicted instead of answering (U3)",
    edits: [
      {
        file: "packages/server/src/snapshots/cutter.ts",
        text: "this.#writers.evictionCount === evictionCount",
        replacement: "true",
      },
    ],
  },
  {
    rule: "cut-awaits-writers",
    omission: "a snapshot is answered before the writers have entered its cut (U3, U4)",
    edits: [
      {
        file: "packages/server/src/snapshots/cutter.ts",
        text: "await this.#writers.ask(SnapshotCommand.enterCut, datasets, { cut });",
        replacement: "",
      },
    ],
  },
  {
    rule: "cut-awaits-reports",
    omission: "a new server asks the writers before it knows them all (U4)",
    edits: [
      {
        file: "packages/server/src/snapshots/writers.ts",
        text: "return this.#recovered.promise;",
        replacement: "return Promise.resolve();",
      },
    ],
  },
  {
    rule: "memtable-keeps-cuts",
    omission: "a write replaces the version of an earlier cut in memory (U6)",
    edits: [
      {
        file: "packages/item-store/src/memtable/table-layers.ts",
        text: "older < this.#firstRowOfCut",
        replacement: "false",
      },
    ],
  },
  {
    rule: "grant-brings-cut",
    omission: "a member uses a lock under a cut that is older than the grant (U8)",
    edits: [
      {
        file: "packages/member/src/manifest/manifest-follower.ts",
        text: "this.#link.learnCut(cut);",
        replacement: "",
      },
    ],
  },
  {
    rule: "read-awaits-flush",
    omission: "a snapshot is read while its items are in journals (U9)",
    edits: [
      {
        file: "packages/server/src/snapshots/snapshot-service.ts",
        text: 'state === "whole" || guid === flushed',
        replacement: "true",
      },
    ],
  },
  {
    rule: "undecided-cut-is-void",
    omission: "a new server keeps the snapshots that were still cutting (U10)",
    edits: [
      {
        file: "packages/server/src/snapshots/snapshot-records.ts",
        text: "(await decided.get([base.creation])) === undefined",
        replacement: "false",
      },
    ],
  },
  {
    rule: "merge-sets-aside",
    omission: "a merge drops a version that a snapshot needs (V2)",
    edits: [
      {
        file: "packages/compaction/src/versions/version-merge.ts",
        text: "this.#setAside(older, since);",
        replacement: "",
      },
    ],
  },
  {
    rule: "row-remembers-since",
    omission: "a row forgets the age of the versions that it replaced (V1)",
    edits: [
      {
        file: "packages/compaction/src/versions/version-merge.ts",
        text: "setCutsAt(newest, { cut: cutAt(newest), since });",
        replacement: "",
      },
    ],
  },
  {
    rule: "merge-knows-cutting",
    omission: "merges ignore snapshots that are still cutting (V5)",
    edits: [
      {
        file: "packages/volume/src/datasets/base-table.ts",
        text: "yield BaseRecord.decode(entry.value);",
        replacement:
          'if (BaseRecord.decode(entry.value).state !== "cutting") yield BaseRecord.decode(entry.value);',
      },
    ],
  },
  {
    rule: "group-is-handed-down",
    omission: "the versions of a destroyed snapshot go although an older one sees them (V6)",
    edits: [
      {
        file: "packages/compaction/src/versions/version-merge.ts",
        text: "this.#setAside(merged.position, cut);",
        replacement: "",
      },
    ],
  },
  {
    rule: "handed-down-is-kept",
    omission: "the space of a segment is freed although an older snapshot has inherited it (V6)",
    edits: [
      {
        file: "packages/server/src/manifest/hand-down.ts",
        text: "!added.some(({ id }) => id === ref.id)",
        replacement: "true",
      },
    ],
  },
  {
    rule: "bookmark-keeps-deletions",
    omission: "a merge drops a deletion that the changes since a bookmark need (V9)",
    edits: [
      {
        file: "packages/server/src/manifest/known-bases.ts",
        text: "all: cutsOf(records)",
        replacement: "all: snapshots",
      },
    ],
  },
  {
    rule: "holds-keep-snapshots",
    omission: "a held snapshot is destroyed (V13)",
    edits: [
      { file: "packages/server/src/snapshots/bases.ts", text: "holds.length > 0", replacement: "false" },
    ],
  },
  {
    rule: "staging-revokes-grant",
    omission: "the blocks of a clone or a replica are freed with the member that wrote them (I1)",
    edits: [
      {
        file: "packages/server/src/receives/staging.ts",
        text: "await trees.members.revoke(rid, extent);",
        replacement: "",
      },
    ],
  },
  {
    rule: "run-enters-whole",
    omission: "a receive is visible from its first staged segment on (I3)",
    edits: [
      {
        file: "packages/server/src/receives/staging.ts",
        text: "trees.amend({",
        replacement:
          "if (segments.length > 0) await trees.manifest.accept(record.run, trees.state.cut); trees.amend({",
      },
      {
        file: "packages/server/src/receives/ending.ts",
        text: "await manifest.accept(record.run, trees.state.cut);",
        replacement: "",
      },
    ],
  },
  {
    rule: "newest-session-wins",
    omission: "a receive that was superseded goes on (I2)",
    edits: [
      {
        file: "packages/server/src/receives/conditions.ts",
        text: "record.session !== session",
        replacement: "false",
      },
    ],
  },
  {
    rule: "run-takes-cut",
    omission: "the rows of a run count as older than all snapshots (I5)",
    edits: [
      {
        file: "packages/server/src/receives/ending.ts",
        text: "manifest.accept(record.run, trees.state.cut)",
        replacement: "manifest.accept(record.run, 0)",
      },
    ],
  },
  {
    rule: "acceptance-recalls-locks",
    omission: "members keep their locks and caches over an acceptance (I6)",
    edits: [
      {
        file: "packages/server/src/receives/receive-service.ts",
        text: "datasets.bar(request.dataset, accept)",
        replacement: "accept()",
      },
    ],
  },
  {
    rule: "rollback-bans-writes",
    omission: "writes go on while a rollback is computed",
    edits: [
      {
        file: "packages/server/src/receives/beginning.ts",
        text: "isRestoring: true",
        replacement: "isRestoring: false",
      },
    ],
  },
  {
    rule: "replica-bans-writes",
    omission: "a replica accepts writes (I7)",
    edits: [
      {
        file: "packages/item-store/src/errors/dataset-errors.ts",
        text: 'if (dataset.isReceiving) return "receiving";',
        replacement: "",
      },
    ],
  },
  {
    rule: "destroy-spares-others",
    omission: "destroying a dataset frees segments of younger ones, such as its clones",
    edits: [
      {
        file: "packages/server/src/datasets/dataset-service.ts",
        text: "const { start, end } = datasetRange(dataset);",
        replacement: "const { start } = datasetRange(dataset); const { end } = datasetRange(dataset + 8n);",
      },
    ],
  },
  {
    rule: "clone-keeps-space",
    omission: "space is freed that a clone reaches (X11)",
    edits: [
      {
        file: "packages/server/src/receives/ending.ts",
        text: "const { dataset: id, restore } = record;",
        replacement:
          "const { dataset: id, restore } = record; if (restore?.place !== undefined) for (const ref of (await manifest.view()).staged.get(record.run)?.slice(0, 1) ?? []) await trees.free.add(ref.extent);",
        namesFrom: "packages/server/src/receives/receive-sweeper.ts",
      },
    ],
  },
  {
    rule: "restore-ends-with-member",
    omission: "the rollback of a dead member keeps its dataset read-only (I8)",
    edits: [
      {
        file: "packages/server/src/receives/receive-sweeper.ts",
        text: "restore.owner === gone || (await members.living(restore.owner)) === undefined",
        replacement: "false",
      },
    ],
  },
];
