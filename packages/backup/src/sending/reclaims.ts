/* Decides when a database without the address asks its successor again. A question is paid for, and the database may stay up for months. */
import type { AddressClaim } from "../format/claim-names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { mayHaveEnded } from "../history/claims.ts";
import { hasReleased } from "../history/talk.ts";
import { stopwatch } from "./stopwatch.ts";

/** In looks, which are 5 s apart: deploys fail within 15 minutes, in which the pause grows to 30 s. It then grows to five minutes. */
const LOOKS = { young: 180, youngPause: 6, oldPause: 60 } as const;

interface Attempt {
  readonly claim: AddressClaim;
  readonly sinceMs: () => number;
  readonly pauseMs: number;
  /** False if the claim was released or had an end already, so that this would be no news. */
  readonly isWatched: boolean;
}

/** The attempts of one keeper to get the address back. */
export class Reclaims {
  #last: Attempt | undefined;

  reset(): void {
    this.#last = undefined;
  }

  /** True after the pause, and as soon as the successor has released its claim, or has written another one. */
  async isDue(access: BucketAccess): Promise<boolean> {
    const last = this.#last;
    if (last === undefined || last.sinceMs() >= last.pauseMs) return true;
    return last.isWatched && (await isOver(access, last.claim));
  }

  /** @param times.ageMs - For how long the database has been without the address. */
  async begin(
    access: BucketAccess,
    claim: AddressClaim | undefined,
    { lookMs, ageMs }: Readonly<Record<"lookMs" | "ageMs", number>>,
  ): Promise<void> {
    const mostMs = lookMs * (ageMs < LOOKS.young * lookMs ? LOOKS.youngPause : LOOKS.oldPause);
    const pauseMs = Math.min(mostMs, 2 * (this.#last?.pauseMs ?? lookMs));
    this.#last = claim && { claim, sinceMs: stopwatch(), pauseMs, isWatched: !(await isOver(access, claim)) };
  }
}

async function isOver(access: BucketAccess, claim: AddressClaim): Promise<boolean> {
  return (await hasReleased(access, claim)) || (await mayHaveEnded(access, claim));
}
