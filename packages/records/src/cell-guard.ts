/*
 * The apostrophe that keeps a spreadsheet from running text as a formula (docs/reference/command-line.md#tables).
 *
 * A spreadsheet that splits at another separator than the file's ignores its quotes. So a cell may begin behind each separator and line
 * break of a text. Apostrophes that stand in such a place get one more, so removing one gives the text back.
 */

/** Stands before the base64 of bytes that are no text. */
export const BYTES_MARK = "base64:";

/** A spreadsheet may drop quotes, spaces and invisible characters before it looks for a formula, and may take the wide forms of the signs. */
const FORMULA = String.raw`[["\s\p{Cc}\p{Cf}]--[\t\r\n]]*[=+\-@＝＋－＠]`;

/** A negative number is no formula if its cell ends with it, or if a bracket of JSON follows. */
const NEGATIVE = String.raw` *-\d+(?:\.\d+)?(?:[eE][+\-]?\d+)?`;

const AT_START = String.raw`(?='*(?:[\t\r\n]|${BYTES_MARK}|(?!${NEGATIVE}$)${FORMULA}))`;
const WITHIN = String.raw`(?='*(?!${NEGATIVE}(?:$|[\]\}]|(?=[,;])\1))${FORMULA})`;
const BEHIND_SEPARATOR = String.raw`(?<=([,;\|\t\r\n]))`;

const PLACE = new RegExp(`^${AT_START}|${BEHIND_SEPARATOR}${WITHIN}`, "gv");
const GUARD = new RegExp(`^'${AT_START}|${BEHIND_SEPARATOR}'${WITHIN}`, "gv");

/** The text with an apostrophe in each place where a formula could begin. */
export function guarded(text: string): string {
  return text.replace(PLACE, "'");
}

/** The reverse of {@link guarded}. */
export function unguarded(text: string): string {
  return text.includes("'") ? text.replace(GUARD, "") : text;
}
