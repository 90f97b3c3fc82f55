/*
 * The option `brokenRules` of release 0.1 switched safety rules off. No such switch exists any more.
 *
 * Some configurations of that release required the option, so an empty set stays valid. A set that names a rule is refused: if it were
 * ignored, a test that depends on the broken rule would prove nothing.
 */
import { described, wrongType } from "./arguments.ts";

/** @deprecated The option `brokenRules` is retired. Leave it out. */
export type BrokenRules = ReadonlySet<string>;

/** @deprecated The option `brokenRules` is retired. Leave it out. */
export const NO_BROKEN_RULES: BrokenRules = new Set();

/** Options that have no effect and remain for programs written for release 0.1. */
export interface RetiredOptions {
  /** @deprecated Leave it out. An empty set is ignored; any other value is a `TypeError`. */
  readonly brokenRules?: BrokenRules | undefined;
}

/**
 * Checks a value of the retired option `brokenRules`.
 *
 * @throws TypeError unless the value is undefined or an empty set.
 */
export function checkNoBrokenRules(name: string, value: unknown): void {
  if (value === undefined) return;
  if (!isSet(value)) throw wrongType(name, "left out (the option is retired) or an empty set", value);
  if (value.size === 0) return;
  const [rule] = value;
  throw new TypeError(
    `${name} is retired: the rule ${described(rule)} cannot be switched off; leave the option out`,
  );
}

/**
 * Checks the retired options of a configuration.
 *
 * @throws TypeError if one of them asks for an effect.
 */
export function checkRetiredOptions({ brokenRules }: RetiredOptions): void {
  checkNoBrokenRules("brokenRules", brokenRules);
}

function isSet(value: unknown): value is ReadonlySet<unknown> {
  return typeof value === "object" && value !== null && "size" in value && Symbol.iterator in value;
}
