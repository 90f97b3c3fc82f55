/* What an opening does beyond the user's options, and what its attempts share. */
import { type Cancel, CancelledError, signalWithin } from "@holdfast/environment/internal";
import type { Awaited, Member, OpenMemberOptions, openReadOnly, Receipts } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node";
import { OpenTimeoutError } from "@holdfast/volume";
import type { ServerThread } from "../threads/server/server-thread.ts";
import type { Volume } from "../volume.ts";
import type { OpenVolumeOptions } from "./options.ts";
import { type Turn, takeTurn } from "./turn.ts";
import { watchOpening } from "./watch.ts";

/** An ordinary opening has none of these. */
export interface OpeningPlan extends Pick<
  OpenMemberOptions,
  "fencesFirst" | "givesUpJournals" | "grower" | "growthRoom"
> {
  /** The volume grows to so many blocks before this process needs any. */
  readonly growsToBlocks?: bigint | undefined;
  /** How a read-only opening reads the volume, if not as `openVolume` does. */
  readonly read?: typeof openReadOnly;
  /** When the time limit began, if that was before this opening. */
  readonly beganMs?: number;
  /** The member rests if others can wake it (docs/protocols/election.md). A private one listens on no socket. */
  readonly rest?: { readonly isPrivate: boolean };
  /** True for the volume of a folder: processes open it a few at a time. */
  readonly takesTurn?: boolean;
  readonly remedies?: readonly Remedy[];
  /** Those of the former memberships. */
  readonly receipts?: Receipts | undefined;
  /** Its thread outlasts a lost membership. `withRoom` repeats the thread's opening on a larger volume. */
  readonly threadKeeper?: {
    readonly thread: ServerThread;
    readonly withRoom: (volume: Volume, open: () => Promise<boolean>) => Promise<boolean>;
    /** Resolves when the growth under way has ended. */
    readonly grown?: () => Promise<void>;
  };
  /** In place of the real wall clock, for a private volume. */
  readonly wallMs?: () => number;
  readonly onMember?: (member: Member) => void;
}

/** Mends one kind of failure of one opening. It limits its own attempts. */
export interface Remedy {
  /** Runs before each attempt. */
  prepare?(opening: Opening): Promise<void>;
  /** Resolves with true if the next attempt may succeed, and with false for an error that it cannot mend. */
  mend(error: unknown, opening: Opening): Promise<boolean>;
}

/** One opening, from its call to its end. */
export class Opening {
  readonly url: string;
  readonly options: OpenVolumeOptions;
  /** Aborts at the time limit, or when the caller gives up. */
  readonly signal: AbortSignal;
  /** A remedy may change it for the next attempt. */
  plan: OpeningPlan;
  readonly #untilMs: number;
  #awaited: (() => Awaited) | undefined;
  #unwatch: Cancel | undefined;
  #turn: Turn | undefined;

  constructor(url: string, options: OpenVolumeOptions, plan: OpeningPlan) {
    const { openTimeoutMs = Infinity, signal } = options;
    this.url = url;
    this.options = options;
    this.plan = plan;
    this.#untilMs = (plan.beganMs ?? nodeClock.now()) + openTimeoutMs;
    this.signal = signalWithin(this.leftMs, signal);
  }

  /** The time until the limit, in milliseconds. */
  get leftMs(): number {
    return Math.max(0, this.#untilMs - nodeClock.now());
  }

  /** Takes what the opening waits for from now on. A long wait is reported. */
  readonly awaits = (what: string | (() => Awaited)): void => {
    const awaited = typeof what === "string" ? () => ({ text: what, isBlocked: false }) : what;
    this.#awaited = awaited;
    if (this.options.isReadOnly !== true)
      this.#unwatch ??= watchOpening(this.url, this.options.log, () => (this.#awaited ?? awaited)());
  };

  /** The error once {@link signal} has aborted. */
  givenUp(awaited: string, cause?: Error): Error {
    const { signal, openTimeoutMs = Infinity } = this.options;
    return signal?.aborted === true
      ? new CancelledError(`opening the volume, which waited for ${awaited},`, { cause: signal.reason })
      : new OpenTimeoutError(openTimeoutMs, awaited, cause === undefined ? {} : { cause });
  }

  /** Waits for a turn, if the plan needs one and the opening has none. That takes at most half of the time that is left. */
  async enter(): Promise<void> {
    if (this.plan.takesTurn !== true || this.options.isReadOnly === true || this.#turn !== undefined) return;
    this.awaits("its turn: other processes are opening it, and report what they are waiting for");
    this.#turn = await takeTurn(this.url, this.options, this.leftMs / 2);
    this.#endWatch();
  }

  /** Gives its turn back and reports no wait, until the next attempt. */
  async stepAside(): Promise<void> {
    const turn = this.#turn;
    this.#turn = undefined;
    this.#endWatch();
    await turn?.end();
  }

  #endWatch(): void {
    this.#unwatch?.();
    this.#unwatch = undefined;
  }
}
