/*
 * Watches the processes of awaited members, so that the server stops waiting for one that has exited.
 *
 * A killed process disappears shortly after its connections break. The watch therefore checks at once, then at growing intervals while the
 * member is awaited. If it proves nothing, the member's deadline decides.
 */
import { type Clock, doubledPause, type Processes, sleep } from "@holdfast/environment";
import { isProvenGone, type MemberProcess, type ProcessRecord } from "@holdfast/volume";

/** Pause after the first check. */
const FIRST_LOOK_MS = 5;

/** Longest pause between two checks. */
const LOOKS_APART_MAX_MS = 160;

/** What a watch needs. */
export interface ProcessWatchOptions {
  readonly clock: Clock;
  readonly processes: Processes | undefined;
  /** The server's process. */
  readonly own: ProcessRecord;
  /** The process of a member; undefined if there is no such member. */
  readonly memberOf: (id: bigint) => Promise<MemberProcess | undefined>;
  /** True while a member is waited for. */
  readonly isAwaited: (rid: bigint) => boolean;
  /** Called when the process of an awaited member has exited. */
  readonly onGone: (rid: bigint) => void;
}

/** Looks at processes of silent members. */
export class ProcessWatch {
  readonly #options: ProcessWatchOptions;
  readonly #watched: Set<bigint> = new Set();
  #isClosed = false;

  constructor(options: ProcessWatchOptions) {
    this.#options = options;
  }

  /**
   * Watches a member for as long as it is awaited.
   *
   * @throws what reading its record throws.
   */
  async watch(rid: bigint): Promise<void> {
    if (this.#options.processes === undefined || this.#watched.has(rid)) return;
    this.#watched.add(rid);
    try {
      await this.#look(rid);
    } finally {
      this.#watched.delete(rid);
    }
  }

  /** Stops all watches. */
  close(): void {
    this.#isClosed = true;
  }

  async #look(rid: bigint): Promise<void> {
    const { clock, processes, own, memberOf, isAwaited, onGone } = this.#options;
    const member = await memberOf(rid);
    if (member === undefined) return;
    let waitMs = FIRST_LOOK_MS;
    while (isAwaited(rid) && !this.#isClosed) {
      const isGone = await isProvenGone(processes, own, member);
      if (this.#isClosed || !isAwaited(rid)) return;
      if (isGone) return onGone(rid);
      await sleep(clock, waitMs);
      waitMs = doubledPause(waitMs, LOOKS_APART_MAX_MS);
    }
  }
}
