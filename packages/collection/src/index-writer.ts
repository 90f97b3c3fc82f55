/* An index of a handle that can write. */
import type { Declaration } from "./declaration.ts";
import { deleteInSteps } from "./deletion.ts";
import { CollectionIndex } from "./index-reader.ts";
import { RECORDS } from "./layout.ts";
import { checkDeletionBound, deletionOptionsOf, INDEX_RANGE } from "./options.ts";
import type { WriteAccess } from "./ports.ts";
import { BOUNDS } from "./ranges.ts";
import type { DeletionOptions, IndexRange, IndexValue } from "./types.ts";

/** The queries of an index, and the deletion of what they find. */
export class WritableIndex<
  T = unknown,
  Values extends readonly unknown[] = readonly (IndexValue | null)[],
> extends CollectionIndex<T, Values> {
  readonly #access: WriteAccess;
  readonly #declaration: Declaration;

  /** @internal */
  constructor(access: WriteAccess, name: string, declaration: Declaration) {
    super(access, name, declaration.indexes);
    this.#access = access;
    this.#declaration = declaration;
  }

  /** Deletes the records of a range, and resolves with their number. Outside a transaction it works in steps, and is not atomic. */
  deleteRange(options: IndexRange<Values> & DeletionOptions): Promise<number>;
  deleteRange(options: IndexRange<readonly unknown[]> & DeletionOptions): Promise<number> {
    return this.#access.call("deleteRange", undefined, () => {
      // The arrays in the range options are copied. The deletion runs later in several transactions, and the program
      // may change the arrays meanwhile.
      const { signal, ...given } = deletionOptionsOf(options, INDEX_RANGE);
      const range = Object.fromEntries(
        Object.entries(given).map(([name, value]) => [name, Array.isArray(value) ? [...value] : value]),
      );
      for (const name of BOUNDS) {
        const bound: unknown = given[name];
        for (const value of Array.isArray(bound) ? bound.slice(given.prefix?.length) : [bound])
          checkDeletionBound(name, value);
      }
      const all = { prefix: RECORDS, limit: given.limit, signal };
      return deleteInSteps(this.#access, this.#declaration, all, (items, page) =>
        this.pageIn(items, { ...range, ...page }),
      );
    });
  }
}
