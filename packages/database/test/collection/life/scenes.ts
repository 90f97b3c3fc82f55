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
    catches: { "digest-sees-writes": "the records", "digest-sees-changes": "the records" },
    async play(life) {
      const old = await life.start(of(), { peer: 1 });
      await life.start(of({ ...a, group: 3 }), { meanwhile: () => life.write(old, "put", 50, 3) });
      await life.start(of(a, { ...b, group: 3 }));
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
