/* The names that `export` and `import` share. */

/** The field that has the indexes and migrations of a collection. No other source has a field of this name. */
export const DESCRIPTION_FIELD = "holdfast:collection";

/** The field of each line that says which migrations its record has passed, if the collection has any. It outlasts a filter of the lines. */
export const MIGRATED_FIELD = "holdfast:migrated";

/** The value of that field: the number of those migrations, and the name of the last. */
export type Migrated = readonly [count: number, last?: string];

/** The field that has the types of a value by their paths. */
export const TYPES_FIELD = "holdfast:types";

/** The field that has the encoding which the exported dataset has recorded. */
export const ENCODING_FIELD = "holdfast:values";

/** The values of that field. */
export const ENCODINGS: readonly string[] = ["json", "text", "bytes", "codec"];

/**
 * A dummy item in an export without records, so that a line exists to carry the next id, and a collection's indexes and
 * migrations. An importer that does not know it sees an item that expired long ago.
 */
export const PLACEHOLDER: { readonly key: string; readonly value: string; readonly expiresAtMs: number } = {
  key: DESCRIPTION_FIELD,
  value: "{}",
  expiresAtMs: 1,
};
