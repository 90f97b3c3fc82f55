/*
 * Decides whether a database owns its address (docs/internals/protocols/continuous-backup.md#claims). That depends on
 * numbers alone: it may claim only while it has all data that a sender may have confirmed.
 */
import { type AddressClaim, claimOf, parseClaim } from "../format/claim-names.ts";
import { isProvisional, isSide, parseHistory, parseMoment } from "../format/names.ts";
import type { SenderState } from "../history/sender-state.ts";
import type { HistoryEnd } from "../history/survey.ts";

/**
 * - "owner": the database has the highest claim, or has never had one and may ask for it.
 * - "lost": it has given the address up, or another database has claimed it. It still has all that was sent.
 * - "behind": another database has sent a moment that it lacks.
 * - "copy": it is declared to be a copy.
 */
export type Standing = "owner" | "lost" | "behind" | "copy";

/** What a database knows of itself and its address. */
export interface Situation {
  readonly state: SenderState;
  readonly main: HistoryEnd | undefined;
  /** The claims by which databases have taken the backup's address, the highest number first. */
  readonly claims: readonly AddressClaim[];
}

export function standingOf(situation: Situation): Standing {
  const { state, main } = situation;
  if (main !== undefined && state.copy === "declared") return "copy";
  if (main !== undefined && !isCurrent(situation, main)) return "behind";
  const hasGivenUp = state.supersededMs !== undefined && state.copy !== "declared";
  return hasGivenUp || successorOf(situation) !== undefined ? "lost" : "owner";
}

/** The database's claim, if this address has it. */
export function ownClaim({ state, claims }: Omit<Situation, "main">): AddressClaim | undefined {
  return claims.find(({ name }) => name === state.claim);
}

/** The highest claim, if another database has written it after this one's. */
export function successorOf(situation: Omit<Situation, "main">): AddressClaim | undefined {
  const [own, [highest]] = [ownClaim(situation), situation.claims];
  return own !== undefined && highest?.owner !== own.owner && highest?.number !== own.number
    ? highest
    : undefined;
}

/** True if no other database has sent a moment that this one lacks, and that may have been confirmed. */
function isCurrent(situation: Situation, { history, stored: newest }: HistoryEnd): boolean {
  const { state } = situation;
  // The database is up to date if its claim to the address is higher than the claim of the newest moment with data.
  // Files that arrive later under lower claims are never confirmed to a program, so they do not matter.
  if ((ownClaim(situation)?.number ?? 0) > claimOf(newest)) return true;
  if (state.history === history.name) {
    if (newest === undefined || newest.name === state.moment) return true;
    const own = parseMoment(state.moment);
    if (isProvisional(own) && claimOf(own) > claimOf(newest)) return true;
    const isOwn = newest.owner === undefined || newest.owner === parseClaim(state.claim)?.owner;
    return isOwn && newest.number <= (state.lastNumber ?? 0);
  }
  const link = parseHistory(state.history)?.link;
  return link?.parent === history.id && !isSide(link) && (newest?.number ?? 0) <= link.after;
}
