/*
 * Slots that begin another lap: which of them are free, and what a crash in the middle leaves.
 */
import { describe, expect, test } from "vitest";
import {
  Commit,
  CommitRecordSearch,
  countIds,
  Election,
  firstLimits,
  Preparation,
  type QuorumRegion,
  readSlot,
  recordBlock,
  sealMark,
  splitterBlock,
  useOf,
} from "../src/internal.ts";
import { Disk, recordOf, regionOf } from "./disk.ts";

const REGION: QuorumRegion = { ...regionOf(8), hintsCount: 0 };
/** Terms 9 to 12 stand where terms 1 to 4 stood. */
const [FIRST, LAST] = [9n, 12n];

interface Run {
  readonly since?: bigint;
  readonly ended?: readonly bigint[];
  /** Writes of blocks before the power fails. */
  readonly writes?: number;
}

/** Terms 2 to 5 are won, and the winner of term 5 prepares. */
function served(isNamed: (term: bigint) => boolean = () => true): Disk {
  const terms = firstLimits(REGION, 0n);
  const disk = new Disk(REGION, undefined, terms);
  for (const term of [2n, 3n, 4n, 5n]) {
    disk.touch(term);
    if (!isNamed(term)) continue;
    disk.putRecord({ ...recordOf(term, 1n), writer: 90n + term, terms }, { half: 0n, copies: [0, 1] });
  }
  return disk;
}

/** @returns How many slots are free; undefined: the power failed first. */
function prepare(
  disk: Disk,
  { since = 0n, ended = [], writes = Number.POSITIVE_INFINITY }: Run = {},
): number | undefined {
  const config = { region: REGION, rid: 95n, first: FIRST, last: LAST, since };
  const preparation = new Preparation(config, countIds());
  let [effect] = preparation.handle({ type: "start" });
  let writesLeft = writes;
  for (;;) {
    if (effect === undefined) throw new Error("one effect at a time");
    switch (effect.type) {
      case "prepared":
        return effect.freeCount;
      case "read-blocks":
        [effect] = preparation.handle(disk.answer(effect));
        break;
      case "ask-for-ends":
        [effect] = preparation.handle({ type: "ends", terms: new Set(ended) });
        break;
      case "write-runs":
        for (const { address, blocks } of effect.runs)
          for (const [index, block] of blocks.entries()) {
            if (writesLeft === 0) return undefined;
            writesLeft -= 1;
            disk.blocks.set(address + BigInt(index), block);
          }
        [effect] = preparation.handle({ type: "runs-written", id: effect.id });
    }
  }
}

/** X of each slot: free for its next lap, or left out. */
function verdicts(disk: Disk): readonly string[] {
  const use = useOf(REGION, FIRST);
  return [9n, 10n, 11n, 12n].map((term) => {
    const x = splitterBlock(use, term);
    const slot = readSlot(use, x, disk.at(x));
    return slot.state === "mark" && slot.mark.isVoid ? "left out" : slot.state;
  });
}

describe("a slot begins another lap", () => {
  test("unless its winner may come back: nothing says that he has ended", () => {
    const disk = served();

    expect(prepare(disk, { ended: [3n] })).toBe(2);

    expect(verdicts(disk)).toEqual(["pristine", "left out", "pristine", "left out"]);
  });

  test("when its winner has signed out, in copy 1, and not before", () => {
    const disk = served();
    const farewell = (term: bigint): ReturnType<typeof recordOf> => ({ ...recordOf(term, 2n), address: "" });
    disk.putRecord(farewell(2n), { half: 1n, copies: [0, 1] });
    disk.putRecord(farewell(3n), { half: 1n, copies: [0] });

    prepare(disk);

    expect(verdicts(disk)).toEqual(["pristine", "pristine", "left out", "left out"]);
  });

  test("not when a damaged block may hide who won it", () => {
    const disk = served();
    for (const half of [0n, 1n])
      for (const copy of [0, 1] as const) disk.damage(recordBlock(REGION, 4n, copy) + half);

    prepare(disk, { ended: [2n, 3n, 4n] });

    expect(verdicts(disk)).toEqual(["pristine", "pristine", "pristine", "left out"]);
  });

  test("not when somebody of an earlier release may have won it without a word: he would write without a look", () => {
    const isNamed = (term: bigint): boolean => term !== 3n;
    const [disk, older] = [served(isNamed), served(isNamed)];

    prepare(disk, { ended: [2n, 4n] });
    prepare(older, { since: 4n, ended: [2n, 4n] });

    expect(verdicts(disk)).toEqual(["pristine", "pristine", "pristine", "pristine"]);
    expect(verdicts(older)).toEqual(["pristine", "pristine", "left out", "pristine"]);
  });
});

