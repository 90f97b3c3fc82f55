/*
 * Fixed lives, each with the mutants that it catches. None depends on the length of a step: a pass that stops at 1 has
 * done 1 to 16 records, and one that stops at 17 has done 17 to 40.
 */
import { type Life, READS, WRITES } from "./life.ts";
import type { Entry, Release } from "./releases.ts";

interface Scene {
  readonly name: string;
  /** Each rule, and what differs from the model without it. */
  readonly catches: Readonly<Record<string, string>>;
  readonly play: (life: Life) => Promise<unknown>;
}

const [a, b] = [{ name: "a" }, { name: "b" }];
const of = (...list: Entry[]): Release => ({ list });

export const SCENES: readonly Scene[] = [
  {
    name: "lists that disagree with the data",
    catches: {
      "list-has-all-begun": "a start that writes nothing",
      "list-keeps-order": "a start that writes nothing",
      "list-retires-finished": "a start that writes nothing",
    },
    async play(life) {
      await life.start(of({ ...a, state: "retired" }));
      await life.start(of(a, b));
      for (const release of [of(a), of(b, a), of(a, { name: "late" }, b)]) await life.start(release);
    },
  },
  {
    name: "an old handle beside a migration that has begun",
    catches: {
      "list-guards-reads": "a read",
      "list-guards-queries": "a read",
      "list-guards-writes": "a write",
      "list-guards-watches": "the unknown shapes that a watcher delivers",
      "edition-marks-begin": "a read",
    },
    async play(life) {
      const old = await life.start({ list: [], indexes: ["group"] }, { peer: 1 });
      await life.start(of(a), { stopsAt: 1 });
      for (const way of READS) await life.read(old, way);
      for (const way of WRITES) await life.write(old, way);
      await life.watch(old);
    },
  },
  {
    name: "a rollback into the middle of a migration",
    catches: { "edition-marks-end": "a read" },
    async play(life) {
      await life.start(of(a), { stopsAt: 1 });
      const snapshot = await life.snapshot();
      const running = await life.start(of(a));
      await life.rollback(snapshot);
      await life.read(running, "get");
    },
  },
  {
    name: "a watcher that lags behind a migration and its rollback",
    catches: { "watch-heeds-rollback": "the unknown shapes that a watcher delivers" },
    async play(life) {
      const [old, snapshot] = [await life.start(of()), await life.snapshot()];
      // This watcher leaves the changes in the memory of the member.
      const prompt = await life.start(of({ ...a, state: "upcoming" }));
      await life.watch(old);
      await life.start(of(a));
      await life.watch(prompt);
      await life.rollback(snapshot);
      await life.watch(old);
    },
  },
  {
    name: "faulty functions",
    catches: {
      "rehearsal-validates": "a start that writes nothing",
      "rehearsal-finds-duplicates": "a start that writes nothing",
      "rehearsal-finds-passing-duplicates": "a start that writes nothing",
    },
    async play(life) {
      await life.start({ list: [], indexes: ["serial"] });
      for (const type of ["invalid", "twin", "throws", "unindexable"] as const)
        await life.start({ ...of({ ...a, fault: { type, keys: ["k50", "k55"] } }), validates: true });
      await life.start(of({ ...a, shift: 1 }));
      await life.start(of({ ...a, shift: -1 }));
    },
  },
  {
    name: "a write during a rehearsal that finds nothing to change",
    catches: { "results-fit-bytes": "the records", "pass-writes-changes-anew": "the written records" },
    async play(life) {
      const old = await life.start(of(), { peer: 1 });
      const meanwhile = async (): Promise<void> => {
        await life.write(old, "put", 50, 3);
        await life.write(old, "put", 51, 2);
      };
      await life.start(of({ ...a, group: 3 }), { meanwhile });
      await life.start(of(a, { ...b, group: 3 }));
    },
  },
  {
    name: "functions that remember the records",
    catches: { "pass-takes-results": "the records", "results-of-all": "the calls of the functions" },
    play: (life) => life.start(of({ ...a, group: 0 }, { ...b, group: 1 })),
  },
  {
    name: "a release whose first migration another process finishes during the rehearsal, without a change",
    catches: { "results-fit-due": "the records" },
    play: (life) =>
      life.start(of(a, b), { meanwhile: () => life.start(of({ ...a, group: 3 }), { peer: 1 }) }),
  },
  {
    name: "a migration of an indexed field",
    catches: { "pass-moves-entries": "the problems of the indexes" },
    async play(life) {
      await life.start({ list: [], indexes: ["serial"] });
      await life.start(of({ ...a, shift: 100 }));
    },
  },
  {
    name: "an index that is built during a rehearsal",
    catches: { "pass-heeds-new-indexes": "the problems of the indexes" },
    async play(life) {
      const meanwhile = () => life.start({ list: [], indexes: ["serial"] }, { peer: 1 });
      await life.start(of({ ...a, shift: 100 }), { meanwhile });
    },
  },
  {
    name: "a function that writes, and ignores the refusal",
    catches: {
      "function-only-reads": "a start that writes nothing",
      "function-keeps-refusal": "a start that writes nothing",
    },
    async play(life) {
      for (const dryRun of [true, false]) await life.start(of({ ...a, also: "writes" }), { dryRun });
    },
  },
  {
    name: "a function that reads another collection",
    catches: { "function-avoids-release": "a start that writes nothing" },
    async play(life) {
      const release = { ...of({ ...a, also: "reads" }), others: { parts: of(b) } };
      await life.start(release);
      await life.start({ ...of(), others: release.others });
      await life.start(release);
    },
  },
  {
    name: "a release that ends between two collections, and then reads the first",
    catches: { "function-avoids-finished": "a start that writes nothing" },
    async play(life) {
      const others = { parts: of(b) };
      await life.start({ ...of(a), validates: true, others }, { meanwhile: () => life.spoil("a") });
      await life.mend();
      await life.start({ ...of({ ...a, also: "reads" }), others });
      await life.start({ ...of(a), others });
      await life.start({ ...of(a, { ...b, also: "reads" }), others });
    },
  },
  {
    name: "several collections, of which the last fails its rehearsal",
    catches: { "release-rehearses-all": "the stored bytes", "release-creates-last": "the stored bytes" },
    async play(life) {
      const others = { parts: of(b), extras: { ...of(b), indexes: ["group"] } } as const;
      await life.start({ ...of({ ...a, fault: { type: "throws", keys: ["k59"] } }), others });
      await life.start({ ...of(a), others }, { dryRun: true });
      await life.start({ ...of(a), others }, { stopsAt: 1 });
      await life.start({ ...of(a), others });
    },
  },
  {
    name: "calls without options, in a process that knows the migrations and in one that does not",
    catches: { "bare-call-has-list": "a start that writes nothing", "bare-call-inherits": "a start" },
    async play(life) {
      const [old, snapshot] = [await life.startBare(1), await life.snapshot()];
      await life.start(of(a));
      await life.startBare(1);
      await life.read(old, "get");
      const bare = await life.startBare();
      await life.write(bare, "put");
      await life.rollback(snapshot, bare);
    },
  },
  {
    name: "calls without options after a dry run and after a failed call",
    catches: { "bare-call-ignores-dry-run": "the records", "bare-call-ignores-failure": "a start" },
    async play(life) {
      await life.start(of(a), { dryRun: true });
      await life.startBare();
      await life.start(of({ ...a, fault: { type: "throws", keys: ["k59"] } }));
      await life.startBare();
    },
  },
  {
    name: "a dry run without a migration, of a record that the validator refuses",
    catches: { "dry-run-validates": "a start that writes nothing" },
    async play(life) {
      await life.spoil();
      for (const dryRun of [true, false]) await life.start({ list: [], validates: true }, { dryRun });
    },
  },
  {
    name: "a longer list that resumes a migration",
    catches: {
      "pass-skips-passed": "the records that have passed a migration twice",
      "pass-keeps-positions": "the migrations",
      "pass-writes-changes": "the written records",
    },
    async play(life) {
      await life.start(of({ ...a, group: 0 }), { stopsAt: 17 });
      await life.start(of({ ...a, group: 0 }, { ...b, group: 1 }), { stopsAt: 1 });
      await life.start(of({ ...a, group: 0 }, { ...b, group: 1 }));
    },
  },
  {
    name: "a record that is spoiled after the rehearsal, and a release that overtakes another",
    catches: {},
    async play(life) {
      await life.start({ ...of(a), validates: true }, { meanwhile: () => life.spoil() });
      await life.mend();
      await life.start(of(a), { meanwhile: () => life.start(of(a, b), { peer: 1 }) });
    },
  },
];
