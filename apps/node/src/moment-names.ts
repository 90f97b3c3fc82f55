/*
 * How commands write moments: DATASET@SNAPSHOT and DATASET#BOOKMARK.
 */
import type { Dataset } from "@holdfast/member";

/** A snapshot or a bookmark. */
export interface MomentName {
  readonly dataset: string;
  readonly name: string;
}

/** "@" stands before the name of a snapshot, "#" before that of a bookmark. */
export type Sign = "@" | "#";

/** A moment as it was written. */
export interface Moment extends MomentName {
  readonly sign: Sign;
}

const FORMS = { "@": "DATASET@SNAPSHOT", "#": "DATASET#BOOKMARK" };

/** Reads a word with one of `signs`. @throws RangeError */
export function parseMoment(word: string, signs: readonly Sign[] = ["@"]): Moment {
  const [, dataset, written, name] = /^([^@#]+)([@#])([^@#]+)$/.exec(word) ?? [];
  const sign = signs.find((other) => other === written);
  if (dataset === undefined || name === undefined || sign === undefined)
    throw new RangeError(
      `"${word}" is not of the form ${signs.map((other) => FORMS[other]).join(" or ")}, such as main${signs[0]}monday`,
    );
  return { dataset, sign, name };
}

/** Reads a second moment of the dataset of `first`. The word may leave out the dataset, and then the sign. @throws RangeError */
export function parseSecondMoment(word: string, { dataset }: MomentName, sign: Sign): Moment {
  const signed = /[@#]/.test(word) ? word : `${sign}${word}`;
  const moment = parseMoment(/^[@#]/.test(signed) ? `${dataset}${signed}` : signed, [sign]);
  if (moment.dataset !== dataset)
    throw new RangeError(`"${word}" must belong to the dataset "${dataset}" too`);
  return moment;
}

/** The reverse of {@link parseMoment}. */
export function momentText({ dataset, name, sign = "@" }: MomentName & { readonly sign?: Sign }): string {
  return `${dataset}${sign}${name}`;
}

/** A moment as the calls of its dataset take it. */
export function nameWithin({ sign, name }: Moment): string {
  return sign === "#" ? `#${name}` : name;
}

/** Opens DATASET, DATASET@SNAPSHOT or DATASET@SNAPSHOT@GUID for reading. */
export function openItems(
  source: string,
  open: (dataset: string) => Promise<Dataset>,
): Promise<Pick<Dataset, "get" | "pages">> {
  const [dataset = "", snapshot, guid] = source.split("@");
  // No further step for a dataset: its reads keep their order with its writes.
  return snapshot === undefined ? open(dataset) : open(dataset).then((items) => items.at(snapshot, { guid }));
}
