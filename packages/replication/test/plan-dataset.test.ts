import { expect, test } from "vitest";
import { planDataset } from "../src/index.ts";
import { guids, history, plan, summary } from "./histories.ts";

const position = "1-abc";

test("rule 1: versions come in any order and stay as they were; orders of the two sides are not compared", () => {
  const sender = history("a b c d", 5).reverse();
  const receiver = history("a b", 900).reverse();
  const before = [[...sender], [...receiver]];

  const planned = planDataset({
    sender: Object.freeze(sender),
    receiver: Object.freeze(receiver),
    initial: "newest",
    intermediate: "all",
    baseIsNewest: true,
    ranges: false,
  });

  expect(summary(planned)).toBe("b→c, c→d");
  expect([sender, receiver]).toEqual(before);
});

test("rule 2: the same guid is the same version, whatever it is called", () => {
  expect(summary(plan("a=daily.2 b=daily.1 c=daily.0", "a=x b=daily.0"))).toBe("b→c");
});

test("rule 2: a side may have copies of a version, and none is transferred twice", () => {
  const copies = { baseIsNewest: false };

  expect(summary(plan("a b b=copy c a=old c=again", "a a=copy", copies))).toBe("a→b, b→c");
  expect(summary(plan("a b c a=old", "a b c c=copy"))).toBe("in-sync");
});

test("rule 2: a version is chosen if one of its copies is", () => {
  const isChosen = ({ name }: { readonly name: string }) => name !== "manual";

  const planned = plan("a b=manual c b=auto", "a", { baseIsNewest: false, isChosen });

  expect(summary(planned)).toBe("a→b, b→c");
  expect(planned).toMatchObject({ steps: [{ to: { name: "auto" } }, {}] });
});

test("rule 2: a late copy of an old snapshot doesn't hide what came between", () => {
  expect(summary(plan("a b a=copy", "a", { baseIsNewest: false }))).toBe("a→b");
});

test("rule 3: nothing is built on a bookmark of the receiver", () => {
  expect(summary(plan("a b c", "a #b"))).toBe("a→b, b→c");
  expect(summary(plan("a b c", "#a #b"))).toBe("occupied");
});

test("rule 4: the base is the receiver's newest snapshot, and a snapshot of the sender before a bookmark", () => {
  expect(summary(plan("a #a b #b c", "a b"))).toBe("b→c");
  expect(summary(plan("#b b c", "a b"))).toBe("b→c");
  expect(summary(plan("a #b c", "a b"))).toBe("#b→c");
});

test("rule 5: a receiver that can go on from any snapshot does so from the one that is newest at the sender", () => {
  expect(summary(plan("a b c", "b a x", { baseIsNewest: false }))).toBe("b→c");
});

test("rule 6: steps go over each later snapshot; only the first may start at a bookmark, and none ends at one", () => {
  expect(summary(plan("#a b #b #c d e", "a"))).toBe("#a→b, b→d, d→e");
});

test("rule 7: a filter chooses what is transferred, not what it is built on", () => {
  const isChosen = ({ name }: { readonly name: string }) => name.startsWith("auto");

  expect(summary(plan("a=manual b=auto1 c=manual2 d=auto2", "a", { isChosen }))).toBe("a→b, b→d");
});

test("rule 8: without intermediate snapshots, one step leads to the newest that is chosen", () => {
  const isChosen = ({ guid }: { readonly guid: string }) => guid !== "e";

  expect(summary(plan("a b c d e", "a", { intermediate: "none", isChosen }))).toBe("a→d");
  expect(summary(plan("a b c", undefined, { intermediate: "none", initial: "all" }))).toBe("→c");
});

test("rule 9: a receiver is in sync if nothing chosen is later than the base, and told is where the sender's cursor belongs", () => {
  const isChosen = ({ guid }: { readonly guid: string }) => guid === "a";

  expect(plan("a b", "a b")).toMatchObject({ state: "in-sync", newest: { guid: "b", order: 101n } });
  expect(plan("a #b", "a b")).toMatchObject({ state: "in-sync", newest: { guid: "b", kind: "bookmark" } });
  expect(plan("a b c", "b", { isChosen })).toMatchObject({ state: "in-sync", newest: { guid: "b" } });
});

