import { createRequire } from "node:module";

/** The path of better-sqlite3, for a process that a measurement starts. */
export function sqliteModule(): string {
  return createRequire(import.meta.url).resolve("better-sqlite3");
}
