/* The calls on a collection as a whole. */
import { checkText, optionsOf, SIGNAL_OPTIONS, type SignalOptions } from "@holdfast/environment/internal";
import { dropIndexes, rebuildIndexes } from "./builds.ts";
import { checkIndexes } from "./check.ts";
import type { Declaration } from "./declaration.ts";
import { WORK_OPTIONS } from "./options.ts";
import type { CollectionStore, WriteAccess } from "./ports.ts";
import { RecordWriter } from "./record-writer.ts";
import type { CollectionCheck, CollectionWorkOptions, IndexDeclarations, KnownIndexes } from "./types.ts";

/** The records of a collection, with the calls that process all of them: rebuilds and checks. */
export class Records<T = unknown, Indexes extends KnownIndexes = IndexDeclarations<T>> extends RecordWriter<
  T,
  Indexes
> {
  readonly #store: CollectionStore & WriteAccess;
  readonly #declaration: Declaration;

  /** @hidden Only other packages of Holdfast call it. The calls that process all records go through `upkeep`. */
  constructor(
    store: CollectionStore & WriteAccess,
    declaration: Declaration,
    upkeep: CollectionStore & WriteAccess = store,
  ) {
    super(store, declaration);
    this.#store = upkeep;
    this.#declaration = declaration;
  }

  /** Removes an index for all processes; false if there is none. Another handle that has declared it builds it again at its next write. */
  dropIndex(name: string, options?: SignalOptions): Promise<boolean> {
    return this.#store.call("dropIndex", undefined, () => {
      checkText("name", name);
      const own = optionsOf(options, SIGNAL_OPTIONS);
      this.#declaration.dropped.add(name);
      return dropIndexes(this.#store, (index) => index.name === name, own);
    });
  }

  /** Makes all indexes anew from the records. Writes and queries go on meanwhile. */
  rebuild(options?: CollectionWorkOptions): Promise<void> {
    return this.#store.call("rebuild", undefined, () =>
      rebuildIndexes(this.#store, optionsOf(options, WORK_OPTIONS)),
    );
  }

  /** Compares the indexes with the records. */
  check(options?: SignalOptions): Promise<CollectionCheck> {
    return this.#store.call("check", undefined, () =>
      checkIndexes(this.#store, optionsOf(options, SIGNAL_OPTIONS)),
    );
  }
}
