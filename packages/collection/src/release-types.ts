/* Judges the types of indexed fields by the results of a release, so that a migration may change the type of a field. */
import type { NotIndexableError } from "./errors.ts";
import { fieldOf, type FieldValue, typeRefusalOf, valuesIn } from "./field-types.ts";
import type { IndexEntry } from "./index-entries.ts";
import type { Subject } from "./ports.ts";

/** The results that have one type in one field. */
interface Share {
  readonly first: FieldValue;
  count: number;
}

/** The types that the entries have before and after a release. */
export class ReleaseTypes {
  readonly #before: Set<string> = new Set();
  readonly #after: Map<string, Map<string, Share>> = new Map();

  /** Counts the entries that a record has now, and those that it will have. */
  add(before: readonly IndexEntry[], after: readonly IndexEntry[]): void {
    for (const value of valuesIn(before)) this.#before.add(fieldOf(value) + value.type);
    for (const first of valuesIn(after)) {
      const shares = this.#after.getOrInsertComputed(fieldOf(first), () => new Map());
      shares.getOrInsertComputed(first.type, () => ({ first, count: 0 })).count += 1;
    }
  }

  /** One error for each field that would have several types, unless its index has them all already. It names a record of the rarest type. */
  problems(subject: Subject): NotIndexableError[] {
    return [...this.#after].flatMap(([field, byType]) => {
      const [most, ...others] = [...byType.values()].toSorted((one, other) => other.count - one.count);
      const rarest = others.at(-1);
      const isNew = [...byType.keys()].some((type) => !this.#before.has(field + type));
      return most && rarest && isNew ? [typeRefusalOf(subject, rarest.first, most.first.type)] : [];
    });
  }
}
