/*
 * Runs the steps of leaving, which wait for other processes. Each step has a name, so that logs and errors can say what is awaited.
 * The time limit begins anew with each sign of progress (docs/internals/protocols/leaving.md).
 */
import {
  CancelledError,
  type Clock,
  errorClass,
  type ErrorClass,
  type ErrorOf,
  type Logger,
  onAbort,
} from "@holdfast/environment/internal";

/** Closing has made no progress for its time limit. */
export interface CloseTimeoutError extends ErrorOf<
  "ERR_HOLDFAST_CLOSE_TIMEOUT",
  { step: string; waitedMs: number }
> {}
export const CloseTimeoutError: ErrorClass<CloseTimeoutError> = errorClass(
  { name: "CloseTimeoutError", code: "ERR_HOLDFAST_CLOSE_TIMEOUT", category: "retry" },
  ({ step, waitedMs }) =>
    `closing the volume waited ${waitedMs} ms and stopped at the step "${step}": this member leaves without notifying the server; acknowledged writes are safe, and other members replay them`,
);

/** One step of leaving. */
export interface LeavingStep {
  /** The name of this step of leaving, by which the log says what is being waited for. */
  readonly name: string;
  readonly run: () => Promise<unknown>;
}

/** The time limit of leaving, and its log. */
export interface LeavingLimits {
  readonly clock: Clock;
  readonly log: Logger;
  /** The longest time without progress. */
  readonly waitMs: number;
  /** See `StallWatch.slowWritesCount`. */
  readonly slowWritesCount: () => number;
  /** The id of the oldest request that the server should answer; undefined if there is none, and "no server" without a server. */
  readonly awaited: () => number | "no server" | undefined;
  /** Cancels the wait. */
  readonly signal?: AbortSignal | undefined;
  /** Facts for the log about the server that this member waits for. */
  readonly facts: () => object;
}

/** The time between log lines about a wait. */
const REPORT_MS = 2000;

/** The time between two looks for progress. */
const LOOK_MS = 250;

/**
 * Runs the steps in order.
 *
 * @throws {@link CloseTimeoutError} after `waitMs` without progress; {@link CancelledError} when `signal` aborts. A running step then continues, and
 *   its outcome is ignored.
 * @throws the error of a step.
 */
export async function leaveInOrder(steps: readonly LeavingStep[], limits: LeavingLimits): Promise<void> {
  const { clock, log, waitMs, signal, facts } = limits;
  const since = clock.now();
  const over = Promise.withResolvers<never>();
  over.promise.catch(() => {});
  let current = "";
  const waitedMs = (): number => Math.round(clock.now() - since);
  const hasMoved = watchProgress(limits);
  let movedAt = since;
  let cancelLimit = armLimit();
  const unwatch = onAbort(signal, () =>
    over.reject(new CancelledError("closing the volume", { cause: signal?.reason })),
  );
  let cancelReport = armReport();
  try {
    for (const { name, run } of steps) {
      [current, movedAt] = [name, clock.now()];
      await Promise.race([over.promise, run()]);
    }
  } finally {
    cancelLimit();
    cancelReport();
    unwatch();
  }

  function armLimit(): () => void {
    return clock.at(Math.min(clock.now() + LOOK_MS, movedAt + waitMs), () => {
      if (hasMoved()) movedAt = clock.now();
      if (clock.now() < movedAt + waitMs) cancelLimit = armLimit();
      else over.reject(new CloseTimeoutError({ step: current, waitedMs: waitedMs() }));
    });
  }

  function armReport(): () => void {
    return clock.at(clock.now() + REPORT_MS, () => {
      log.warn(
        { event: "member.leave-waits", step: current, waitedMs: waitedMs(), ...facts() },
        "leaving the volume waits",
      );
      cancelReport = armReport();
    });
  }
}

/**
 * Returns a function that tells whether a slow write has ended, or a slow answer has come, since its last call. An answer is slow if two
 * looks have found it missing. Quick answers do not count, because those to renewals of the lease go on beside a wait that never ends.
 */
function watchProgress({ slowWritesCount, awaited }: LeavingLimits): () => boolean {
  let [writesCount, request, isSlow] = [slowWritesCount(), awaited(), false];
  return () => {
    const [nowCount, now] = [slowWritesCount(), awaited()];
    const hasMoved = nowCount > writesCount || (isSlow && now !== request && now !== "no server");
    [writesCount, request, isSlow] = [nowCount, now, now === request && typeof now === "number"];
    return hasMoved;
  };
}
