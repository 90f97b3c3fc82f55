/*
 * Makes a valid message from the signature of its codec, so that a new message or field is under fire without a sample of its own.
 */
import { FIRST_KEY } from "@holdfast/wire-format/internal";

const SCALARS: Readonly<Record<string, unknown>> = {
  uint: 300,
  uint53: 2 ** 40,
  uint64: 1n << 60n,
  uint128: 1n << 100n,
  float: 0.25,
  number: 3,
  headers: { "x-a": "u" },
  isShared: "shared",
  bool: true,
  // The signature of a field that takes only ASCII is that of any string.
  string: "a/u",
  utf8: "a/ü",
  binary: Uint8Array.of(1, 2, 3),
  key: FIRST_KEY,
};

/** Gives the value of a field, or undefined for the usual one. */
type Choose = (field: string, signature: string) => { readonly value: unknown } | undefined;

/** A value with every optional field, and with two elements in each array. @throws RangeError for an unknown kind of field. */
export function sampleOf(signature: string, choose?: Choose, field: string = ""): unknown {
  const chosen = choose?.(field, signature);
  if (chosen !== undefined) return chosen.value;
  const [, kind = "", bracket, inner = ""] = /^(\w+)(?:([[(])(.*)[\])]\+?)?$/.exec(signature) ?? [];
  const parts = partsOf(inner);
  // These two travel in another shape than their values have.
  if (signature.startsWith("array(Property[")) return { "a:b": "c" };
  if (signature.startsWith("Token[")) return 3n << 40n;
  if (bracket === "[")
    return Object.fromEntries(parts.filter((part) => part !== "").map((part) => fieldOf(part, choose)));
  if (kind === "optional") return sampleOf(inner, choose, field);
  if (kind === "array") return Array.from({ length: 2 }, () => sampleOf(parts[0] ?? "", choose, field));
  if (kind === "word") return inner.split("|")[0];
  if (kind === "oneOf") return parts[0];
  if (!(kind in SCALARS)) throw new RangeError(`there is no sample of ${signature}`);
  return SCALARS[kind];
}

function fieldOf(text: string, choose: Choose | undefined): [string, unknown] {
  const colon = text.indexOf(":");
  const name = text.slice(0, colon);
  return [name, sampleOf(text.slice(colon + 1), choose, name)];
}

/** Splits at the commas outside brackets. */
function partsOf(text: string): string[] {
  const parts = [""];
  let depth = 0;
  for (const character of text) {
    if ("[(".includes(character)) depth += 1;
    if ("])".includes(character)) depth -= 1;
    if (character === "," && depth === 0) parts.push("");
    else parts[parts.length - 1] += character;
  }
  return parts;
}
