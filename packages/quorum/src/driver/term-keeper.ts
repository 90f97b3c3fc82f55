/*
 * Prepares the slots that terms will be won in next, while a server serves: so terms never run out.
 */
import { blockOffset, invariant } from "@holdfast/environment";
import { countIds } from "../block-reading.ts";
import type { Leadership } from "../leadership.ts";
import {
  endIn,
  Preparation,
  type PreparationEffect,
  type PreparationEvent,
  recordRanges,
  type Winner,
  type WriteRuns,
} from "../preparation.ts";
import type { QuorumRegion } from "../region.ts";
import { beginning, type KeepingStep, keepingStep, prepared } from "../term-keeping.ts";
import { type IoPorts, performRead } from "./block-io.ts";

/** What keeping terms needs. */
export interface TermKeeperOptions {
  readonly region: QuorumRegion;
  readonly rid: bigint;
  readonly leadership: Pick<Leadership, "term" | "terms" | "limit">;
  /** Commits what {@link Leadership.limit} was told. */
  readonly commit: () => Promise<void>;
  /** The terms of those of these winners whose end is confirmed: no write of them is under way, or ever will be. */
  readonly endsOf: (winners: readonly Winner[]) => Promise<ReadonlySet<bigint>>;
  /** Called before each write to slots; what it throws ends the step with nothing more written. */
  readonly beforeWrite?: () => void;
}

/** How it stands with the terms. */
export type KeepingState =
  /** The next step may follow at once. */
  | "more"
  /** All other banks are held, or no slot is free: look again later. */
  | "waits"
  /** Nothing is to be done in this term any more. */
  | "done";

/** Slots that are prepared at once: a quarter of a MiB in each of three places. */
const SLOTS_AT_ONCE = 32;

/** Keeps the terms of one reign. */
export class TermKeeper {
  readonly #options: TermKeeperOptions;
  readonly #ports: IoPorts;
  #mayStillLand = false;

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
      case "retry":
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

  async #say(terms: NonNullable<Leadership["terms"]>): Promise<KeepingState> {
    this.#options.leadership.limit(terms);
    await this.#options.commit();
    return "more";
  }

  async #begin(preparers: readonly bigint[]): Promise<KeepingState> {
    const { region, leadership } = this.#options;
    const { term, terms } = leadership;
    invariant(terms !== undefined, "the record says how far terms may go");
    const over = new Set<bigint>();
    for (const preparer of preparers) if (await this.#isOver(preparer)) over.add(preparer);
    const begun = beginning(region, term, terms, over);
    return begun === undefined ? "waits" : this.#say(begun);
  }

  async #isOver(term: bigint): Promise<boolean> {
    const { region, endsOf } = this.#options;
    const ranges = recordRanges(region, term);
    const { blocks } = await performRead({ type: "read-blocks", id: 1, ranges, attempt: 1 }, this.#ports);
    const end = endIn(region, term, blocks);
    return typeof end === "object" ? (await endsOf([end])).has(term) : end === "over";
  }

  async #prepare(first: bigint, last: bigint): Promise<void> {
    const { region, rid, leadership } = this.#options;
    const { terms } = leadership;
    invariant(terms !== undefined, "the record says how far terms may go");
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
        await this.#write(effect);
        return { type: "runs-written", id: effect.id };
      case "ask-for-ends":
        return { type: "ends", terms: await this.#options.endsOf(effect.winners) };
    }
  }

  async #write({ runs }: WriteRuns): Promise<void> {
    const { device } = this.#ports;
    this.#options.beforeWrite?.();
    const writes = runs.map(({ address, blocks }) =>
      device.write(blockOffset(address), joined(blocks), { isDurable: true }),
    );
    const results = await Promise.allSettled(writes);
    for (const result of results) {
      if (result.status === "fulfilled") continue;
      this.#mayStillLand = true;
      throw result.reason;
    }
  }
}

function joined(blocks: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(blocks.reduce((sum, block) => sum + block.length, 0));
  let offset = 0;
  for (const block of blocks) {
    bytes.set(block, offset);
    offset += block.length;
  }
  return bytes;
}
