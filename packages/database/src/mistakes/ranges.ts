/* Finds ranges that cannot be meant. Bounds often come from cursors and optional filters, so an empty or open range alone is no mistake. */
import { described } from "@holdfast/environment/internal";
import { isBelow } from "../key-bounds.ts";
import type { KeyRangeOptions } from "../options.ts";
import type { Mistake } from "./mistake.ts";

const BOUNDS = ["from", "to", "after", "before"] as const;
const LIMITS = ["prefix", ...BOUNDS] as const;

/** The usual ways to write "above all keys". */
const HIGHEST = /^[~\u00FF\uFFFF\u{10FFFF}]+$/u;

/** What a template makes of a missing value, or of a promise that was not awaited. */
const MISSING = /(?<![a-z])(?:undefined|null|NaN|Invalid Date|\[object (?:Object|Promise)\])\W{0,2}$/;

/** The mistake in a range, which need not be validated yet. */
export function mistakeInRange(range: KeyRangeOptions, use: "read" | "delete"): Mistake | undefined {
  const text =
    (use === "delete" ? missingBound(range) : undefined) ??
    outsidePrefix(range) ??
    swapped(range, "from", "to") ??
    swapped(range, "after", "before");
  return text === undefined ? undefined : { code: "mistake.range", text };
}

function missingBound(range: KeyRangeOptions): string | undefined {
  // The store refuses a deletion without any bound.
  if (LIMITS.every((name) => range[name] === undefined)) return undefined;
  for (const name of LIMITS) {
    const bound = range[name];
    const isFirstPage = name === "after" && range.to !== undefined;
    if (bound === undefined && Object.hasOwn(range, name) && !isFirstPage)
      return `has ${name}: undefined, which does not limit the deletion: pass a key, or leave the field out`;
    if (name !== "prefix" && typeof bound === "string" && MISSING.test(bound))
      return `has ${name}: ${described(bound)}, which was made from a missing value: check that value first`;
  }
  return undefined;
}

function outsidePrefix(range: KeyRangeOptions): string | undefined {
  const { prefix } = range;
  if (typeof prefix !== "string") return undefined;
  for (const name of BOUNDS) {
    const bound = range[name];
    if (typeof bound !== "string" || bound === "" || bound.startsWith(prefix)) continue;
    if (name === "from" || name === "after" ? prefix.startsWith(bound) : isAboveAll(bound, prefix)) continue;
    return `has ${name}: ${described(bound)} outside its prefix, which selects all of the prefix or nothing: a bound is a whole key, such as ${described(prefix + bound)}`;
  }
  return undefined;
}

function isAboveAll(bound: string, prefix: string): boolean {
  const successor = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
  return bound === successor || HIGHEST.test(bound);
}

function swapped(
  range: KeyRangeOptions,
  lower: "from" | "after",
  upper: "to" | "before",
): string | undefined {
  const { [lower]: low, [upper]: high } = range;
  if (typeof low !== "string" || typeof high !== "string") return undefined;
  // A reader that has caught up asks for an empty range, such as from "log/08" to "log/07".
  if ((range.reverse !== true && low.length >= high.length) || !isBelow(high, low)) return undefined;
  const empty = `selects nothing, because ${lower}: ${described(low)} sorts above ${upper}: ${described(high)}`;
  if (isBelow(padded(low), padded(high)))
    return `${empty}: keys sort as text, so pad their numbers with zeros`;
  return range.reverse === true
    ? `${empty}: swap them, since ${lower} is the low end also with reverse`
    : undefined;
}

function padded(key: string): string {
  return key.replaceAll(/\d+/g, (digits) => digits.padStart(20, "0"));
}
