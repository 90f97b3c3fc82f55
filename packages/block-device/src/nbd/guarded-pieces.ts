/*
 * Holds writes back until their writer has confirmed that it may still write (B9 in docs/internals/protocols/members.md).
 *
 * A new connection, or a write that the server has refused, may mark a time in which the writer was cut off and fenced. A call of a guard
 * counts only if it began after the last such event.
 */
import type { Piece } from "./piece.ts";

type Guard = NonNullable<Piece["guard"]>;

/** What becomes of the pieces that were held. */
export interface GuardedPiecesPorts {
  /** Their guard has resolved: they are to be offered again. */
  passed(pieces: readonly Piece[]): void;
  /** Their guard has rejected. */
  refused(pieces: readonly Piece[], cause: unknown): void;
}

/** The writes of one device that wait for their guards. */
export class GuardedPieces {
  readonly #ports: GuardedPiecesPorts;
  /** The pieces of each guard whose call is under way. */
  readonly #held: Map<Guard, Piece[]> = new Map();
  /** The number of interruptions before the last call of a guard that has resolved. */
  readonly #passedCounts: WeakMap<Guard, number> = new WeakMap();
  #interruptionCount = 0;

  constructor(ports: GuardedPiecesPorts) {
    this.#ports = ports;
  }

  /** The number of pieces that are held. */
  get length(): number {
    return this.#held.values().reduce((length, pieces) => length + pieces.length, 0);
  }

  /** Writers may have been cut off until now. */
  interrupted(): void {
    this.#interruptionCount += 1;
  }

  /** Keeps a piece that may not be sent yet, and returns true then. */
  hold(piece: Piece): boolean {
    const { guard } = piece;
    if (guard === undefined || (this.#passedCounts.get(guard) ?? 0) === this.#interruptionCount) return false;
    const held = this.#held.get(guard);
    if (held === undefined) this.#ask(guard, piece);
    else held.push(piece);
    return true;
  }

  /** Takes out and gives all pieces for which `isWanted` is false. */
  removeUnless(isWanted: (piece: Piece) => boolean): readonly Piece[] {
    const removed = [...this.#held.values()].flat().filter((piece) => !isWanted(piece));
    for (const [guard, pieces] of this.#held) this.#held.set(guard, pieces.filter(isWanted));
    return removed;
  }

  #ask(guard: Guard, first: Piece): void {
    const count = this.#interruptionCount;
    this.#held.set(guard, [first]);
    // Not at once: the guard reads from the device, which is in the middle of sending.
    Promise.resolve()
      .then(guard)
      .then(
        () => {
          this.#passedCounts.set(guard, count);
          return this.#ports.passed(this.#take(guard));
        },
        (cause: unknown) => this.#ports.refused(this.#take(guard), cause),
      );
  }

  #take(guard: Guard): readonly Piece[] {
    const pieces = this.#held.get(guard) ?? [];
    this.#held.delete(guard);
    return pieces;
  }
}
