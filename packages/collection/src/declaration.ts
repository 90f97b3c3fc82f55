/*
 * The indexes and checks that a program has declared for a collection. A handle never writes while one of its declared
 * indexes is missing.
 */
import type { Declared } from "./declared.ts";
import { checkDeclared, type Index, named } from "./definitions.ts";
import { IndexError } from "./errors.ts";
import type { Subject } from "./ports.ts";
import type { Packer } from "./packer.ts";

/** The indexes and the checks of one handle, which its transactions share. */
export interface Declaration extends WriteRules {
  readonly packer: Packer;
}

/** What a write is judged by, beside the stored indexes. */
export interface WriteRules {
  readonly indexes: readonly Declared[];
  /** True if an indexed field may get a second type: records of two shapes are expected, as before and during a migration. */
  readonly mayMix: boolean;
  /** The names of the indexes that this handle has dropped itself. */
  readonly dropped: Set<string>;
  /**
   * Called when a write finds a declared index missing. The database may then build the index and repeat the write,
   * instead of failing it.
   */
  readonly onMissing?: ((refusal: IndexError, needed: readonly Declared[]) => void) | undefined;
}

/** For a migration, whose rehearsal has judged the types, and for a restore, which stores what a collection has held. */
export const MIXING: WriteRules = { indexes: [], mayMix: true, dropped: new Set() };

/**
 * Checks that all declared indexes are ready. An index that is still being built counts as missing, because it cannot
 * detect duplicates among the records that the build has not reached.
 *
 * @throws {@link IndexError} if a rollback or another handle has removed or replaced a declared index.
 */
export function checkKept(subject: Subject, indexes: readonly Index[], declaration: WriteRules): void {
  const needed = declaration.indexes.filter(({ name }) => !declaration.dropped.has(name));
  for (const { name } of needed) {
    const index = named(indexes, name);
    if (index !== undefined) checkDeclared(subject, index, needed);
    if (index !== undefined && index.build === undefined) continue;
    const refusal = new IndexError(
      "ERR_HOLDFAST_INDEX_UNKNOWN",
      { collection: subject.name, index: name },
      "was removed by a rollback or by dropIndex(), and this handle has declared it: open the collection again, which builds the index",
    );
    declaration.onMissing?.(refusal, needed);
    throw refusal;
  }
}
