/* The collection that most tests use. */
import type { CollectionOptions, Collection, Database, OpenOptions } from "../../src/index.ts";
import { openHere } from "../stage.ts";

export interface User {
  email?: string | null;
  team?: string;
  points?: number;
}

export const INDEXES = {
  email: { fields: ["email"], unique: true },
  rank: { fields: ["team", "points"] },
} as const;

export type Users = Collection<User, typeof INDEXES>;

export function usersOf(db: Database): Promise<Users> {
  return db.collection<User, typeof INDEXES>("users", { indexes: INDEXES });
}

export async function openUsers(
  location: string = ":memory:",
  options?: OpenOptions,
): Promise<{ db: Database; users: Users }> {
  const db = await openHere(location, options);
  return { db, users: await usersOf(db) };
}

/** Users of the red team, whose keys sort as their points. */
/** Opens "users" with a list of one migration. */
export function migrateUsers(
  db: Pick<Database, "collection">,
  change: (user: User, key: string) => object | Promise<object>,
  options?: CollectionOptions<User>,
) {
  return db.collection<User>("users", { migrations: [{ name: "only", change }], ...options });
}

export function manyUsers(count: number): { key: string; value: User }[] {
  return Array.from({ length: count }, (_, points) => ({
    key: String(points).padStart(5, "0"),
    value: { email: `${points}@example.org`, team: "red", points },
  }));
}

export function keysOf(records: readonly { key: string }[]): string {
  return records.map(({ key }) => key).join(" ");
}
