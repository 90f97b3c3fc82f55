/* The internal settings of an opening, and the state that its attempts share. */
import { type Cancel, CancelledError, signalWithin } from "@holdfast/environment/internal";
import type { Awaited, Member, OpenMemberOptions, openReadOnly, Receipts } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node";
import { OpenTimeoutError } from "@holdfast/volume";
import type { ServerThread } from "../threads/server/server-thread.ts";
import type { VolumePort } from "../volume-port.ts";
import type { OpenVolumeOptions } from "./options.ts";
import { type Permit, takePermit } from "./permit.ts";
import { watchOpening } from "./watch.ts";

/** Internal settings beyond the user's options. An ordinary opening sets none of them. */
export interface OpeningPlan extends Pick<
  OpenMemberOptions,
  "fencesFirst" | "givesUpJournals" | "grower" | "growthRoom" | "keepsFormat" | "waitObserver"
> {
  /** The volume grows to this many blocks before this process needs any. */
  readonly growsToBlocks?: bigint | undefined;
  /** Members of another release that count as ended, so that this opening does not check whether they are still running. */
  readonly endedMembers?: ReadonlySet<bigint> | undefined;
  /** Replaces the function with which a read-only opening reads the volume. */
  readonly read?: typeof openReadOnly;
  /** When the time limit began, if that was before this opening. */
  readonly beganMs?: number;
  /**
   * The member runs no timers while it is idle, if other processes can wake it (docs/internals/protocols/election.md).
   * With `isPrivate`, it listens on no socket.
   */
  readonly rest?: { readonly isPrivate: boolean };
  /** If true, the opening first takes a permit, so that only a few processes open a folder at a time. */
  readonly takesTurn?: boolean;
  readonly remedies?: readonly AutomaticRemedy[];
  /** The records of the last writes of this process's evicted members (receipts). */
  readonly receipts?: Receipts | undefined;
  /** Keeps the server's thread across memberships. `withRoom` grows the volume and retries if the thread's opening finds no space. */
  readonly threadKeeper?: {
    readonly thread: ServerThread;
    readonly withRoom: (volume: VolumePort, open: () => Promise<boolean>) => Promise<boolean>;
    /** Resolves when the growth under way has ended. */
    readonly grown?: () => Promise<void>;
  };
  /** Replaces the real wall clock, for a private volume. */
  readonly wallMs?: () => number;
  readonly onMember?: (member: Member) => void;
}

/** Recovers from one kind of failure during one opening. Each remedy limits its own retries. */
export interface AutomaticRemedy {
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
  /** A remedy may change the plan for the next attempt. */
  plan: OpeningPlan;
  readonly #untilMs: number;
  #awaited: (() => Awaited) | undefined;
  #unwatch: Cancel | undefined;
  #permit: Permit | undefined;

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

  /** Records what the opening is now waiting for, so that a long wait can be reported. */
  readonly awaits = (what: string | (() => Awaited)): void => {
    const awaited = typeof what === "string" ? () => ({ text: what, isBlocked: false }) : what;
    this.#awaited = awaited;
    if (this.options.readOnly !== true)
      this.#unwatch ??= watchOpening(this.url, this.options.log, () => (this.#awaited ?? awaited)());
  };

  /**
   * Makes the error for an opening that was cancelled or has timed out, once {@link signal} has aborted. `awaited` says
   * what it was waiting for.
   */
  givenUp(awaited: string, cause?: Error): Error {
    const { signal, openTimeoutMs = Infinity } = this.options;
    return signal?.aborted === true
      ? new CancelledError(`opening the volume, which waited for ${awaited},`, { cause: signal.reason })
      : new OpenTimeoutError(openTimeoutMs, awaited, cause === undefined ? {} : { cause });
  }

  /** Waits for a permit if the plan needs one and none is held. The wait takes at most half of the remaining time. */
  async enter(): Promise<void> {
    if (this.plan.takesTurn !== true || this.options.readOnly === true || this.#permit !== undefined) return;
    this.awaits("its turn: other processes are opening it, and report what they are waiting for");
    this.#permit = await takePermit(this.url, this.options, this.leftMs / 2);
    this.#endWatch();
  }

  /** Releases the permit to open the folder, and stops reporting what the opening waits for until its next attempt. */
  async stepAside(): Promise<void> {
    const permit = this.#permit;
    this.#permit = undefined;
    this.#endWatch();
    await permit?.end();
  }

  #endWatch(): void {
    this.#unwatch?.();
    this.#unwatch = undefined;
  }
}
