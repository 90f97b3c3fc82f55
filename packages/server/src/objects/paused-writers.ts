/*
 * Evicted writers whose process may join again and go on with their drafts.
 *
 * Such drafts stay as long as the member's receipt (O13). A receipt is small and may stay for long, but a draft is not. So the drafts also
 * go when the process has exited, or after a time if this server cannot see that.
 */
import type { Cancel } from "@holdfast/environment";
import { NO_PROCESS, type ProcessRecord, willSeeEnd } from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { CoreContext } from "../core-context.ts";

/** The interval at which the writers' processes are checked. */
const LOOK_MS = 1000;

/** How long the drafts of a process on another host are kept. This server cannot tell whether that process is alive. */
const UNSEEN_MS_MAX = 600_000;

/** The parts of the server that {@link PausedWriters} uses. */
export type PausedContext = Pick<CoreContext, "clock" | "onFatal"> &
  Partial<Pick<CoreContext, "process" | "processes">>;

interface Paused {
  /** Undefined until the member is removed. */
  watch?: { readonly process: ProcessRecord; readonly untilMs: number };
  isGivenUp: boolean;
}

/** The owners of drafts that this server waits for. */
export class PausedWriters {
  readonly #context: PausedContext;
  readonly #onGivenUp: () => void;
  readonly #writers: Map<bigint, Paused> = new Map();
  #cancelLook: Cancel | undefined;
  #isClosed = false;

  constructor(context: PausedContext, onGivenUp: () => void) {
    this.#context = context;
    this.#onGivenUp = onGivenUp;
  }

  get isEmpty(): boolean {
    return this.#writers.size === 0;
  }

  /** True if the drafts of a member that is gone have to stay. */
  async mayReturn({ members }: VolumeTrees, rid: bigint): Promise<boolean> {
    const receipt = await members.receipt(rid);
    if (receipt === undefined && !(await members.wantsReceipt(rid))) return false;
    const writer = this.#writers.getOrInsertComputed(rid, () => ({ isGivenUp: false }));
    if (receipt !== undefined)
      writer.watch ??= { process: receipt.process, untilMs: this.#endOf(receipt.process) };
    this.#lookLater();
    return !writer.isGivenUp;
  }

  /** Forgets all writers but these. */
  keepOnly(rids: ReadonlySet<bigint>): void {
    for (const rid of this.#writers.keys()) if (!rids.has(rid)) this.#writers.delete(rid);
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelLook?.();
  }

  #endOf(process: ProcessRecord): number {
    const { clock, process: own = NO_PROCESS } = this.#context;
    return willSeeEnd(own, process) ? Infinity : clock.now() + UNSEEN_MS_MAX;
  }

  #lookLater(): void {
    const { clock, onFatal } = this.#context;
    if (this.#isClosed || this.isEmpty) return;
    this.#cancelLook ??= clock.at(clock.now() + LOOK_MS, () => void this.#look().catch(onFatal));
  }

  async #look(): Promise<void> {
    const { clock, processes } = this.#context;
    for (const writer of this.#writers.values()) {
      const { watch } = writer;
      if (watch === undefined || writer.isGivenUp) continue;
      writer.isGivenUp =
        clock.now() >= watch.untilMs || (await processes?.hasExited?.(watch.process)) === true;
      if (writer.isGivenUp) this.#onGivenUp();
    }
    this.#cancelLook = undefined;
    this.#lookLater();
  }
}
