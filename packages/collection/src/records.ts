/* The calls on a collection as a whole. */
import {
  checkFunction,
  checkText,
  SIGNAL_OPTIONS,
  type SignalOptions,
  strictOptionsOf,
} from "@holdfast/environment/internal";
import { dropIndexes, rebuildIndexes } from "./builds.ts";
import { checkIndexes } from "./check.ts";
import type { Declaration } from "./declaration.ts";
import { readIndexes } from "./definitions.ts";
import { MIGRATIONS } from "./layout.ts";
import { nameRecord } from "./migration-errors.ts";
import { checkName, WORK_OPTIONS } from "./options.ts";
import { type PassStep, runPass } from "./pass.ts";
import type { Store, WriteAccess, Writes } from "./ports.ts";
import { RecordWriter } from "./record-writer.ts";
import { rewrite } from "./schema/rewrite.ts";
import type { CollectionCheck, CollectionWorkOptions, IndexDeclarations, KnownIndexes } from "./types.ts";
import { applyChanges, type Change } from "./upkeep.ts";

/** What a migration assumes that a record adds to a commit for each index, and for its own key. */
const ENTRY_BYTES = 160;

/** The records of a collection, with the calls that pass them all. */
export class Records<
  T = unknown,
  Indexes extends KnownIndexes = IndexDeclarations<T>,
  Input = T,
> extends RecordWriter<T, Indexes, Input> {
  readonly #store: Store & WriteAccess;
  readonly #declaration: Declaration;

  /** @hidden Only other packages of Holdfast call it. */
  constructor(store: Store & WriteAccess, declaration: Declaration) {
    super(store, declaration);
    this.#store = store;
    this.#declaration = declaration;
  }

  /**
   * Replaces each record by the result of `change`, once, however many processes call this with the same name. Resolves with the number of
   * records when all are done. After a kill or an error, the next call resumes. `change` may be called again for a step that did not commit.
   */
  migrate<Old = T>(
    name: string,
    change: (record: Old, key: string) => Input | Promise<Input>,
    options?: CollectionWorkOptions,
  ): Promise<number> {
    const store = this.#store;
    const stepIn = async (items: Writes): Promise<PassStep> => {
      const changes: Change[] = [];
      const entriesBytes = ENTRY_BYTES * (await readIndexes(items)).length;
      return {
        visit: async ({ key, bytes, expiresAtMs }) => {
          const task = { key, bytes, change: (old: never): unknown => change(old, key), isMigration: true };
          const record = await rewrite(this.#declaration.packer, task).catch((error: unknown) => {
            nameRecord(store, error, { name, key });
            throw error;
          });
          changes.push({ key, record, expiresAtMs });
          return ENTRY_BYTES + bytes.length + record.bytes.length + entriesBytes;
        },
        write: async () => void (await applyChanges(store, items, changes, this.#declaration)),
      };
    };
    return store.call("migrate", undefined, () => {
      checkName("name", name);
      checkFunction("change", change);
      const { onProgress, signal } = strictOptionsOf(options, WORK_OPTIONS);
      return runPass(store, {
        positionKey: MIGRATIONS + name,
        stepIn,
        report: (doneCount) => onProgress?.({ task: "migration", names: [name], doneCount }),
        signal,
      });
    });
  }

  /** Removes an index for all processes; false if there is none. Another handle that has declared it builds it again at its next write. */
  dropIndex(name: string, options?: SignalOptions): Promise<boolean> {
    return this.#store.call("dropIndex", undefined, () => {
      checkText("name", name);
      const own = strictOptionsOf(options, SIGNAL_OPTIONS);
      this.#declaration.dropped.add(name);
      return dropIndexes(this.#store, (index) => index.name === name, own);
    });
  }

  /** Makes all indexes anew from the records. Writes and queries go on meanwhile. */
  rebuild(options?: CollectionWorkOptions): Promise<void> {
    return this.#store.call("rebuild", undefined, () =>
      rebuildIndexes(this.#store, strictOptionsOf(options, WORK_OPTIONS)),
    );
  }

  /** Compares the indexes with the records. */
  check(options?: SignalOptions): Promise<CollectionCheck> {
    return this.#store.call("check", undefined, () =>
      checkIndexes(this.#store, strictOptionsOf(options, SIGNAL_OPTIONS)),
    );
  }
}
