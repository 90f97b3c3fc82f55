/** The user property in which the handles of programs record the encoding of a dataset's values. It goes where the values go. */
export const VALUES_PROPERTY = "holdfast:values";

/** The user property that tells commands which items programs can read. Up to 0.6, its value "text" was the only record of that encoding. */
export const ENCODING_PROPERTY = "holdfast:encoding";

/** True if a user property can decide how programs read the values. */
export function isValuesMark({ name, value }: { readonly name: string; readonly value: string }): boolean {
  return name === VALUES_PROPERTY || (name === ENCODING_PROPERTY && value === "text");
}
