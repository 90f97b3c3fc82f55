/*
 * Notifies the connected members during a long wait for a silent member, so that their errors can explain why they got no lock.
 *
 * With the default timeouts no wait is that long, so no notice is sent.
 */
import type { Cancel } from "@holdfast/environment";
import type { LongWait } from "@holdfast/volume";
import type { CoreContext } from "../core-context.ts";

/** A wait counts as long once its remaining time has been at least this many milliseconds. */
const LONG_MS = 5000;

/** Pause between two notices, in milliseconds. */
const NOTICE_EVERY_MS = 250;

/** Options of {@link LongWaits}. */
export interface LongWaitsOptions extends Pick<CoreContext, "clock" | "roster" | "onFatal"> {
  /** True while something waits for this member. */
  readonly isWanted: (rid: bigint) => boolean;
  readonly nameOf: (rid: bigint) => Promise<string>;
  /** True if the member's process lives on this host. */
  readonly livesHere: (rid: bigint) => Promise<boolean>;
  /** Sends the notice to a member. */
  readonly tell: (rid: bigint, wait: LongWait) => Promise<void>;
}

/** The long waits of one server. */
export class LongWaits {
  readonly #options: LongWaitsOptions;
  /** Members whose wait is long. */
  #long: ReadonlySet<bigint> = new Set();
  /** Members that have not answered their last notice. They get no further one. */
  readonly #unanswered: Set<bigint> = new Set();
  #cancelTimer: Cancel | undefined;
  #isClosed = false;

  constructor(options: LongWaitsOptions) {
    this.#options = options;
  }

  /** The wait for a member has begun. */
  watch(): void {
    if (this.#isClosed || this.#cancelTimer !== undefined) return;
    const { clock, onFatal } = this.#options;
    this.#cancelTimer = clock.at(clock.now() + NOTICE_EVERY_MS, () => {
      this.#cancelTimer = undefined;
      this.#tellAll().catch(onFatal);
    });
  }

  /** The long wait that holds others up now, if any. */
  async current(): Promise<LongWait | undefined> {
    const { clock, roster, isWanted, nameOf, livesHere } = this.#options;
    const nowMs = clock.now();
    const long = [...roster.awaited()].filter(
      ([rid, dueMs]) => this.#long.has(rid) || dueMs - nowMs >= LONG_MS,
    );
    this.#long = new Set(long.map(([rid]) => rid));
    const [longest, ...others] = long
      .filter(([rid]) => roster.unreported.has(rid) || roster.isBarred(rid) || isWanted(rid))
      .filter(([rid]) => !roster.isConnected(rid) || roster.isBarred(rid))
      .toSorted(([, a], [, b]) => b - a);
    if (longest === undefined) return undefined;
    const [rid, dueMs] = longest;
    const remainingMs = Math.max(0, Math.ceil(dueMs - nowMs));
    const wait = { rid, name: await nameOf(rid), remainingMs, othersCount: others.length };
    for (const [awaited] of [longest, ...others])
      if (await livesHere(awaited)) return { ...wait, livesHere: true };
    return wait;
  }

  /** The reign is over. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
  }

  async #tellAll(): Promise<void> {
    const { roster, tell, onFatal } = this.#options;
    const wait = await this.current();
    if (this.#long.size > 0) this.watch();
    if (wait === undefined || this.#isClosed) return;
    for (const rid of roster.connectedMembers()) {
      if (roster.isBarred(rid) || this.#unanswered.has(rid)) continue;
      this.#unanswered.add(rid);
      tell(rid, wait).then(() => this.#unanswered.delete(rid), onFatal);
    }
  }
}
