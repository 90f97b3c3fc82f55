/*
 * Decides whether a database owns its address (docs/internals/protocols/continuous-backup.md#claims).
 *
 * A database may claim only while it has every write that a sender may have confirmed. That depends on numbers alone. Times decide only
 * how long it waits for a successor that has sent nothing.
 */
import { type Claim, claimOf, parseClaim } from "../format/claim-names.ts";
import { isSide, parseHistory, parseMoment } from "../format/names.ts";
import { OVERLAP_MS } from "../history/branches.ts";
import type { SenderState } from "../history/sender-state.ts";
import type { HistoryEnd } from "../history/survey.ts";

/**
 * "owner": it has the highest claim, or may take it. "contested": another database has claimed, but has sent nothing. "superseded": another
 * database has sent. "copy": it is known to be a copy.
 */
export type Standing = "owner" | "contested" | "superseded" | "copy";

/** What a database knows of itself and its address. */
export interface Situation {
  readonly state: SenderState;
  readonly main: HistoryEnd | undefined;
  /** Highest first. */
  readonly claims: readonly Claim[];
  readonly isKnownCopy: boolean;
  readonly nowMs: number;
}

/** A successor that has sent nothing for this long counts as a failed deploy. */
export const RECLAIM_MS: number = 5 * 60_000;

export function standingOf(situation: Situation): Standing {
  const { state, main, isKnownCopy, nowMs } = situation;
  if (main !== undefined && isKnownCopy) return "copy";
  if (main !== undefined && !isCurrent(situation, main)) {
    const hasNeverOwned = state.restoredMs !== undefined && state.claim === undefined;
    return hasNeverOwned || claimOf(main.newest) === 0 ? "copy" : "superseded";
  }
  const [latest] = successorsOf(situation);
  if (latest === undefined) return "owner";
  // A deploy that fails again and again keeps claiming, so the whole wait has a limit too.
  const isOver =
    nowMs - claimedMs(latest, state) > RECLAIM_MS ||
    Math.abs(nowMs - (state.supersededMs ?? nowMs)) > OVERLAP_MS;
  return isOver ? "owner" : "contested";
}

/** The database's claim, if this address has it. */
export function ownClaim({ state, claims }: Pick<Situation, "state" | "claims">): Claim | undefined {
  return claims.find(({ name }) => name === state.claim);
}

/** When the successor claimed the address: the one that has sent, or else the latest. Earlier deploys may have failed long ago. */
export function succeededMs(situation: Situation): number {
  const successors = successorsOf(situation);
  const claim = successors.findLast(({ owner }) => owner === situation.main?.newest?.owner) ?? successors[0];
  return Math.min(situation.nowMs, claim === undefined ? Infinity : claimedMs(claim, situation.state));
}

/** True if no other database has sent a moment that this one lacks, and that may have been confirmed. */
function isCurrent(situation: Situation, { history, newest }: HistoryEnd): boolean {
  const { state } = situation;
  // Later steps under lower claims are never confirmed.
  if ((ownClaim(situation)?.number ?? 0) > claimOf(newest)) return true;
  if (state.history === history.name) {
    if (newest === undefined || newest.name === state.moment) return true;
    const isOwn = newest.owner === undefined || newest.owner === parseClaim(state.claim)?.owner;
    return isOwn && newest.number <= (state.lastNumber ?? 0);
  }
  const link = parseHistory(state.history)?.link ?? state.link;
  return link?.parent === history.id && !isSide(link) && (newest?.number ?? 0) <= link.after;
}

function successorsOf(situation: Situation): readonly Claim[] {
  const own = ownClaim(situation);
  return own === undefined
    ? []
    : situation.claims.filter(({ number, owner }) => number > own.number && owner !== own.owner);
}

/** The claimant's clock may be far behind. It has claimed after the last moment that this database sent as the owner. */
function claimedMs({ timeMs }: Claim, state: SenderState): number {
  return Math.max(timeMs, state.supersededMs ?? parseMoment(state.moment)?.timeMs ?? 0);
}
