/* An opening by an operator who repairs the volume: it grows, fences or gives up journals before it joins. */
import type { Rescue } from "@holdfast/server/internal";
import { DamageCommand, JournalRequest } from "@holdfast/volume/internal";
import type { MemberGrowth } from "../space/member-growth.ts";
import type { OpenMemberOptions } from "./member-options.ts";

/** The default rescue of a self-growing volume: while the volume is small, a server may borrow blocks if there is no spare. */
export const SMALL_RESCUE: Rescue = { fenced: new Set(), isOnlyWhileSmall: true };

/** Describes the rescue for this process's server; undefined for an ordinary opening. */
export function rescueOf({
  growsToBlocks,
  fencesFirst,
  givesUpJournals,
}: OpenMemberOptions): Rescue | undefined {
  if (growsToBlocks === undefined && fencesFirst === undefined && givesUpJournals === undefined)
    return undefined;
  return { fenced: fencesFirst?.fenced ?? new Set(), growsToBlocks };
}

/** Sends the operator's repair requests, before the member joins. */
export async function rescue(
  options: OpenMemberOptions,
  growth: MemberGrowth,
  ask: (command: number, body: Uint8Array) => Promise<Uint8Array>,
): Promise<void> {
  const { growsToBlocks, fencesFirst, givesUpJournals = [], knownDamage } = options;
  for (const request of givesUpJournals)
    await ask(DamageCommand.giveUpJournal, JournalRequest.encode(request));
  if (growsToBlocks === undefined) await fencesFirst?.ask(ask);
  else await growth.request(growsToBlocks, ask);
  if (knownDamage !== undefined) throw knownDamage;
}
