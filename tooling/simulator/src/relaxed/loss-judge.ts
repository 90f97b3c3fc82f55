/*
 * Judges which writes may be lost (docs/internals/protocols/durability.md). It sees only calls and losses, never the device.
 *
 * A relaxed write is *exposed* if a loss strikes before the promise calls it durable. Only an exposed write may vanish. It then vanishes
 * from all its keys and for good, together with each transaction that has read it. Each write has its own value, so a read names a write.
 */
import type { Durability } from "@holdfast/item-store/internal";
import type { Loss } from "../world/kernel-cache.ts";

/** "About the last second", with room for the drift of clocks. */
const WINDOW_MS = 1010;

/** One put, batch or attempt of a transaction. Fields that end in `At` are positions in the order of all events. */
export interface JudgedWrite {
  readonly name: string;
  readonly keys: readonly string[];
  readonly durability: Durability;
  readonly beganAt: number;
  readonly beganMs: number;
  readonly readers: JudgedWrite[];
  /** When it was acknowledged or first read. */
  doneAt: number;
  doneMs: number;
  /** A read that begins later and finds it proves that it has survived. */
  decidedAt: number;
  /** When it was first missed. */
  lostAt: number;
  state: "unflushed" | "exposed" | "durable";
}

/** For each key that was read, the name of the write that it holds. */
export type Found = ReadonlyMap<string, string | undefined>;

/** What the judge works with. */
export interface LossJudgeOptions {
  readonly nowMs: () => number;
  /** True if no process is killed, stopped or slowed, except by a loss of power. A write then becomes durable by its age. */
  readonly isPunctual: boolean;
  readonly complain: (message: string) => void;
  readonly count: (point: string) => void;
}

/** The writes of one run. */
export class LossJudge {
  readonly #options: LossJudgeOptions;
  readonly #writes: Map<string, JudgedWrite> = new Map();
  readonly #ofKey: Map<string, JudgedWrite[]> = new Map();
  #position = 0;
  #failedMs = -Infinity;

  constructor(options: LossJudgeOptions) {
    this.#options = options;
  }

  /** A new position, behind all events so far. */
  now(): number {
    return (this.#position += 1);
  }

  /** A write begins. A transaction says what it has read. */
  begin(keys: readonly string[], durability: Durability, read: Found = new Map()): JudgedWrite {
    const beganMs = this.#options.nowMs();
    // A journal learns of a failed write-back only at its next flush. Its entries until then stand behind the gap.
    const isBehindGap = durability === "relaxed" && beganMs < this.#failedMs + WINDOW_MS;
    const write: JudgedWrite = {
      name: `w${this.#writes.size + 1}`,
      keys,
      durability,
      beganAt: this.now(),
      beganMs,
      readers: [],
      doneAt: Infinity,
      doneMs: Infinity,
      decidedAt: Infinity,
      lostAt: Infinity,
      state: isBehindGap ? "exposed" : "unflushed",
    };
    if (durability === "strict") write.state = "durable";
    this.#writes.set(write.name, write);
    for (const key of keys) this.#writesOf(key).push(write);
    for (const [key, name] of read) this.#named(key, name)?.readers.push(write);
    return write;
  }

  /** The call of a write has resolved. */
  acknowledged(write: JudgedWrite): void {
    this.#done(write);
    if (write.durability === "strict") return this.flushed(write.beganAt);
    // An earlier write of the key is in the same journal, or in a segment (W25).
    for (const earlier of write.keys.flatMap((key) => this.#writesOf(key)))
      if (earlier.state === "unflushed" && earlier.doneMs + WINDOW_MS < write.beganMs)
        earlier.state = "durable";
  }

  /** A flush or a close has resolved. */
  flushed(beganAt: number): void {
    for (const write of this.#writes.values())
      if (write.state === "unflushed" && write.doneAt < beganAt) write.state = "durable";
  }

  /** A snapshot was taken. Each earlier write is lost by now, or is in it for good (W26). */
  cut(beganAt: number): void {
    this.flushed(beganAt);
    for (const write of this.#writes.values())
      if (write.doneAt < beganAt) write.decidedAt = Math.min(write.decidedAt, this.now());
  }

  /** The power is lost, or a write-back fails. */
  struck(loss: Loss): void {
    const { nowMs, isPunctual } = this.#options;
    this.#failedMs = loss === "write-back" ? nowMs() : -Infinity;
    for (const write of this.#writes.values()) {
      if (write.state === "unflushed")
        write.state = isPunctual && write.doneMs + WINDOW_MS < nowMs() ? "durable" : "exposed";
      if (loss === "power") write.decidedAt = Math.min(write.decidedAt, this.now());
    }
  }

  /** Judges a read that has just ended. */
  read(beganAt: number, found: Found): void {
    for (const [key, name] of found) {
      const seen = this.#named(key, name);
      if (seen !== undefined) this.#saw(seen, key, beganAt);
      for (const write of this.#writesOf(key))
        if (write.doneAt < beganAt && write.beganAt > (seen?.doneAt ?? 0))
          this.#lose(write, `${key} holds ${name ?? "nothing"}`);
    }
  }

  /** Judges the content of a snapshot whose call lay between these positions. */
  readSnapshot(beganAt: number, endedAt: number, found: Found): void {
    this.read(beganAt, found);
    for (const [key, name] of found) {
      const seen = this.#named(key, name);
      if (seen === undefined) continue;
      if (seen.beganAt > endedAt) this.#options.complain(`a snapshot has the later write ${name}`);
      if (seen.lostAt < Infinity) this.#options.complain(`a snapshot has the lost write ${name}`);
      seen.state = "durable";
    }
  }

  #saw(write: JudgedWrite, key: string, beganAt: number): void {
    const hasSurvived = write.decidedAt < beganAt;
    if (write.lostAt < (hasSurvived ? Infinity : beganAt))
      this.#options.complain(`${key} holds ${write.name}, but a part of it or a write that it read was lost`);
    this.#done(write);
    if (hasSurvived) write.state = "durable";
  }

  #done(write: JudgedWrite): void {
    if (write.doneAt < Infinity) return;
    write.doneAt = this.now();
    write.doneMs = this.#options.nowMs();
  }

  #lose(write: JudgedWrite, evidence: string): void {
    if (write.lostAt < Infinity) return;
    write.lostAt = this.now();
    const { name, durability, state, doneMs } = write;
    if (doneMs === Infinity) return;
    if (state === "exposed") this.#options.count("relaxed write lost");
    else
      this.#options.complain(
        `the ${durability} write ${name} of ${doneMs.toFixed(0)} ms was ${state}, and is lost: ${evidence}`,
      );
    for (const reader of write.readers) this.#lose(reader, `it has read the lost ${name}`);
  }

  #named(key: string, name: string | undefined): JudgedWrite | undefined {
    if (name === undefined) return undefined;
    const write = this.#writes.get(name);
    if (write?.keys.includes(key) !== true)
      this.#options.complain(`${key} holds ${name}, which nobody put there`);
    return write;
  }

  #writesOf(key: string): JudgedWrite[] {
    const writes = this.#ofKey.get(key) ?? [];
    this.#ofKey.set(key, writes);
    return writes;
  }
}
