/* Tells a change of the data from a step that is empty, or only deletes what has ended anyway. */
import { nodeClock } from "@holdfast/platform-node";
import { ChainCursor } from "../format/chain-cursor.ts";
import { encodeEntryKey, type Pages, Section, textOf } from "../format/entries.ts";
import { parseMoment, type Piece } from "../format/names.ts";
import { type BucketAccess, readEntries } from "../format/piece-file.ts";
import { Chains, listLevel, listTail } from "./chains.ts";
import type { SenderState } from "./sender-state.ts";
import type { HistoryEnd } from "./survey.ts";

/** More deletions count as a change, which bounds the memory. */
const DELETIONS_MAX = 100_000;

/** True if the entries of a step change what a restore of `chain` gives now. */
export async function changesData(
  access: BucketAccess,
  chain: readonly Piece[],
  step: Pages,
): Promise<boolean> {
  const deleted = new Set<string>();
  for await (const page of step)
    for (const { key, value } of page) {
      if (key[0] === Section.volume) continue;
      if (key[0] !== Section.item || value !== undefined || deleted.size === DELETIONS_MAX) return true;
      deleted.add(textOf(key));
    }
  if (deleted.size === 0 || chain.length === 0) return deleted.size > 0;
  const nowMs = nodeClock.wallMs();
  await using cursor = new ChainCursor(access, chain);
  for await (const page of cursor.under(encodeEntryKey(Section.item)))
    for (const { key, value, expiresAtMs = Infinity } of page)
      if (value !== undefined && expiresAtMs > nowMs && deleted.has(textOf(key))) return true;
  return false;
}

/**
 * The steps from a volume's last moment to the newest one of a history. Undefined if that does not descend from it, or
 * if the steps are pruned.
 */
export async function stepsSince(
  access: BucketAccess,
  { history, newest }: HistoryEnd,
  state: SenderState,
): Promise<readonly Piece[] | undefined> {
  const moment = parseMoment(state.moment);
  if (moment === undefined || history.name !== state.history) return undefined;
  const later = await Array.fromAsync(listLevel(access, history, { level: "0", after: moment.number }));
  const leading = new Map(later.map((step) => [step.to.name, step]));
  const steps: Piece[] = [];
  for (let name = newest?.name; name !== moment.name;) {
    const step = leading.get(name ?? "");
    if (step === undefined) return undefined;
    steps.push(step);
    name = step.from?.name;
  }
  return steps.reverse();
}

/** True if the newest moment of a history has the same data as a volume's last moment. */
export async function isUnchangedSince(
  access: BucketAccess,
  end: HistoryEnd,
  state: SenderState,
): Promise<boolean> {
  const [steps, moment] = [await stepsSince(access, end, state), parseMoment(state.moment)];
  if (steps === undefined || moment === undefined) return false;
  const chain = new Chains(await listTail(access, end.history, moment.number)).to(moment);
  // Each step is read only until it shows a change, which the first one mostly does.
  async function* entries(): Pages {
    for (const step of steps ?? []) yield* readEntries(access, step);
  }
  return !(await changesData(access, chain, entries()));
}
