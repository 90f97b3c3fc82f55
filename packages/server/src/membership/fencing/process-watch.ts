/*
 * Watches the processes of awaited members, so that the server stops waiting for one that has exited.
 *
 * A killed process disappears shortly after its connections break. The watch therefore checks at once, then at growing intervals while the
 * member is awaited or away. If it proves nothing, the member's deadline decides.
 */
import { type Clock, defer, doubledPause, type Processes } from "@holdfast/environment/internal";
import { isProvenGone, type MemberProcess, type ProcessRecord } from "@holdfast/volume/internal";

/** Pause after the first check. */
const FIRST_LOOK_MS = 5;

/** Longest pause between two checks. */
const LOOKS_APART_MAX_MS = 160;

/** Pause between two checks of a member that is away: no request waits for it. */
const AWAY_LOOKS_APART_MS = 1000;

/** Up to this many watches run without an added delay. */
const PROMPT_WATCHES_MAX = 16;

/** Each watch beyond that number delays every check by this much. A new server watches all members, and needs its time for their reports. */
const CROWD_DELAY_MS = 4;

/** Options of {@link ProcessWatch}. */
export interface ProcessWatchOptions {
  readonly clock: Clock;
  readonly processes: Processes | undefined;
  /** The server's process. */
  readonly own: ProcessRecord;
  /** The process of a member; undefined if there is no such member. */
  readonly memberOf: (id: bigint) => Promise<MemberProcess | undefined>;
  /** True while a member is waited for. */
  readonly isAwaited: (rid: bigint) => boolean;
  /** True while a member is away. */
  readonly isAway?: (rid: bigint) => boolean;
  /** Called when the process of a watched member has exited. */
  readonly onGone: (rid: bigint) => void;
  /** Called after each check of an awaited member that proves nothing, once the pauses have reached their full length. */
  readonly onLingering?: (member: MemberProcess) => void;
}

/** Looks at processes of silent members. */
export class ProcessWatch {
  readonly #options: ProcessWatchOptions;
  readonly #watched: Set<bigint> = new Set();
  /** Functions that end the current pauses, by member. */
  readonly #pauses: Map<bigint, () => void> = new Map();
  #isClosed = false;

  constructor(options: ProcessWatchOptions) {
    this.#options = options;
  }

  /**
   * Watches a member for as long as it is awaited or away.
   *
   * @throws the error of reading the member's record.
   */
  async watch(rid: bigint): Promise<void> {
    this.#pauses.get(rid)?.();
    if (this.#options.processes === undefined || this.#watched.has(rid)) return;
    this.#watched.add(rid);
    using _ = defer(() => this.#watched.delete(rid));
    await this.#look(rid);
  }

  /** Stops all watches. */
  close(): void {
    this.#isClosed = true;
    for (const end of this.#pauses.values()) end();
  }

  get #crowdMs(): number {
    return CROWD_DELAY_MS * (this.#watched.size - PROMPT_WATCHES_MAX);
  }

  async #look(rid: bigint): Promise<void> {
    const { processes, own, memberOf, isAwaited, isAway = () => false, onGone } = this.#options;
    const crowdMs = this.#crowdMs;
    const member = await memberOf(rid);
    if (member === undefined) return;
    let waitMs = FIRST_LOOK_MS;
    const isWatched = (): boolean => !this.#isClosed && (isAwaited(rid) || isAway(rid));
    if (crowdMs > 0 && isWatched()) await this.#pause(rid, crowdMs);
    while (isWatched()) {
      const isGone = await isProvenGone(processes, own, member);
      if (!isWatched()) return;
      if (isGone) return onGone(rid);
      if (waitMs === LOOKS_APART_MAX_MS && isAwaited(rid)) this.#options.onLingering?.(member);
      await this.#pause(rid, Math.max(this.#crowdMs, isAway(rid) ? AWAY_LOOKS_APART_MS : waitMs));
      waitMs = doubledPause(waitMs, LOOKS_APART_MAX_MS);
    }
  }

  async #pause(rid: bigint, ms: number): Promise<void> {
    const { clock } = this.#options;
    const over = Promise.withResolvers<void>();
    const cancel = clock.at(clock.now() + ms, () => over.resolve());
    this.#pauses.set(rid, () => over.resolve());
    await over.promise;
    this.#pauses.delete(rid);
    cancel();
  }
}
