/*
 * The steps that a server takes so that terms never run out: rules T2 to T4, T6 and T7 (docs/internals/protocols/election.md).
 *
 * A server prepares another bank only if its term is in the last ready bank. The newest valid record is then in its own bank.
 */
import { invariant } from "@holdfast/environment";
import { areaOf, bankNumber, banksCount, firstTerm, lastTerm, type QuorumRegion, useOf } from "./region.ts";
import { type TermLimits, withExtents } from "./term-limits.ts";

/** The next step of a server. */
export type KeepingStep =
  /** Nothing is to be done in this term. */
  | { readonly type: "done" }
  /** Commit these limits. The following steps depend on that commit. */
  | { readonly type: "say"; readonly terms: TermLimits }
  /** Find out which of these terms are over, and go on with {@link beginning}. */
  | { readonly type: "begin"; readonly preparers: readonly bigint[] }
  /** Prepare the slots of these terms, then go on with {@link prepared}. */
  | { readonly type: "prepare"; readonly first: bigint; readonly last: bigint }
  /**
   * The prepared bank has few free slots: move to an extent. If there is none, continue with these limits. Commit them if the bank is
   * usable; otherwise the preparation starts again after a while.
   */
  | { readonly type: "worn"; readonly isUsable: boolean; readonly terms: TermLimits };

/** A bank is worn when fewer than one in this many of its slots are free. */
const WORN_SHARE = 4;

/** The next step for the server of `term`, given the limits in its newest record. */
export function keepingStep(
  region: QuorumRegion,
  term: bigint,
  terms: TermLimits,
  slotsAtOnce: number,
): KeepingStep {
  const { open, ready, preparer, prepared, freeCount, holders } = terms;
  if (open < ready) return { type: "say", terms: { ...terms, open: ready } };
  if (term < firstTerm(useOf(readyArea(region, terms), ready))) return { type: "done" };
  if (preparer !== term) {
    const preparers = [preparer, ...holders].filter((other) => other !== 0n);
    return { type: "begin", preparers: [...new Set(preparers)] };
  }
  const next = nextUse(region, terms);
  invariant(next !== undefined, "a preparer has a bank to prepare");
  const last = lastTerm(next);
  if (prepared < last) {
    const end = prepared + BigInt(slotsAtOnce);
    return { type: "prepare", first: prepared + 1n, last: end < last ? end : last };
  }
  if (freeCount === 0)
    return { type: "worn", isUsable: false, terms: { ...terms, prepared: firstTerm(next) - 1n } };
  const leftOutCount = next.termsMax - freeCount;
  const readied = { ...terms, seam: ready, ready: last, preparer: 0n, freeCount: 0, leftOutCount };
  if (freeCount * WORN_SHARE < next.termsMax) return { type: "worn", isUsable: true, terms: readied };
  return { type: "say", terms: readied };
}

/** True if less than half of the bank may be left after `term`. Slots that were left out count as used, wherever they are. */
export function isRunningShort(region: QuorumRegion, term: bigint, terms: TermLimits): boolean {
  const use = useOf(withExtents(region, terms), term);
  const leftOutCount = lastTerm(use) === terms.ready ? terms.leftOutCount : 0;
  return 2 * (Number(lastTerm(use) - term) - leftOutCount) < use.termsMax;
}

/** The area of the last ready bank: the only one in which slots are prepared. */
export function readyArea(region: QuorumRegion, terms: TermLimits): QuorumRegion {
  return areaOf(withExtents(region, terms), terms.ready);
}

/**
 * The limits that the server of `term` commits before it prepares slots; undefined: every other bank is held.
 *
 * If an earlier preparer has ended, this server continues where it stopped. Otherwise that preparer's writes may land at any time. It then
 * holds the bank, and the bank's terms are left out.
 */
export function beginning(
  region: QuorumRegion,
  term: bigint,
  terms: TermLimits,
  over: ReadonlySet<bigint>,
): TermLimits | undefined {
  const { preparer } = terms;
  const begun = preparer === 0n ? undefined : nextUse(region, terms);
  if (begun !== undefined && over.has(preparer)) return { ...terms, preparer: term };
  const holders = terms.holders.map((holder) => (over.has(holder) ? 0n : holder));
  if (begun !== undefined) holders[bankNumber(readyArea(region, terms), firstTerm(begun))] = preparer;
  const next = nextUse(region, { ...terms, holders });
  if (next === undefined) return undefined;
  return { ...terms, preparer: term, prepared: firstTerm(next) - 1n, freeCount: 0, holders };
}

/** The limits when slots up to `last` are prepared. */
export function prepared(terms: TermLimits, last: bigint, freeCount: number): TermLimits {
  return { ...terms, prepared: last, freeCount: terms.freeCount + freeCount };
}

/** The next terms whose bank is not held; undefined: all other banks are held. */
function nextUse(region: QuorumRegion, terms: TermLimits): QuorumRegion | undefined {
  const area = readyArea(region, terms);
  let use = useOf(area, terms.ready);
  for (let count = 1; count < banksCount(area); count += 1) {
    use = useOf(area, lastTerm(use) + 1n);
    if ((terms.holders[bankNumber(area, firstTerm(use))] ?? 0n) === 0n) return use;
  }
  return undefined;
}
