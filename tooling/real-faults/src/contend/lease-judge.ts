/*
 * The judge's rules for a lock whose holders may lose it. The record plays the resource that the lock protects.
 *
 * A holder notes its token, then that it uses the lock. It waits until that note is in the record, and only then asks whether it still
 * holds the lock. If it does, no greater token may stand before its use. So a note that comes late can hide an overlap, but never feign one.
 */
import type { Note } from "./notes.ts";

/** Takes the notes of one run in their order. */
export class LeaseJudge {
  readonly #fault: (text: string) => void;
  /** By worker: the greatest token when it asked, its own token, and the greatest one when it used the lock. */
  readonly #turns: Map<string, { readonly floor: bigint; token?: bigint; usedAt?: bigint }> = new Map();
  readonly #granted: Set<bigint> = new Set();
  #greatest = -1n;

  constructor(fault: (text: string) => void) {
    this.#fault = fault;
  }

  take(note: Note): void {
    const { worker } = note;
    if (note.type === "began" && note.activity === "lock") this.#turns.set(worker, { floor: this.#greatest });
    const turn = this.#turns.get(worker);
    if (turn === undefined) return;
    if (note.type === "granted") {
      const token = BigInt(note.token);
      if (this.#granted.has(token)) this.#fault(`token ${token} was granted twice`);
      else if (token < turn.floor) this.#fault(`token ${token} followed token ${turn.floor}`);
      this.#granted.add(token);
      turn.token = token;
      if (token > this.#greatest) this.#greatest = token;
    }
    if (note.type === "using") turn.usedAt = this.#greatest;
    if (note.type === "still-held" && turn.usedAt !== turn.token)
      this.#fault(`${worker} held the lock with token ${turn.token} after token ${turn.usedAt} was granted`);
  }
}
