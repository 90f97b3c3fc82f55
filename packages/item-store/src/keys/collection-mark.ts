/* The mark of a dataset that holds a collection. It is set when the dataset is created. */

const KIND = "holdfast:kind";

/** The user properties of a new collection. */
export const COLLECTION_PROPERTIES: Readonly<Record<string, string>> = { [KIND]: "collection" };

/** True if a dataset with these properties holds a collection. */
export function isCollection({
  user,
}: {
  readonly user: Readonly<Record<string, string | undefined>>;
}): boolean {
  return user[KIND] === COLLECTION_PROPERTIES[KIND];
}

/** The item that defines a collection's indexes. A writer that has not read it cannot keep them. */
export const COLLECTION_DEFINITIONS = "d";

/** True if these changes of user properties name the mark. */
export function namesMark(user: object): boolean {
  return Object.hasOwn(user, KIND);
}
