/*
 * An encoder drops the fields that it does not know, because programs encode objects that carry fields of their own. Where a field may be
 * absent, a misspelt one would be lost unnoticed, so it is refused.
 */
import { described, isMisspelling } from "@holdfast/environment/stable";

/**
 * Returns a function that throws a `TypeError` if a value lacks one of the `optional` fields, and has an unknown one that looks like it. A
 * known field costs one look-up.
 */
export function spellingCheck(
  name: string,
  { known, optional }: { readonly known: readonly string[]; readonly optional: readonly string[] },
): (value: object) => void {
  const names = new Set(known);
  return (value) => {
    for (const field in value) {
      if (names.has(field) || !Object.hasOwn(value, field) || Reflect.get(value, field) === undefined)
        continue;
      const meant = optional.find(
        (other) => Reflect.get(value, other) === undefined && isMisspelling(field, other),
      );
      if (meant !== undefined)
        throw new TypeError(`${name} has no ${described(field)}: did you mean "${meant}"?`);
    }
  };
}
