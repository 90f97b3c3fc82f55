/* The ids of jobs. A job that is not kept leaves no record, so only its id can tell a quick job from one that never existed. */
import { randomUUID } from "node:crypto";

/** A generated id counts as recent for this long: time for a browser to get it, and to ask any process for the job's events. */
const RECENT_MS = 600_000;

/** A handle remembers at least this many of the ids that its program has chosen, and at most twice as many. */
const CHOSEN_COUNT = 4096;

/** The time, and 80 random bits. Node.js draws the bytes of many UUIDs at once. */
export function randomId(nowMs: number): string {
  const uuid = randomUUID();
  return `${nowMs.toString(36)}-${uuid.slice(0, 8)}${uuid.slice(-12)}`;
}

/** The ids of recent jobs, as one handle knows them. */
export class RecentIds {
  #newer: Set<string> = new Set();
  #older: Set<string> = new Set();

  /** Notes an id that the program has chosen. */
  add(id: string): void {
    if (this.#newer.size === CHOSEN_COUNT) [this.#older, this.#newer] = [this.#newer, new Set()];
    this.#newer.add(id);
  }

  has(id: string, nowMs: number): boolean {
    if (this.#newer.has(id) || this.#older.has(id)) return true;
    return /^[^-]+-[\da-f]{20}$/.test(id) && Math.abs(nowMs - Number.parseInt(id, 36)) < RECENT_MS;
  }
}
