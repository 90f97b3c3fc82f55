/* Conditional GET and HEAD, in the order of RFC 9110, section 13.2.2. */
import { createHash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";

/** The values that conditions are compared with. */
export interface Validators {
  /** Strong, with its quotes. */
  readonly entityTag: string;
  readonly modifiedMs: number;
}

/** `Date.parse` alone would also take "1" for a date. */
const HTTP_DATE =
  /^[A-Z][a-z]{2,8}(?:, \d\d[ -][A-Z][a-z]{2}[ -]\d{2,4} [\d:]{8} GMT| [A-Z][a-z]{2} [ \d]\d [\d:]{8} \d{4})$/;

/** A digest, because a version may be any text of an origin. */
export function entityTagOf(version: string): string {
  return `"${createHash("sha256").update(version).digest("hex").slice(0, 24)}"`;
}

/** The status that replaces the content, if a condition asks for that. */
export function failedCondition(headers: IncomingHttpHeaders, validators: Validators): 304 | 412 | undefined {
  const { entityTag } = validators;
  const modifiedMs = 1000 * Math.floor(validators.modifiedMs / 1000);
  const { "if-match": match, "if-none-match": noneMatch } = headers;
  const hasChanged =
    match === undefined ? modifiedMs > timeOf(headers["if-unmodified-since"]) : !listsAny(match, [entityTag]);
  if (hasChanged) return 412;
  const isKnown =
    noneMatch === undefined
      ? modifiedMs <= timeOf(headers["if-modified-since"])
      : listsAny(noneMatch, [entityTag, `W/${entityTag}`]);
  return isKnown ? 304 : undefined;
}

/** Evaluates `If-Range`. A date never matches: two versions may be written within one second, and their halves must not mix. */
export function allowsRanges(headers: IncomingHttpHeaders, { entityTag }: Validators): boolean {
  return (headers["if-range"] ?? entityTag) === entityTag;
}

function listsAny(header: string, tags: readonly string[]): boolean {
  return header === "*" || header.split(",").some((word) => tags.includes(word.trim()));
}

/** NaN, which fails every comparison, for a missing or invalid date. */
function timeOf(header: string | undefined): number {
  if (header === undefined || !HTTP_DATE.test(header)) return Number.NaN;
  return Date.parse(header.endsWith("GMT") ? header : `${header} GMT`);
}
