/* What the manual says about one call that declares one or several collections. It is made from the state before that call. */
import { type Oracle, type Refusal, UNLISTED } from "./oracle.ts";
import type { Release, Thing } from "./releases.ts";

/** One collection of the call. */
export interface Declared {
  readonly name: string;
  readonly release: Release;
  readonly oracle: Oracle;
}

/** A record as the rehearsal gets it. */
interface Rehearsed {
  readonly thing: Thing | undefined;
  readonly names: readonly string[];
}

export class Forecast {
  readonly #all: readonly Declared[];
  readonly #rehearsed: ReadonlyMap<string, Rehearsed>;
  /** The first pending migration of "things". */
  readonly #next: string | undefined;
  readonly #pendingOthers: readonly Declared[];
  readonly #readsAreRefused: boolean;

  constructor(others: readonly Declared[], things: Declared) {
    const pending = things.oracle.pending(things.release).map(({ name }) => name);
    this.#all = [...others, things];
    this.#rehearsed = this.#dueRecords();
    this.#next = pending[0];
    this.#pendingOthers = others.filter(({ oracle, release }) => oracle.pending(release).length > 0);
    this.#readsAreRefused = others.some(
      (other) =>
        other.name === "parts" &&
        (this.#pendingOthers.includes(other) || pending.some((name) => other.oracle.beside.has(name))),
    );
  }

  /** All lists are compared before the first rehearsal. */
  refusal(dryRun: boolean | undefined): Refusal | undefined {
    const circumstances = { dryRun, readsAreRefused: this.#readsAreRefused };
    const refusals = this.#all.flatMap(
      ({ oracle, release }) => oracle.refusalOfStart(release, circumstances) ?? [],
    );
    return refusals.find(({ code }) => code === UNLISTED) ?? refusals[0];
  }

  /** The result of a dry run. */
  work(): object {
    return Object.fromEntries(this.#all.map(({ name, oracle, release }) => [name, oracle.workOf(release)]));
  }

  /** Brings the oracle of another collection to the end of its release. */
  finish(other: Declared): void {
    if (this.#next !== undefined && this.#pendingOthers.includes(other)) other.oracle.beside.add(this.#next);
    other.oracle.finish(other.release);
  }

  /** The records that another writer has changed or migrated since the rehearsal, each as its collection and its key. */
  disturbed(): Set<string> {
    const changed = this.#dueRecords()
      .entries()
      .filter(([id, { thing, names }]) => {
        const before = this.#rehearsed.get(id);
        return before?.thing !== thing || before?.names.length !== names.length;
      });
    return new Set(changed.map(([id]) => id));
  }

  /** Each function is called once for each record. */
  calls(): string[] {
    return [...this.#rehearsed].flatMap(([id, { names }]) => names.map((name) => `${id} ${name}`));
  }

  #dueRecords(): Map<string, Rehearsed> {
    const records = new Map<string, Rehearsed>();
    for (const { name, oracle, release } of this.#all)
      for (const [key, names] of oracle.callsOf(release))
        if (names.length > 0) records.set(`${name} ${key}`, { thing: oracle.records.get(key), names });
    return records;
  }
}
