/* Text that may be meant as null. It decides only about refusals and advice: the user says what is null. */
import type { SourceRecord } from "./source-record.ts";

/** Matches the ways in which databases, spreadsheets and data frames write a null. */
const NULL_WORD = /^(?:|null|\(null\)|\\N|none|nil|nan|#?n\/a|na|-)$/i;

/** True for an empty text, and for a word such as NULL. */
export function looksLikeNull(text: string): boolean {
  return NULL_WORD.test(text.trim());
}

/** Advice for a message: how to import a text such as "NULL" or "n/a" as null. */
export function nullAdvice(text: string, { row }: SourceRecord): string {
  if (row === undefined) return "if null is meant, write null in the source";
  const mayBeQuoted = row.split(/[,;\t|]/).some((part) => part.trim() === `"${text}"`);
  return `if null is meant, add --null '${text}'${mayBeQuoted ? `, or --null '"${text}"' for a cell in quotes` : ""}`;
}
