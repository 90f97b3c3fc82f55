/*
 * The boundary between a program and its handles, where a call is counted and traced, and its error is annotated.
 *
 * Below it, calls share commits and are retried, and the caller's context is lost. The handles that Holdfast uses itself have no reporter.
 */
import type { CallKind, CallMeter } from "@holdfast/item-store/internal";
import { pendingCalls } from "@holdfast/memory-budget";
import type { CallTarget, CallTelemetry, TracedCall } from "@holdfast/monitoring";
import { errorOfCall, outcomeOfCall } from "./call-errors.ts";

/** Where the calls on a location are reported. */
export interface Instruments {
  /** The meter of the latest membership. */
  readonly meter: CallMeter | undefined;
  /** Undefined unless the program uses OpenTelemetry. */
  readonly telemetry: CallTelemetry | undefined;
}

/** How the meter counts a call. The store itself counts reads, scans and locks, since those are not merged with other calls. */
export type Counting = Extract<CallKind, "write" | "transaction"> | "other";

/** Reports the calls of one handle. */
export class CallReporter {
  readonly #instruments: Instruments;
  readonly #target: CallTarget;

  constructor(instruments: Instruments, target: CallTarget) {
    this.#instruments = instruments;
    this.#target = target;
  }

  get isTraced(): boolean {
    return this.#instruments.telemetry !== undefined;
  }

  /**
   * Runs `work` as a counted and traced call. Throws synchronously if `work` does.
   * @param isAccepted - True for a call that must not be refused, however many others are pending.
   */
  run<R>(
    call: string,
    counting: Counting,
    work: (traced?: TracedCall) => Promise<R>,
    isAccepted = false,
  ): Promise<R> {
    const refusal =
      pendingCalls.weight < pendingCalls.limit || isAccepted
        ? undefined
        : pendingCalls.refusal(call, errorOfCall);
    if (refusal !== undefined) return refusal;
    const { meter, telemetry } = this.#instruments;
    const beganMs = counting === "other" ? undefined : meter?.begin();
    const traced = telemetry?.begin(call, this.#target);
    try {
      const outcome = work(traced);
      if (beganMs !== undefined && counting !== "other") void meter?.time(counting, beganMs, outcome);
      if (traced !== undefined) outcome.then(traced.succeed, traced.fail);
      return outcomeOfCall(call, outcome);
    } catch (error) {
      traced?.fail(error);
      throw errorOfCall(call, error);
    }
  }

  /** Reports a call that was answered from memory. */
  answered(call: string): void {
    this.#instruments.telemetry?.mark(call, this.#target);
  }

  /** Reports an iteration as one call, from its first step to its last one. */
  async *steps<T>(call: string, steps: AsyncIterable<T, void, void>): AsyncGenerator<T, void, void> {
    const traced = this.#instruments.telemetry?.begin(call, this.#target);
    try {
      yield* steps;
    } catch (error) {
      traced?.fail(error);
      throw errorOfCall(call, error);
    } finally {
      traced?.succeed();
    }
  }
}