test("rule 10: snapshots that only the receiver has are a conflict, with and without something to send", () => {
  const diverged = plan("a b c d", "a b x y");
  const ahead = plan("a b", "a b x y");

  expect(diverged).toMatchObject({ state: "diverged", common: { guid: "b", order: 2n } });
  expect(diverged.state === "diverged" && [guids(diverged.receiverOnly), guids(diverged.senderOnly)]).toEqual(
    ["x y", "c d"],
  );
  expect(ahead).toMatchObject({ state: "receiver-ahead", common: { guid: "b" } });
  expect(ahead.state === "receiver-ahead" && guids(ahead.receiverOnly)).toBe("x y");
});

test("rule 11: two pasts without a common version are a conflict", () => {
  const planned = plan("a #b c", "x y");

  expect(planned.state === "no-common" && [guids(planned.receiverOnly), guids(planned.senderOnly)]).toEqual([
    "x y",
    "a c",
  ]);
  expect(summary(plan("a b", "x", { baseIsNewest: false }))).toBe("no-common");
  expect(summary(plan("", "x"))).toBe("no-common");
});

test("rule 12: a dataset without snapshots is occupied: a first transfer would overwrite it", () => {
  expect(summary(plan("a", "", { initial: "all" }))).toBe("occupied");
  expect(summary(plan("a", "", { initial: "none" }))).toBe("occupied");
});

test("rule 12: a dataset without snapshots is no conflict while there is nothing to send", () => {
  expect(summary(plan("", ""))).toBe("nothing-to-send");
});

test("rule 13: a first transfer brings the newest snapshot, all, or is refused, as is wanted", () => {
  expect(summary(plan("a b #b c #d", undefined, { initial: "newest" }))).toBe("→c");
  expect(summary(plan("a b #b c #d", undefined, { initial: "all" }))).toBe("→a, a→b, b→c");
  expect(summary(plan("a b #b c #d", undefined, { initial: "none" }))).toBe("refused");
});

test("rule 13: a sender without snapshots has nothing to send, whatever is wanted", () => {
  for (const initial of ["newest", "all", "none"] as const) {
    expect(summary(plan("#a #b", undefined, { initial }))).toBe("nothing-to-send");
    expect(summary(plan("", undefined, { initial }))).toBe("nothing-to-send");
    expect(summary(plan("a", undefined, { initial, isChosen: () => false }))).toBe("nothing-to-send");
  }
});

test("rule 14: a stream that was cut goes on, and the next steps go on from its end", () => {
  const partial = { toGuid: "b", fromGuid: "a", position };

  const planned = plan("#a b c d", "a", { partial });

  expect(summary(planned)).toBe("resume #a→b, b→c, c→d");
  expect(planned).toMatchObject({ steps: [{ partial }, {}, {}], discardsPartial: false });
});

test("rule 14: a first transfer that was cut goes on, whatever is wanted of first transfers by now", () => {
  for (const initial of ["newest", "all", "none"] as const)
    for (const receiver of [undefined, ""])
      expect(summary(plan("a b c", receiver, { initial, partial: { toGuid: "b", position } }))).toBe(
        "resume →b, b→c",
      );
});

test.each([
  ["its snapshot is gone", { toGuid: "x", fromGuid: "b", position }],
  ["only a bookmark is left of its snapshot", { toGuid: "e", fromGuid: "b", position }],
  ["its base is gone", { toGuid: "c", fromGuid: "x", position }],
  ["the receiver has got another snapshot since", { toGuid: "c", fromGuid: "a", position }],
  ["it was a first one, and the receiver has snapshots", { toGuid: "c", position }],
  ["the receiver has its snapshot already", { toGuid: "a", fromGuid: "b", position }],
])("rule 15: a stream that was cut is discarded if %s, and all is planned anew", (_, partial) => {
  expect(summary(plan("a b c #e", "a b", { partial }))).toBe("discard, b→c");
  expect(plan("a b #e", "a b", { partial: { ...partial, toGuid: "x" } })).toMatchObject({
    state: "in-sync",
    discardsPartial: true,
  });
});

