/* What the manual says about the stored state of a collection, and about each start of a release. */
import { changed, type Entry, type IndexName, type Release, type Thing } from "./releases.ts";

export type Pair = readonly [key: string, thing: Thing];

/** The error of a start. Only that of a rehearsal has problems, each as its key and its code. */
export interface Refusal {
  readonly code: string;
  readonly problems?: readonly string[];
}

export interface Circumstances {
  readonly dryRun?: boolean | undefined;
  /** True if the same release migrates the collection that the functions read. */
  readonly readsAreRefused?: boolean;
}

export const UNLISTED = "ERR_HOLDFAST_MIGRATION_LIST";
export const PENDING = "ERR_HOLDFAST_MIGRATION_PENDING";

/** A position after all keys. */
export const END = "~~";

export class Oracle {
  readonly records: Map<string, Thing> = new Map();
  /** The last key that each migration has passed, in the order in which they began. */
  readonly begun: Map<string, string> = new Map();
  readonly indexes: Set<IndexName> = new Set();
  /** The migrations of "things" that were next when a release began to migrate this collection too. */
  readonly beside: Set<string> = new Set();

  copy(): Oracle {
    return Object.assign(new Oracle(), structuredClone(this));
  }

  pairs(): Pair[] {
    return [...this.records].sort(([one], [other]) => (one < other ? -1 : 1));
  }

  pending({ list }: Release): Entry[] {
    return list.filter(({ name, state }) => state !== "upcoming" && this.begun.get(name) !== END);
  }

  added({ indexes = [] }: Release): IndexName[] {
    return indexes.filter((name) => !this.indexes.has(name));
  }

  /** The code with which each call of an open handle fails. */
  refusalOfCall(release: Release): string | undefined {
    if ([...this.begun.keys()].some((name, at) => release.list[at]?.name !== name)) return UNLISTED;
    return this.pending(release).length > 0 ? PENDING : undefined;
  }

  refusalOfStart(release: Release, circumstances: Circumstances = {}): Refusal | undefined {
    if (this.refusalOfCall(release) === UNLISTED) return { code: UNLISTED };
    const pairs = this.pairs();
    if (pairs.some(([key]) => this.#due(release, key).some(({ state }) => state === "retired")))
      return { code: PENDING };
    const problems = this.#problemsOf(release, circumstances);
    const code = problems[0]?.split(" ")[1];
    return code === undefined ? undefined : { code, problems };
  }

  /** The result of a dry run. */
  workOf(release: Release): object {
    const [migrations, indexes] = [this.pending(release).map(({ name }) => name), this.added(release)];
    const isIdle = migrations.length + indexes.length === 0 && release.validates !== true;
    const recordsCount = isIdle ? 0 : this.records.size;
    return { migrations, indexes, recordsCount, changedCount: this.copy().migrate(release, END).length };
  }

  /** For each record, the migrations whose functions a start calls. */
  callsOf(release: Release): Map<string, string[]> {
    return new Map(this.pairs().map(([key]) => [key, this.#due(release, key).map(({ name }) => name)]));
  }

  /** Passes all records and builds the indexes. Returns the keys of the records that change. */
  finish(release: Release): string[] {
    const written = this.migrate(release, END);
    for (const name of release.indexes ?? []) this.indexes.add(name);
    return written;
  }

  /** Passes the records up to a key, and returns the keys of those that change. */
  migrate(release: Release, reached: string): string[] {
    const written = this.pairs().flatMap(([key, thing]) => {
      const result = key > reached ? thing : this.#resultOf(release, [key, thing]);
      this.records.set(key, result);
      return result === thing ? [] : key;
    });
    for (const { name } of this.pending(release))
      if (reached > (this.begun.get(name) ?? "")) this.begun.set(name, reached);
    return written;
  }

  #due(release: Release, key: string): Entry[] {
    return this.pending(release).filter(({ name }) => key > (this.begun.get(name) ?? ""));
  }

  #resultOf(release: Release, [key, thing]: Pair): Thing {
    return this.#due(release, key).reduce((result, entry) => changed(entry, result, key), thing);
  }

  #problemsOf(release: Release, circumstances: Circumstances): string[] {
    const indexes = new Set([...this.indexes, ...this.added(release)]);
    const owners = new Map<unknown, string>();
    const problems: string[] = [];
    for (const [key, thing] of this.pairs()) {
      const flaw = this.#flawOf(release, [key, thing], { ...circumstances, indexes });
      if (flaw !== undefined) problems.push(`${key} ERR_HOLDFAST_${flaw}`);
      if (flaw !== undefined || !indexes.has("serial")) continue;
      const { serial } = this.#resultOf(release, [key, thing]);
      // An earlier record would take this one's old serial before the pass has freed it.
      if (this.indexes.has("serial") && serial !== thing.serial && owners.has(thing.serial))
        problems.push(`${owners.get(thing.serial)} ERR_HOLDFAST_NOT_UNIQUE`);
      if (owners.has(serial)) problems.push(`${key} ERR_HOLDFAST_NOT_UNIQUE`);
      else owners.set(serial, key);
    }
    return problems;
  }

  #flawOf(
    release: Release,
    pair: Pair,
    { dryRun, readsAreRefused, indexes }: Circumstances & { readonly indexes: ReadonlySet<IndexName> },
  ): string | undefined {
    const due = this.#due(release, pair[0]);
    if (due.some(({ also }) => also === "writes" || (also === "reads" && readsAreRefused === true)))
      return "MIGRATION_FAILED";
    let result: Thing;
    try {
      result = this.#resultOf(release, pair);
    } catch {
      return "MIGRATION_FAILED";
    }
    if (release.validates === true && result.isBad && (due.length > 0 || dryRun === true))
      return "RECORD_INVALID";
    const fits = typeof result.serial === "number" || !(indexes.has("serial") || indexes.has("both"));
    return fits ? undefined : "NOT_INDEXABLE";
  }
}
