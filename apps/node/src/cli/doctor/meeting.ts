/*
 * The meeting of the doctors of several hosts, through the disk alone. No doctor joins the volume: on a disk with a cache for each host,
 * two members would both serve, and destroy it.
 *
 *   1. Gather: write cards until enough hosts are seen to change theirs.
 *   2. Race: write and read without a pause, which shows stale reads and compares the clocks.
 *   3. Trials: one doctor at a time times its requests.
 *   4. Part: tell each other the results.
 *
 * Each wait ends: the gathering and the race have a time limit, and a silent peer is given up.
 */
import { type BlockDevice, type Clock, type Random, sleep } from "@holdfast/environment";
import { type Card, CARDS_COUNT, type Place, Step } from "./card.ts";
import { CardBoard } from "./card-board.ts";
import { DRIFT_MAX, isWithin, type Stamp } from "./clock-comparison.ts";
import { Peer } from "./peer.ts";

/** Options of a {@link Meeting}. */
export interface MeetingOptions {
  readonly fsid: bigint;
  readonly place: Place;
  /** The number of hosts to wait for, including this one. */
  readonly hostsCount: number;
  /** The time limit of the gathering. */
  readonly waitMs: number;
  readonly signal: AbortSignal;
}

/** The ports of a {@link Meeting}. */
export interface MeetingPorts {
  readonly device: BlockDevice;
  readonly clock: Clock;
  readonly random: Random;
  /** Dials another doctor, within a time limit. */
  dial(other: Place): Promise<Peer["dial"]>;
}

/** The latencies that one timing trial has measured. */
export interface Trial {
  /** A durable write, after the other hosts have written. */
  readonly firstWriteMs: number;
  /** A second durable write, directly after the first. */
  readonly secondWriteMs: number;
  readonly readMs: number;
}

/** The observations of a meeting. */
export interface Observations {
  readonly peers: readonly Peer[];
  /** Recent cards of doctors that took no part. `isRunning` if the card was seen to change. */
  readonly outsiders: readonly { readonly card: Card; readonly isRunning: boolean }[];
  readonly trials: readonly Trial[];
}

/** Enough trials that a few delays from unrelated load do not change the verdict. */
const TRIALS_COUNT = 12;

/** The race ends after this many exchanges with each peer, once the clocks are compared. */
const EXCHANGES_COUNT = 100;

/** Comparing clock rates takes about a hundred times as long as one exchange. This suffices for a disk with 50 ms a request. */
const RACE_MS_MAX = 30_000;

/** The mean pause between two cards of the gathering, as between a voter's hints. */
const GATHERING_PAUSE_MS = 100;

/** The first polling interval of a wait. It grows up to `GATHERING_PAUSE_MS`. */
const POLL_MS = 10;

/** A waiting doctor writes only this often, because its writes disturb another doctor's timing trial. */
const SIGN_OF_LIFE_MS = 5000;

/** A peer without a new card for this long is given up. */
const SILENCE_MS = 30_000;

/** A finished doctor keeps its card in place this long for a finished peer that does not answer. */
const PARTING_MS = 5000;

/** A card that was this old when the doctor began belongs to an earlier examination. */
const RECENT_MS = 60_000;

/** One doctor's part in a meeting. */
export class Meeting {
  readonly #options: MeetingOptions;
  readonly #ports: MeetingPorts;
  readonly #board: CardBoard;
  readonly #id: bigint;
  readonly #beganMs: number;
  readonly #peers: Map<bigint, Peer> = new Map();
  /** The latest card of another doctor in each block. */
  readonly #others: Map<number, { readonly card: Card; readonly isRunning: boolean }> = new Map();
  readonly #writes: Stamp[] = [];
  readonly #trials: Trial[] = [];
  #step: number = Step.gathering;
  #diallingCount = 0;
  #dialFailure: { readonly error: unknown } | undefined;

  constructor(options: MeetingOptions, ports: MeetingPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#board = new CardBoard(options.fsid, ports);
    this.#id = ports.random.u64();
    this.#beganMs = ports.clock.now();
  }

