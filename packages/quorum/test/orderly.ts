/*
 * Servers that follow one another in order and prepare slots for their next lap, until a term of the test's choice is over: what stands on a
 * disk whose slots are used again.
 */
import {
  beginning,
  Commit,
  type CommitOutcome,
  countIds,
  Election,
  type ElectionOutcome,
  firstLimits,
  keepingStep,
  prepared,
  Preparation,
  type QuorumRegion,
  type TermLimits,
} from "../src/internal.ts";
import { Disk } from "./disk.ts";

/** Steps of one server at most; it has a bank to prepare and a few words to say. */
const STEPS_MAX = 20;

/** What was acknowledged on such a disk. */
export interface OrderlyDisk {
  readonly disk: Disk;
  readonly acknowledged: readonly number[];
}

/** A disk on which the server of `lastWon` was the last one. Each has signed out. */
export function diskAfter(region: QuorumRegion, lastWon: bigint): OrderlyDisk {
  const disk = new Disk(region, undefined, firstLimits(region, 0n));
  let acknowledged: readonly number[] = [];
  for (let rid = 1n; ; rid += 1n) {
    const reign = reignInOrder(disk, rid);
    acknowledged = reign.log;
    if (reign.term === lastWon) return { disk, acknowledged };
    if (reign.term > lastWon) throw new Error(`term ${lastWon} was passed over`);
  }
}

function reignInOrder(disk: Disk, rid: bigint): { readonly term: bigint; readonly log: readonly number[] } {
  const { region } = disk;
  const nonce = rid * 1000n;
  const election = new Election({ region, rid, claim: nonce, fromTerm: 1n, yieldAbove: undefined });
  const outcome = disk.run<ElectionOutcome>(election, election.handle({ type: "start" }));
  if (outcome.type !== "elected") throw new Error(`an undisturbed election ended with ${outcome.type}`);
  const { term, adopted } = outcome;
  if (adopted.terms === undefined) throw new Error("the record says nothing of the terms");
  let terms: TermLimits = adopted.terms;
  const commit = new Commit({ region, term, rid, terms });
  const log = [...adopted.payload, Number(rid)];
  const say = (address: string, limits: TermLimits): void => {
    const event = { type: "commit", payload: Uint8Array.from(log), address, terms: limits } as const;
    const ended = disk.run<CommitOutcome>(commit, commit.handle(event));
    if (ended.type !== "committed") throw new Error(`a commit ended with ${ended.type}`);
  };
  say("a", terms);
  for (let steps = 0; steps < STEPS_MAX; steps += 1) {
    const step = keepingStep(region, term, terms, 4);
    if (step.type === "done") break;
    if (step.type === "prepare") {
      terms = prepare(disk, rid, step, terms);
      continue;
    }
    const begun: TermLimits | undefined =
      step.type === "begin" ? beginning(region, term, terms, new Set(step.preparers)) : step.terms;
    if (begun === undefined) throw new Error("everybody before this server has signed out");
    terms = begun;
    say("a", terms);
  }
  say("", terms);
  const left = disk.run<CommitOutcome>(commit, commit.handle({ type: "sign-out" }));
  if (left.type !== "signed-out") throw new Error(`a server that left ended with ${left.type}`);
  return { term, log };
}

/** Everybody before this server has signed out, so each slot is free for its next lap. */
function prepare(
  disk: Disk,
  rid: bigint,
  { first, last }: { readonly first: bigint; readonly last: bigint },
  terms: TermLimits,
): TermLimits {
  const config = { region: disk.region, rid, first, last, since: terms.since };
  const preparation = new Preparation(config, countIds());
  let [effect] = preparation.handle({ type: "start" });
  for (;;) {
    if (effect === undefined) throw new Error("one effect at a time");
    switch (effect.type) {
      case "prepared":
        return prepared(terms, last, effect.freeCount);
      case "read-blocks":
        [effect] = preparation.handle(disk.answer(effect));
        break;
      case "ask-for-ends":
        throw new Error("everybody has signed out");
      case "write-runs":
        for (const { address, blocks } of effect.runs)
          for (const [index, block] of blocks.entries()) disk.blocks.set(address + BigInt(index), block);
        [effect] = preparation.handle({ type: "runs-written", id: effect.id });
    }
  }
}
