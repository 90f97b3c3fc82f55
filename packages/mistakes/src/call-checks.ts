/*
 * Checks the calls of a program's handle for mistakes, before they have any effect. `open`, collections, queues, `openVolume` and clients
 * share these checks. The handles that Holdfast and its adapters use themselves have none.
 */
import {
  type IndependenceOptions,
  type Mistake,
  mistakeInLifetime,
  mistakeInRange,
  refusalOf,
} from "@holdfast/datasets/internal";
import { type HandleOf, refusalIn } from "./bypasses.ts";
import { refusalInMigration } from "./migration-calls.ts";
import { running } from "./running-functions.ts";
import type { WatchedBodies } from "./watched-bodies.ts";

/** What the checks of all handles of one database, volume or client share. */
export interface Surroundings {
  readonly bodies: WatchedBodies;
  /** The clock by which items expire. */
  readonly clock: { wallMs(): number };
}

/** The handle whose calls are checked. */
export interface CheckedHandle extends IndependenceOptions {
  readonly of: HandleOf;
  /** Present for a collection. */
  readonly name?: string;
  /** Finds the mistake of making a call in the handle's encoding. */
  readonly inEncoding?: ((call: string) => Mistake | undefined) | undefined;
}

/** The checks of one handle. Each throws a `TypeError` with the code of the mistake. */
export class CallChecks {
  readonly bodies: WatchedBodies;
  readonly #clock: Surroundings["clock"];
  readonly #handle: CheckedHandle;

  constructor({ bodies, clock }: Surroundings, handle: CheckedHandle) {
    this.bodies = bodies;
    this.#clock = clock;
    this.#handle = handle;
  }

  /** Checks a call that is not made through a transaction. */
  plain(call: string, options?: unknown): void {
    // A cached read is so short that each look at the tracer counts.
    if (running.getStore() === undefined) return this.#checkArguments(call, options);
    const run = this.bodies.calling;
    if (run !== undefined) {
      const { of, independent } = this.#handle;
      // Objects have no place in the order of calls, so they cannot wait for the write that runs confined code.
      if (independent !== true || (run.isConfined && of !== "store")) throw refusalIn(run, call, of);
    }
    this.given(call, options);
  }

  /** Refuses a call from code that a write waits for, such as a validator. */
  unconfined(call: string): void {
    const run = this.bodies.calling;
    if (run?.isConfined === true) throw refusalIn(run, call, this.#handle.of);
  }

  /** Checks the encoding that a call uses, and its options. For a batch, `options` is the array of its changes. */
  given(call: string, options?: unknown): void {
    const refusal = refusalInMigration(call, this.bodies, this.#handle.name);
    if (refusal !== undefined) throw refusal;
    this.#checkArguments(call, options);
  }

  #checkArguments(call: string, options: unknown): void {
    if (Array.isArray(options)) for (const change of options) this.#refuse(call, this.#inLifetime(change));
    else if (typeof options === "object" && options !== null)
      this.#refuse(
        call,
        this.#inLifetime(options) ?? mistakeInRange(options, call === "deleteRange" ? "delete" : "read"),
      );
    this.#refuse(call, this.#handle.inEncoding?.(call));
  }

  #inLifetime(given: unknown): Mistake | undefined {
    return typeof given === "object" && given !== null ? mistakeInLifetime(given, this.#clock) : undefined;
  }

  #refuse(call: string, mistake: Mistake | undefined): void {
    if (mistake !== undefined) throw refusalOf(mistake, `${call}()`);
  }
}
