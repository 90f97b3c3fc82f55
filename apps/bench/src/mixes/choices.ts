/*
 * The options of the command that choose a part of the suite.
 */
import type { MixesSizes } from "./mixes-suite.ts";
import { MIXES } from "./mixes.ts";
import { AGES, STORE_NAMES } from "./orders.ts";
import { WRITERS_LIMIT } from "./witness.ts";

/** The options as they were typed. */
export interface MixesWords {
  readonly mix?: readonly string[] | undefined;
  readonly age?: string | undefined;
  readonly store?: readonly string[] | undefined;
  readonly seconds?: string | undefined;
  readonly "warm-up"?: string | undefined;
  readonly rounds?: string | undefined;
  readonly processes?: string | undefined;
  readonly profile?: string | undefined;
}

/** The sizes that the options change; a string is what is wrong with them. */
export function mixesChoicesOf(words: MixesWords): Partial<MixesSizes> | string {
  const { mix, age, store, seconds, rounds, processes, profile, "warm-up": warmUp } = words;
  const names = MIXES.map(({ name }) => name);
  if (mix?.some((name) => !names.includes(name))) return `--mix takes one of ${names.join(", ")}`;
  const ages = AGES.filter((name) => name === age);
  if (age !== undefined && ages.length === 0) return `--age takes ${AGES.join(" or ")}`;
  const stores = STORE_NAMES.filter((name) => store?.includes(name));
  if (stores.length !== new Set(store).size) return `--store takes one of ${STORE_NAMES.join(", ")}`;
  if (seconds !== undefined && !(Number(seconds) > 0 && Number(seconds) <= 600))
    return "--seconds takes a number above 0, up to 600";
  if (warmUp !== undefined && !(Number(warmUp) >= 0 && Number(warmUp) <= 600))
    return "--warm-up takes seconds from 0 to 600";
  if (!isCount(rounds, 100)) return "--rounds takes a number from 1 to 100";
  if (!isCount(processes, WRITERS_LIMIT - 1))
    return `--processes takes a number from 1 to ${WRITERS_LIMIT - 1}`;
  return {
    ...(mix !== undefined && { mixes: mix }),
    ...(age !== undefined && { ages }),
    ...(store !== undefined && { stores }),
    ...(seconds !== undefined && { durationMs: 1000 * Number(seconds) }),
    ...(warmUp !== undefined && { warmUpMs: 1000 * Number(warmUp) }),
    ...(rounds !== undefined && { rounds: Number(rounds) }),
    ...(processes !== undefined && { processesCount: Number(processes) }),
    ...(profile !== undefined && { profileFolder: profile }),
  };
}

function isCount(word: string | undefined, greatest: number): boolean {
  return word === undefined || (/^[1-9]\d*$/.test(word) && Number(word) <= greatest);
}
