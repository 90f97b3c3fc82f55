/*
 * Default key prefixes for rate limiters. All processes must derive the same prefix for a limiter, and it must be unique.
 *
 * The prefix is built from the limiter's settings, so other limiters may come and go with a deploy. Only equal limiters on one database are
 * numbered, in the order in which the program creates them.
 */
import type { Cancel } from "@holdfast/environment";
import { mayBeSame, type Source } from "./source.ts";

/** The properties that distinguish a limiter from others. */
export interface Limiter {
  readonly source: Source;
  readonly dataset: string;
  readonly settings: string;
}

interface Taken extends Limiter {
  readonly number: number;
}

const taken: Set<Taken> = new Set();

/** A prefix that no other limiter of this process has on the same database, until it is released. */
export function takePrefix(limiter: Limiter): { readonly prefix: string; readonly release: Cancel } {
  const { source, dataset, settings } = limiter;
  const equals = [...taken].filter(
    (other) => other.settings === settings && other.dataset === dataset && mayBeSame(other.source, source),
  );
  const numbers = new Set(equals.map((other) => other.number));
  let number = 1;
  while (numbers.has(number)) number += 1;
  const own = { ...limiter, number };
  taken.add(own);
  return {
    prefix: number === 1 ? `${settings}:` : `${settings}#${number}:`,
    release: () => void taken.delete(own),
  };
}
