/* The records of the suite. Each follows from its number, so that a reader knows what it must find. */
import { hash } from "node:crypto";

/** A record of about 200 bytes. */
export interface User {
  readonly email: string;
  readonly name: string;
  readonly team: string;
  readonly points: number;
  readonly about: string;
}

/** A user with its key. */
export interface KeyedUser {
  readonly key: string;
  readonly value: User;
}

/** The records of a page. */
export const PAGE_LENGTH = 20;

const TEAM_SIZE = 100;

/**
 * Keys have the form of UUIDs. Those of the first `count` users ascend, as in an export, and later ones fall anywhere between them. Neither index
 * has the order of the keys.
 */
export function userOf(number: number, count: number): KeyedUser {
  const digits = hash("sha256", String(number));
  const place = Math.floor((number / count) * 2 ** 32).toString(16);
  const id = number < count ? place.padStart(8, "0") + digits : digits;
  return {
    key: id.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, "$1-$2-$3-$4-$5"),
    value: {
      email: `${digits.slice(32, 40)}.${number}@example.org`,
      name: `User ${number}`,
      team: hash("sha256", `team ${number % Math.ceil(count / TEAM_SIZE)}`).slice(0, 12),
      points: Number.parseInt(digits.slice(40, 45), 16),
      about: digits,
    },
  };
}
