/*
 * The state of another doctor, as read from its cards.
 *
 * Elections rest on one property of the disk: if two hosts each write and then read, at least one finds the other's write. Two sightings
 * that both miss the other's write therefore prove a cache or a delayed copy. The proof needs no clock, so no delay can fake it.
 *
 * Sightings count only after the gathering. A doctor then keeps to one block, so a read finds its latest card or none.
 */
import { type Card, Dial, type Note, type Sighting, Step } from "./card.ts";
import { ClockComparison, type Stamp } from "./clock-comparison.ts";

/** Why a peer takes no further part. "blind": it never saw this doctor. "apart": it went on with others. "silent": its cards stopped. */
export type Absence = "blind" | "apart" | "silent";

/** This doctor's own state at the time of a read. */
export interface Reading {
  readonly id: bigint;
  /** The clocks before each of this doctor's writes. All these writes completed before the read. */
  readonly writes: readonly Stamp[];
  /** The clocks after the read. */
  readonly stamp: Stamp;
}

/**
 * A gathering doctor finds a card in its next round, unless a hint has replaced it. A peer that misses this doctor's card for this many
 * rounds counts as blind.
 */
const BLIND_ROUNDS = 10;

/** Another doctor that was seen to run. */
export class Peer {
  /** The peer's latest card. */
  card: Card;
  /** When that card was first read. */
  heardMs: number;
  /** The peer's note about this doctor. */
  note: Note | undefined;
  absence: Absence | undefined;
  isStale = false;
  /** How often the peer has answered a newer card of this doctor. */
  exchangesCount = 0;
  /** One of {@link Dial}, with the error's text if it failed. */
  dial: { readonly outcome: number; readonly reason?: string } = { outcome: Dial.untried };
  readonly clocks: ClockComparison = new ClockComparison();
  #latest: Sighting = { after: 0, saw: 0 };
  /** The first sighting after each write of this doctor that the peer has not seen yet. */
  #unanswered: Sighting[] = [];
  #unseenRounds = 0;

  constructor(card: Card, nowMs: number) {
    this.card = card;
    this.heardMs = nowMs;
  }

  /** The entry for this doctor's next card. */
  get ownNote(): Note {
    return { id: this.card.id, ...this.#latest, isStale: this.isStale, dial: this.dial.outcome };
  }

  /** Takes a card of this peer that a read has found. */
  see(card: Card, reading: Reading): void {
    if (card.step !== Step.gathering) {
      const sighting = { after: reading.writes.length, saw: card.counter };
      if (sighting.after > this.#latest.after) this.#unanswered.push(sighting);
      this.#latest = sighting;
    }
    if (card.counter < this.card.counter) return;
    const isNew = card.counter > this.card.counter;
    this.card = card;
    if (isNew) this.heardMs = reading.stamp.nowMs;
    const note = card.notes.find(({ id }) => id === reading.id);
    if (note !== undefined) this.#answered(note, reading);
    else if (card.step !== Step.gathering)
      this.absence = this.note === undefined && this.#unseenRounds >= BLIND_ROUNDS ? "blind" : "apart";
    else if (isNew) this.#unseenRounds += 1;
  }

  #answered(note: Note, { writes, stamp }: Reading): void {
    const isNewer = note.saw > (this.note?.saw ?? 0);
    this.note = note;
    this.isStale ||= note.isStale;
    const before = writes[note.saw - 1];
    if (before === undefined) return;
    this.#unanswered = this.#unanswered.filter(({ after }) => after > note.saw);
    this.isStale ||= this.#unanswered.some(({ saw }) => saw < note.after);
    if (!isNewer) return;
    this.exchangesCount += 1;
    const other = { nowMs: this.card.nowUs / 1000, wallMs: this.card.wallMs };
    this.clocks.add({ before, other, after: stamp });
  }
}
