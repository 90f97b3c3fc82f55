/* Judges the types of indexed fields by the results of a release, so that a migration may change the type of a field. */
import { NULL } from "./cell.ts";
import type { Index } from "./definitions.ts";
import type { NotIndexableError } from "./errors.ts";
import { type FieldValue, typeRefusalOf } from "./field-types.ts";
import type { IndexEntry } from "./index-entries.ts";
import { ENTRIES, ID_LENGTH } from "./layout.ts";
import type { Subject } from "./ports.ts";
import { endOfValue, typeAt } from "./sortable.ts";

/** The entries that have one type in one field. */
interface Share {
  readonly first: FieldValue;
  count: number;
}

/** For each field of each index, its shares by their types. */
type Shares = Map<Index, Map<string, Share>[]>;

/** The types that the entries have before and after a release. */
export class ReleaseTypes {
  readonly #before: Shares = new Map();
  readonly #after: Shares = new Map();

  /** Counts the entries that a record has now, and those that it will have. */
  add(before: readonly IndexEntry[], after: readonly IndexEntry[]): void {
    for (const indexEntry of before) countIn(this.#before, indexEntry);
    for (const indexEntry of after) countIn(this.#after, indexEntry);
  }

  /** One error for each field that would have several types, unless its index has them all already. It names a record of the rarest type. */
  problems(subject: Subject): NotIndexableError[] {
    return [...this.#after].flatMap(([index, fields]) =>
      fields.flatMap((byType, at) => {
        const [most, ...others] = [...byType.values()].toSorted((one, other) => other.count - one.count);
        const rarest = others.at(-1);
        const isNew = byType.keys().some((type) => this.#before.get(index)?.[at]?.has(type) !== true);
        return most && rarest && isNew ? [typeRefusalOf(subject, rarest.first, most.first.type)] : [];
      }),
    );
  }
}

function countIn(shares: Shares, indexEntry: IndexEntry): void {
  const { index, entry } = indexEntry;
  if (index.mixedTypes === true) return;
  const fields = shares.getOrInsertComputed(index, noShares);
  for (let at = 0, start = ENTRIES.length + ID_LENGTH; at < fields.length; at += 1) {
    if (at > 0) start = endOfValue(entry, start);
    const type = typeAt(entry, start);
    const share = fields[at]?.get(type);
    if (share !== undefined) share.count += 1;
    else if (type !== NULL) fields[at]?.set(type, { first: { ...indexEntry, at, type, start }, count: 1 });
  }
}

function noShares({ fields }: Index): Map<string, Share>[] {
  return fields.map(() => new Map());
}
