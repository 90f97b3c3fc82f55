/* The calls on a collection as a whole. */
import {
  checkFunction,
  checkText,
  optionsOf,
  SIGNAL_OPTIONS,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { dropIndexes, rebuildIndexes } from "./builds.ts";
import { checkIndexes } from "./check.ts";
import type { Declaration } from "./declaration.ts";
import { runMigration } from "./migrations.ts";
import { checkName, WORK_OPTIONS } from "./options.ts";
import type { Store, WriteAccess } from "./ports.ts";
import { RecordWriter } from "./record-writer.ts";
import type { CollectionCheck, CollectionWorkOptions, IndexDeclarations, KnownIndexes } from "./types.ts";

/** The records of a collection, with the calls that process all of them: migrations, rebuilds and checks. */
export class Records<T = unknown, Indexes extends KnownIndexes = IndexDeclarations<T>> extends RecordWriter<
  T,
  Indexes
> {
  readonly #store: Store & WriteAccess;
  readonly #declaration: Declaration;

  /** @hidden Only other packages of Holdfast call it. The calls that process all records go through `upkeep`. */
  constructor(store: Store & WriteAccess, declaration: Declaration, upkeep: Store & WriteAccess = store) {
    super(store, declaration);
    this.#store = upkeep;
    this.#declaration = declaration;
  }

  /**
   * Replaces each record by the result of `change`, once, however many processes call this with the same name. Resolves with the number of
   * records when all are done. After a kill or an error, the next call resumes. `change` may be called again for a step that did not commit.
   */
  migrate<Old = T>(
    name: string,
    change: (record: Old, key: string) => T | Promise<T>,
    options?: CollectionWorkOptions,
  ): Promise<number> {
    return this.#store.call("migrate", undefined, () => {
      checkName("name", name);
      checkFunction("change", change);
      const task = { migration: { name, change }, declaration: this.#declaration };
      return runMigration(this.#store, task, optionsOf(options, WORK_OPTIONS));
    });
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
