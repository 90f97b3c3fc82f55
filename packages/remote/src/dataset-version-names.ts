/*
 * How commands write dataset versions: DATASET@SNAPSHOT and DATASET#BOOKMARK.
 */

/** A snapshot or a bookmark. */
export interface DatasetVersionName {
  readonly dataset: string;
  readonly name: string;
}

/** "@" stands before the name of a snapshot, "#" before that of a bookmark. */
export type Sign = "@" | "#";

/** A dataset version as it was written. */
export interface WrittenVersion extends DatasetVersionName {
  readonly sign: Sign;
}

const FORMS = { "@": "DATASET@SNAPSHOT", "#": "DATASET#BOOKMARK" };

/** Reads a word with one of `signs`. @throws RangeError */
export function parseVersion(word: string, signs: readonly Sign[] = ["@"]): WrittenVersion {
  const [, dataset, written, name] = /^([^@#]+)([@#])([^@#]+)$/.exec(word) ?? [];
  const sign = signs.find((other) => other === written);
  if (dataset === undefined || name === undefined || sign === undefined)
    throw new RangeError(
      `"${word}" is not of the form ${signs.map((other) => FORMS[other]).join(" or ")}, such as main${signs[0]}monday`,
    );
  return { dataset, sign, name };
}

/** Reads a second dataset version of the dataset of `first`. The word may leave out the dataset, and then the sign. @throws RangeError */
export function parseSecondVersion(
  word: string,
  { dataset }: Pick<DatasetVersionName, "dataset">,
  sign: Sign,
): WrittenVersion {
  const signed = /[@#]/.test(word) ? word : `${sign}${word}`;
  const version = parseVersion(/^[@#]/.test(signed) ? `${dataset}${signed}` : signed, [sign]);
  if (version.dataset !== dataset)
    throw new RangeError(`"${word}" must belong to the dataset "${dataset}" too`);
  return version;
}

/** The reverse of {@link parseVersion}. */
export function versionText({
  dataset,
  name,
  sign = "@",
}: DatasetVersionName & { readonly sign?: Sign }): string {
  return `${dataset}${sign}${name}`;
}

/** What `--dataset` and `--at` name together. @throws RangeError */
export function sourceOf(dataset: string, at: string | undefined): string {
  if (`${dataset}${at ?? ""}`.includes("#"))
    throw new RangeError('"#" names a bookmark, which has no items; only "holdfast diff" starts from one');
  if (at === undefined) return dataset.includes("@") ? versionText(parseVersion(dataset)) : dataset;
  if (dataset.includes("@")) throw new RangeError("--at and --dataset DATASET@SNAPSHOT exclude each other");
  // "main" is the default, which a whole name overrides.
  const isWhole = dataset === "main" && at.indexOf("@") > 0;
  return versionText(isWhole ? parseVersion(at) : parseSecondVersion(at, { dataset }, "@"));
}

/** @throws RangeError if a word that must name a dataset names a dataset version. */
export function refuseVersion(word: string | undefined): void {
  if (word === undefined || !/[@#]/.test(word)) return;
  const kind = word.includes("@") ? "snapshot" : "bookmark";
  throw new RangeError(
    `"${word}" names a ${kind}, and this command takes a dataset; see "holdfast ${kind} --help"`,
  );
}

/** The name of a dataset that is to be written. @throws RangeError if it names a snapshot. */
export function writableName(dataset: string): string {
  if (!dataset.includes("@")) return dataset;
  throw new RangeError(
    `"${dataset}" names a snapshot, which cannot be written: clone it, or roll back to it`,
  );
}

/** A dataset version as the calls of its dataset take it. */
export function nameWithin({ sign, name }: WrittenVersion): string {
  return sign === "#" ? `#${name}` : name;
}
