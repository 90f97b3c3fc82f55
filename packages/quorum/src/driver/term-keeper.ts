/*
 * Prepares the slots for future terms while a server is serving, so that terms never run out.
 */
import { type BlockExtent, blockOffset, invariant } from "@holdfast/environment";
import { concatBytes } from "@holdfast/environment/stable";
import { countIds } from "../block-reading.ts";
import type { Leadership } from "../leadership.ts";
import {
  type BlockRun,
  endIn,
  Preparation,
  type PreparationEffect,
  type PreparationEvent,
  recordRanges,
  type Winner,
} from "../preparation.ts";
import type { QuorumRegion } from "../region.ts";
import {
  beginning,
  isRunningShort,
  type KeepingStep,
  keepingStep,
  prepared,
  readyArea,
} from "../term-keeping.ts";
import type { TermLimits } from "../term-limits.ts";
import { type ExtentWish, extentWish, moveTo } from "../term-move.ts";
import { type IoPorts, performRead } from "./block-io.ts";

/** Provides new extents for term slots. */
export interface TermSpace {
  /** Resolves when a commit has granted the blocks to this server; undefined: there is no room. */
  take(wish: ExtentWish): Promise<BlockExtent | undefined>;
  /** Commits these limits. The same record reserves the blocks for slots permanently. */
  keep(terms: TermLimits): Promise<void>;
}

/** Options of a {@link TermKeeper}. */
export interface TermKeeperOptions {
  readonly region: QuorumRegion;
  readonly rid: bigint;
  readonly leadership: Pick<Leadership, "term" | "terms" | "limit">;
  /** Commits the limits that were passed to {@link Leadership.limit}. */
  readonly commit: () => Promise<void>;
  /** Returns the terms of those winners whose end is confirmed: they have no write in flight and will issue none. */
  readonly endsOf: (winners: readonly Winner[]) => Promise<ReadonlySet<bigint>>;
  readonly space: TermSpace;
  /** Called before each write to slots. If it throws, the step ends without further writes. */
  readonly beforeWrite?: () => void;
}

/** The state after a step. */
export type KeepingState =
  /** The next step may follow at once. */
  | "more"
  /** All other banks are held, or no slot is free, and the terms have not moved: look again later. */
  | "waits"
  /** Nothing is to be done in this term any more. */
  | "done";

/** Slots that are prepared at once: a quarter of a MiB in each of three places. */
const SLOTS_AT_ONCE = 32;

/** Keeps terms available during one leadership. */
export class TermKeeper {
  readonly #options: TermKeeperOptions;
  readonly #ports: IoPorts;
  #mayStillLand = false;
  /** True if a commit of limits was refused. No step may rely on them yet. */
  #hasUncommittedLimits = false;

  constructor(options: TermKeeperOptions, ports: IoPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /**
   * Does one step.
   *
   * @throws what a commit throws; DeviceError when slots could not be written, see {@link mayStillLand}.
   */
  async step(): Promise<KeepingState> {
    if (this.#hasUncommittedLimits) return this.#say(this.#terms);
    const step = this.#next();
    switch (step?.type) {
      case undefined:
      case "done":
        return "done";
      case "say":
        return this.#say(step.terms);
      case "begin":
        return this.#begin(step.preparers);
      case "prepare":
        await this.#prepare(step.first, step.last);
        return "more";
      case "worn":
        if (await this.#move()) return "more";
        if (step.isUsable) return this.#say(step.terms);
        this.#options.leadership.limit(step.terms);
        return "waits";
    }
  }

  /** True if a write to slots has failed: it may still land, so this server must not sign out. */
  get mayStillLand(): boolean {
    return this.#mayStillLand;
  }

  /** True if the next step writes to slots. */
  get isPreparing(): boolean {
    return this.#next()?.type === "prepare";
  }

  #next(): KeepingStep | undefined {
    const { region, leadership } = this.#options;
    const { term, terms } = leadership;
    return terms === undefined ? undefined : keepingStep(region, term, terms, SLOTS_AT_ONCE);
  }

  get #terms(): TermLimits {
    const { terms } = this.#options.leadership;
    invariant(terms !== undefined, "the record says how far terms may go");
    return terms;
  }

  async #say(terms: TermLimits): Promise<KeepingState> {
    this.#hasUncommittedLimits = true;
    this.#options.leadership.limit(terms);
    await this.#options.commit();
    this.#hasUncommittedLimits = false;
    return "more";
  }

  async #begin(preparers: readonly bigint[]): Promise<KeepingState> {
    const { region, leadership } = this.#options;
    const { term } = leadership;
    const terms = this.#terms;
    const over = new Set<bigint>();
    for (const preparer of preparers) if (await this.#isOver(preparer)) over.add(preparer);
    const begun = beginning(region, term, terms, over);
    if (begun !== undefined) return this.#say(begun);
    // A holder's end may be confirmed at any moment, whereas an extent is taken permanently.
    return isRunningShort(region, term, terms) && (await this.#move()) ? "more" : "waits";
  }

  /** Resolves with false if no extent is available (T7). */
  async #move(): Promise<boolean> {
    const { region, space } = this.#options;
    const wish = extentWish(region, this.#terms);
    const extent = wish === undefined ? undefined : await space.take(wish);
    if (extent === undefined) return false;
    const { runs, terms } = moveTo(region, this.#terms, extent);
    for (const run of runs) await this.#write([run]);
    await space.keep(terms);
    return true;
  }

  async #isOver(term: bigint): Promise<boolean> {
    const { region, endsOf } = this.#options;
    const area = readyArea(region, this.#terms);
    const ranges = recordRanges(area, term);
    const { blocks } = await performRead({ type: "read-blocks", id: 1, ranges, attempt: 1 }, this.#ports);
    const end = endIn(area, term, blocks);
    return typeof end === "object" ? (await endsOf([end])).has(term) : end === "over";
  }

  async #prepare(first: bigint, last: bigint): Promise<void> {
    const { rid, leadership } = this.#options;
    const terms = this.#terms;
    const region = readyArea(this.#options.region, terms);
    const preparation = new Preparation({ region, rid, first, last, since: terms.since }, countIds());
    let event: PreparationEvent = { type: "start" };
    for (;;) {
      const [effect]: readonly PreparationEffect[] = preparation.handle(event);
      invariant(effect !== undefined, "a preparation has one effect at a time");
      if (effect.type === "prepared") {
        leadership.limit(prepared(terms, last, effect.freeCount));
        return;
      }
      event = await this.#perform(effect);
    }
  }

  async #perform(effect: Exclude<PreparationEffect, { type: "prepared" }>): Promise<PreparationEvent> {
    switch (effect.type) {
      case "read-blocks":
        return performRead(effect, this.#ports);
      case "write-runs":
        await this.#write(effect.runs);
        return { type: "runs-written", id: effect.id };
      case "ask-for-ends":
        return { type: "ends", terms: await this.#options.endsOf(effect.winners) };
    }
  }

  async #write(runs: readonly BlockRun[]): Promise<void> {
    const { device } = this.#ports;
    this.#options.beforeWrite?.();
    const writes = runs.map(({ address, blocks }) =>
      device.write(blockOffset(address), concatBytes(blocks), { isDurable: true }),
    );
    const results = await Promise.allSettled(writes);
    for (const result of results) {
      if (result.status === "fulfilled") continue;
      this.#mayStillLand = true;
      throw result.reason;
    }
  }
}