test("a slot that is left out keeps its records, and they say nothing to who looks for the newest one", () => {
  const disk = served();
  prepare(disk);
  const search = new CommitRecordSearch({ region: REGION }, countIds(), LAST);

  for (let next: typeof search.request | undefined = search.request; next !== undefined;)
    next = search.accept(disk.answer(next));

  expect(search.finding).toMatchObject({ type: "found", record: { term: 5n } });
});

test("whatever write a preparation ends at, the next one comes to the same end, and the newest record stays", () => {
  for (let writes = 0; ; writes += 1) {
    const disk = served();
    const isWhole = prepare(disk, { ended: [2n, 3n], writes }) !== undefined;

    expect(prepare(disk, { ended: [2n, 3n] })).toBe(3);
    expect(verdicts(disk)).toEqual(["pristine", "pristine", "pristine", "left out"]);
    const open = { ...firstLimits(REGION, 0n), open: LAST, ready: LAST, prepared: LAST };
    for (const term of [6n, 7n, 8n]) disk.touch(term);
    disk.putRecord({ ...recordOf(8n, 1n), terms: open }, { half: 0n, copies: [0, 1] });
    const config = { region: REGION, rid: 7n };
    const election = new Election({ ...config, claim: 1n, fromTerm: 1n, yieldAbove: undefined });
    const outcome = disk.run(election, election.handle({ type: "start" }));
    expect(outcome).toMatchObject({ type: "elected", term: 9n, adopted: { term: 8n } });
    const commit = new Commit({ ...config, term: 9n, terms: open });
    const first = commit.handle({ type: "commit", payload: new Uint8Array([1]), address: "a" });
    expect(disk.run(commit, first)).toMatchObject({ type: "committed" });
    if (isWhole) return;
  }
});

describe("a bank that is ready, and not known to be open", () => {
  /** The winner of term 8 has adopted a record from before the other bank was opened. */
  function atTheSeam(): Disk {
    const disk = served();
    prepare(disk, { ended: [2n, 3n, 4n] });
    const terms = { ...firstLimits(REGION, 0n), ready: LAST, prepared: LAST };
    for (const term of [6n, 7n, 8n]) disk.touch(term);
    disk.putRecord({ ...recordOf(8n, 1n), terms }, { half: 0n, copies: [0, 1] });
    return disk;
  }

  function elect(disk: Disk): unknown {
    const config = { region: REGION, rid: 7n, claim: 1n, fromTerm: 8n, yieldAbove: undefined };
    const election = new Election(config);
    return disk.run(election, election.handle({ type: "start" }));
  }

  test("is no way on for a candidate", () => {
    expect(elect(atTheSeam())).toMatchObject({ error: { code: "ERR_HOLDFAST_TERMS_EXHAUSTED" } });
  });

  test("is one when somebody has come there: it was opened, and who looks from before the seam found no term for ever", () => {
    const disk = atTheSeam();
    const use = useOf(REGION, FIRST);
    for (const address of [splitterBlock(use, FIRST), splitterBlock(use, FIRST) + 1n])
      disk.blocks.set(address, sealMark(use, { address, writer: 9n, mark: { claim: 5n, isVoid: false } }));

    expect(elect(disk)).toMatchObject({ type: "elected", term: 10n, adopted: { term: 8n } });
  });
});

describe("a slot whose record blocks are all torn (T6)", () => {
  const region = { ...regionOf(16), hintsCount: 0 };
  const found = { type: "found", record: { term: 16n } };

  test.each([
    ["does not halt elections in a bank that was passed over", 24n, found],
    ["does not stop a renewal in a bank that is not ready", 16n, found],
    ["halts elections in a bank that was ready", 20n, { type: "corrupt", term: 18n }],
  ])("%s", (_, ready, finding) => {
    const terms = { ...firstLimits(region, 0n), ready };
    const disk = new Disk(region, undefined, terms);
    disk.putRecord({ ...recordOf(16n, 1n), terms }, { half: 0n, copies: [0, 1] });
    for (const half of [0n, 1n])
      for (const copy of [0, 1] as const) disk.damage(recordBlock(useOf(region, 18n), 18n, copy) + half);
    const search = new CommitRecordSearch({ region }, countIds(), 20n);

    for (let next: typeof search.request | undefined = search.request; next !== undefined;)
      next = search.accept(disk.answer(next));

    expect(search.finding).toMatchObject(finding);
  });
});
