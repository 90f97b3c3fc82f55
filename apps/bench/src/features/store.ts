/* What the suite asks of both stores. */
import { hash } from "node:crypto";

/** An item or record of about 150 bytes. */
export interface Player {
  readonly team: string;
  readonly points: number;
  readonly note: string;
}

/** A player under its key. */
export interface KeyedPlayer {
  readonly key: string;
  readonly value: Player;
}

/** The calls of the suite. Each write is durable when it resolves. */
export interface FeatureStore {
  putItems(players: readonly KeyedPlayer[]): Promise<unknown>;
  countItems(): Promise<number>;
  /** Resolves with the number of the deleted items. */
  deleteItemsBefore(key: string): Promise<number>;
  firstKey(): Promise<string | undefined>;
  /** Stores records under an index of team and points. */
  putRecords(players: readonly KeyedPlayer[]): Promise<unknown>;
  countTeam(team: string): Promise<number>;
  putEnding(players: readonly KeyedPlayer[], endMs: number): Promise<unknown>;
  /** Deletes the items that have ended, unless the store does that by itself. Resolves with the number that is left. */
  sweep(): Promise<number>;
  nextId(): Promise<bigint | number>;
  addJobs(count: number): Promise<unknown>;
  completeJobs(count: number): Promise<unknown>;
  /** Resolves with the number of the deleted jobs. */
  cleanJobs(): Promise<number>;
  /** Opens another database, stores one item, and closes it. */
  visit(location: string): Promise<void>;
  close(): Promise<void>;
}

/** So many teams share the players. */
export const TEAMS_COUNT = 200;

/** The keys are hexadecimal, and not in the order of the numbers. */
export function playerOf(number: number): KeyedPlayer {
  const digits = hash("sha512", String(number));
  return {
    key: digits.slice(-20),
    value: { team: `t${number % TEAMS_COUNT}`, points: (number * 7919) % 10_007, note: digits.slice(0, 100) },
  };
}