  /** @throws {@link DeviceError} when a request fails, {@link VolumeError} when the disk has other data. */
  async hold(): Promise<Observations> {
    await this.#gather();
    await this.#race();
    await this.#runTrials();
    await this.#part();
    // Read once more: of two doctors that did not wait for each other, at least one now finds the other's card.
    await this.#read();
    const wallMs = this.#ports.clock.wallMs();
    const isRecent = (card: Card): boolean => Math.abs(wallMs - card.wallMs) < this.#nowMs + RECENT_MS;
    const outsiders = [...this.#others.values()].filter(
      ({ card, isRunning }) => !this.#peers.has(card.id) && (isRunning || isRecent(card)),
    );
    return { peers: [...this.#peers.values()], outsiders, trials: this.#trials };
  }

  get #nowMs(): number {
    return this.#ports.clock.now() - this.#beganMs;
  }

  get #present(): readonly Peer[] {
    return [...this.#peers.values()].filter(({ absence }) => absence === undefined);
  }

  async #gather(): Promise<void> {
    const { place, hostsCount, waitMs } = this.#options;
    const isComplete = (): boolean =>
      new Set([place.host, ...this.#present.map(({ card }) => card.host)]).size >= hostsCount;
    await this.#read();
    this.#board.move();
    while (!isComplete() && this.#nowMs < waitMs) {
      // Write durably, so that the card gets through a write-back cache and a later doctor can name this host.
      await this.#write({ isDurable: true });
      await this.#pause(GATHERING_PAUSE_MS / 2 + (this.#ports.random.u32() % GATHERING_PAUSE_MS));
      await this.#read();
      if ((this.#board.ownCard?.id ?? this.#id) !== this.#id) this.#board.move();
    }
  }

  async #race(): Promise<void> {
    await this.#reach(Step.racing);
    await this.#waitFor(({ card }) => card.step >= Step.racing);
    const untilMs = this.#nowMs + RACE_MS_MAX;
    while (!this.#present.every(isExamined) && this.#nowMs < untilMs) await this.#round();
    await this.#reach(Step.trials);
    while (this.#present.some(({ card }) => card.step < Step.trials)) await this.#round();
  }

  async #runTrials(): Promise<void> {
    while (this.#trials.length < TRIALS_COUNT) {
      // Doctors run their trials in the order of their ids. A peer behind a cache is not waited for, since each trial could take seconds.
      await this.#waitFor(
        ({ card, isStale }) => isStale || card.step >= this.#step + (card.id < this.#id ? 1 : 0),
      );
      this.#trials.push({
        firstWriteMs: await this.#timed(() => this.#write({ isDurable: true })),
        secondWriteMs: await this.#timed(() => this.#write({ isDurable: true })),
        readMs: await this.#timed(() => this.#board.readOne()),
      });
      await this.#reach(this.#step + 1);
    }
  }

  async #part(): Promise<void> {
    await this.#waitUntil(() => this.#diallingCount === 0);
    if (this.#dialFailure !== undefined) throw this.#dialFailure.error;
    await this.#reach(Step.finished);
    const finalCounter = this.#writes.length;
    await this.#waitFor(({ card }) => card.step === Step.finished);
    // A hint may replace the final card before a peer has read it. So each doctor confirms what it has read.
    await this.#write({ isDurable: true });
    const untilMs = this.#nowMs + PARTING_MS;
    await this.#waitFor(({ note }) => (note?.saw ?? 0) >= finalCounter || this.#nowMs >= untilMs);
  }

  async #round(): Promise<void> {
    await this.#write({ isDurable: false });
    await this.#read();
    await this.#pause(1);
  }

  #reach(step: number): Promise<void> {
    this.#step = step;
    return this.#write({ isDurable: false });
  }

  #waitFor(isReady: (peer: Peer) => boolean): Promise<void> {
    return this.#waitUntil(() => this.#present.every(isReady));
  }

  async #waitUntil(isOver: () => boolean): Promise<void> {
    for (let pauseMs = POLL_MS; !isOver(); pauseMs = Math.min(pauseMs + 1, GATHERING_PAUSE_MS)) {
      await this.#pause(pauseMs);
      await this.#read();
      const isDue = this.#nowMs - (this.#writes.at(-1)?.nowMs ?? 0) >= SIGN_OF_LIFE_MS;
      if (isDue || this.#board.ownCard?.id !== this.#id) await this.#write({ isDurable: false });
    }
  }

  #write(options: { readonly isDurable: boolean }): Promise<void> {
    this.#options.signal.throwIfAborted();
    const { nowMs, wallMs } = this.#stamp();
    const counter = this.#writes.push({ nowMs, wallMs });
    const notes = this.#present.map(({ ownNote }) => ownNote);
    const times = { nowUs: Math.round(1000 * nowMs), wallMs };
    const card = { ...this.#options.place, ...times, id: this.#id, counter, step: this.#step, notes };
    return this.#board.write(card, options);
  }

  async #read(): Promise<void> {
    const cards = await this.#board.read();
    const reading = { id: this.#id, writes: this.#writes, stamp: this.#stamp() };
    for (const [index, card] of cards.entries()) {
      if (card === undefined || card.id === this.#id) continue;
      const peer = this.#peers.get(card.id) ?? this.#admit(card, index);
      if (peer?.absence === undefined) peer?.see(card, reading);
    }
    for (const peer of this.#present)
      if (peer.card.step !== Step.finished && reading.stamp.nowMs - peer.heardMs > SILENCE_MS)
        peer.absence = "silent";
  }

  /** Cards of earlier runs stay on the disk. Only a card that changes, or that names this doctor, belongs to a running one. */
  #admit(card: Card, index: number): Peer | undefined {
    const former = this.#others.get(index);
    const isRunning = former?.card.id === card.id && (former.isRunning || card.counter > former.card.counter);
    this.#others.set(index, { card, isRunning });
    const isInviting = card.notes.some(({ id }) => id === this.#id);
    const hasRoom = this.#step === Step.gathering && this.#peers.size < CARDS_COUNT;
    if (!hasRoom || !(isInviting || (isRunning && card.step === Step.gathering))) return undefined;
    const peer = new Peer(card, this.#nowMs);
    this.#peers.set(card.id, peer);
    this.#diallingCount += 1;
    void this.#ports
      .dial(card)
      .then(
        (dial) => (peer.dial = dial),
        (error: unknown) => (this.#dialFailure = { error }),
      )
      .finally(() => (this.#diallingCount -= 1));
    return peer;
  }

  async #timed(request: () => Promise<void>): Promise<number> {
    const beganMs = this.#nowMs;
    await request();
    return this.#nowMs - beganMs;
  }

  async #pause(ms: number): Promise<void> {
    await sleep(this.#ports.clock, ms);
    this.#options.signal.throwIfAborted();
  }

  #stamp(): Stamp {
    return { nowMs: this.#nowMs, wallMs: Math.max(0, Math.floor(this.#ports.clock.wallMs())) };
  }
}

/** True when a longer race would tell nothing more about a peer. */
function isExamined({ isStale, exchangesCount, clocks }: Peer): boolean {
  return isStale || (exchangesCount >= EXCHANGES_COUNT && isWithin(clocks.drift, DRIFT_MAX) !== undefined);
}
