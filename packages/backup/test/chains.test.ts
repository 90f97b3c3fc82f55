import { expect, test } from "vitest";
import { type Level, newMoment, type Piece } from "../src/format/names.ts";
import { Chains } from "../src/history/chains.ts";
import type { Sent } from "../src/history/sender-state.ts";
import { dueMerge, sentAfter } from "../src/sending/merging.ts";

function piece(level: Level, from: Piece["from"], number: number, sizeBytes = 100): Piece {
  return {
    key: `${level}/${number}`,
    sizeBytes,
    level,
    from,
    to: newMoment({ number, timeMs: 1000 * number }),
  };
}

test("a step whose confirmation was lost is a moment, and no part of later chains", () => {
  const base = piece("base", undefined, 1);
  const [late, repeated] = [piece("0", base.to, 2), piece("0", base.to, 3)];
  const chains = new Chains([repeated, late, base]);

  expect([chains.to(late.to), chains.to(repeated.to)]).toEqual([
    [base, late],
    [base, repeated],
  ]);
});

test("no chain of a day of steps has more than a hundred pieces", () => {
  const chain = [piece("base", undefined, 1, 1e9)];
  let longest = 0;

  for (let number = 2; number <= 86_400; number += 1) {
    chain.push(piece("0", undefined, number));
    for (let merge = dueMerge(chain, Infinity); merge !== undefined; merge = dueMerge(chain, Infinity))
      chain.splice(-merge.inputs.length, Infinity, piece(merge.level, undefined, number));
    longest = Math.max(longest, chain.length);
  }

  expect(longest).toBeLessThanOrEqual(100);
});

test("steps that outweigh their base are merged into a new one", () => {
  const base = piece("base", undefined, 1, 2e6);

  expect(
    [2e6, 2e6 + 1].map((bytes) => dueMerge([base, piece("0", base.to, 2, bytes)], Infinity)?.level),
  ).toEqual([undefined, "base"]);
});

test.each([
  [1e5, 1e6, 1, 11],
  [300, 1e4, 1, 65],
  [300, 1e4, 7, 4097],
])(
  "steps of %i bytes on a base of %i, with %i bases kept, get a base after %i steps, however light their merged chain is",
  (sizeBytes, baseBytes, basesCount, expected) => {
    const base = piece("base", undefined, 1, baseBytes);
    const chain = [base, piece("1", base.to, 2, 300)];
    const bases = Array.from({ length: basesCount }, () => base);
    let [sent, count]: [Sent | undefined, number] = [undefined, 0];

    for (; count < 5000 && dueMerge(chain, Infinity, { bases, sent }) === undefined; count += 1)
      sent = sentAfter(sent, chain, [{ key: "", sizeBytes }]);

    expect(count).toBe(expected);
  },
);
