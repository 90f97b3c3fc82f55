/*
 * Finds the awaited members that have ended although their processes live (Y22 in docs/internals/protocols/patience.md).
 *
 * The kernel shows such a process like a busy one, so Y10 would extend the wait for a member that never returns.
 */
import { type Aborter, makeAborter, type Processes } from "@holdfast/environment/internal";
import type { MemberProcess } from "@holdfast/volume/internal";
import type { Committer } from "../commits/committer.ts";

/** Resolves with true if that member has ended. `address` is empty unless it votes. */
export type ProbeEnd = (
  member: { readonly rid: bigint; readonly address: string },
  signal: AbortSignal,
) => Promise<boolean>;

/** Options of {@link EndWatch}. */
export interface EndWatchOptions {
  readonly committer: Committer;
  readonly processes: Processes | undefined;
  readonly probeEnd?: ProbeEnd | undefined;
  /** Called once for a member that has ended. */
  readonly onEnded: (rid: bigint) => void;
}

/** Asks missing members whether they have ended. A blocked member has one open question at most. */
export class EndWatch {
  readonly #options: EndWatchOptions;
  /** The members that have not answered yet, or have ended. */
  readonly #asked: Map<bigint, Aborter> = new Map();

  constructor(options: EndWatchOptions) {
    this.#options = options;
  }

  /** Asks a member, if Y10 applies to its process. @throws the error of reading the member's record. */
  async ask({ rid, process }: MemberProcess): Promise<void> {
    const { committer, processes, probeEnd, onEnded } = this.#options;
    if (probeEnd === undefined || this.#asked.has(rid)) return;
    const activity = processes?.activityOf?.(process);
    if (activity === undefined || activity.state === "stopped") return;
    const question = makeAborter();
    this.#asked.set(rid, question);
    const record = await committer.read((trees) => trees.members.get(rid));
    const hasEnded =
      record !== undefined && (await probeEnd({ rid, address: record.address }, question.signal));
    if (question.signal.aborted) return;
    if (hasEnded) onEnded(rid);
    else this.#asked.delete(rid);
  }

  /** A member has connected, or was removed. */
  forget(rid: bigint): void {
    this.#asked.get(rid)?.abort();
    this.#asked.delete(rid);
  }

  /** Withdraws all questions. */
  close(): void {
    for (const rid of this.#asked.keys()) this.forget(rid);
  }
}
