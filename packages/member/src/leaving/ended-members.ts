/*
 * The members of one process that have ended without giving their blocks back. Each waits here until a server has taken its notice, so
 * that a later member of the process can deliver it.
 */
import type { Cancel } from "@holdfast/environment";
import type { DrainNotice } from "@holdfast/volume";

/** The most notices that may be pending. The oldest is dropped beyond that: its blocks return when the end of the process is confirmed. */
export const ENDED_MEMBERS_MAX = 256;

/** A member whose writes have ended. */
export interface EndedMember {
  /** Names the volume and its device. */
  readonly volume: string;
  readonly notice: DrainNotice;
  /** Called once, when a server has accepted the notice. */
  readonly onTaken: () => void;
}

/** The notices of ended members that no server has accepted yet. All openings in a process share one list. */
export class EndedMembers {
  readonly #waiting: Set<EndedMember> = new Set();
  readonly #listeners: Set<(ended: EndedMember) => void> = new Set();

  /** Adds a member, and tells the listeners. */
  add(ended: EndedMember): void {
    const [oldest] = this.#waiting;
    if (oldest !== undefined && this.#waiting.size >= ENDED_MEMBERS_MAX) this.#waiting.delete(oldest);
    this.#waiting.add(ended);
    for (const listener of this.#listeners) listener(ended);
  }

  /** Returns the ended members of a volume whose notices are still undelivered. */
  of(volume: string): readonly EndedMember[] {
    return [...this.#waiting].filter((ended) => ended.volume === volume);
  }

  /** Records that a server has accepted this member's notice. */
  taken(ended: EndedMember): void {
    if (this.#waiting.delete(ended)) ended.onTaken();
  }

  /** Calls `listener` with each member that is added from now on. */
  listen(listener: (ended: EndedMember) => void): Cancel {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}