test("rule 15: a stream to an older version, or to one that has arrived by now, doesn't go on", () => {
  expect(summary(plan("a b c", "b", { partial: { toGuid: "a", fromGuid: "b", position } }))).toBe(
    "discard, b→c",
  );
  expect(summary(plan("a b c d", "c b", { partial: { toGuid: "c", fromGuid: "b", position } }))).toBe(
    "discard, b→d",
  );
});

test("rule 16: what a discarded first transfer leaves behind doesn't block the next one", () => {
  expect(summary(plan("b c", "", { partial: { toGuid: "a", position } }))).toBe("discard, →c");
  expect(summary(plan("b c", "", { partial: { toGuid: "a", fromGuid: "x", position } }))).toBe("occupied");
});

test("rule 17: after all steps, or some of them, the next plan brings the rest and then nothing", () => {
  expect(summary(plan("a b c d", "a b"))).toBe("b→c, c→d");
  expect(summary(plan("a b c d", "a b c"))).toBe("c→d");
  expect(summary(plan("a b c d", "a b c d"))).toBe("in-sync");
});

test("several snapshots go in one stream where both sides can do that", () => {
  const ranges = true;

  expect(summary(plan("a b #c d e", "a", { ranges }))).toBe("a→(b d)→e");
  expect(summary(plan("a b c d", undefined, { ranges, initial: "all" }))).toBe("→a, a→(b c)→d");
  expect(summary(plan("#a b c d", "a", { ranges }))).toBe("#a→b, b→(c)→d");
});

test("a stream with several snapshots never brings one that is not chosen", () => {
  const isChosen = ({ guid }: { readonly guid: string }) => guid === guid.toLowerCase();

  expect(summary(plan("a X b c d Y e f g", "a", { ranges: true, isChosen }))).toBe(
    "a→b, b→(c)→d, d→e, e→(f)→g",
  );
  expect(summary(plan("a b c", "a", { ranges: true, intermediate: "none" }))).toBe("a→c");
});

test("a stream that was cut is a step of its own", () => {
  const partial = { toGuid: "b", fromGuid: "a", position };

  expect(summary(plan("a b c d", "a", { ranges: true, partial }))).toBe("resume a→b, b→(c)→d");
});

test("a stream brings at most a hundred snapshots", () => {
  const numbers = Array.from({ length: 251 }, (_, index) => `s${index}`).join(" ");

  const planned = plan(numbers, "s0", { ranges: true });

  expect(planned.state === "steps" && planned.steps.map(({ through }) => through.length + 1)).toEqual([
    100, 100, 50,
  ]);
});

test("a wrong choice is the caller's mistake", () => {
  expect(() => plan("a", "a", { initial: "most_recent" as "all" })).toThrow(
    new RangeError('input.initial must be "newest" or "all" or "none", not "most_recent"'),
  );
  expect(() => plan("a", "a", { ranges: 1 as unknown as boolean })).toThrow(TypeError);
});

test("20,000 snapshots on both sides are planned with a few dozen looks at each", () => {
  let looksCount = 0;
  const many = history(Array.from({ length: 20_001 }, (_, index) => `s${index}`).join(" ")).map(
    (version) =>
      new Proxy(version, {
        get(...look): unknown {
          looksCount += 1;
          return Reflect.get(...look);
        },
      }),
  );

  const planned = planDataset({
    sender: many,
    receiver: many.slice(0, -1),
    initial: "newest",
    intermediate: "all",
    baseIsNewest: true,
    ranges: true,
  });

  expect(summary(planned)).toBe("s19999→s20000");
  expect(looksCount).toBeGreaterThan(many.length);
  expect(looksCount).toBeLessThan(50 * many.length);
});
