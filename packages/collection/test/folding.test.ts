import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { folded } from "../src/folding.ts";

test.each([
  ["Ada@Example.org", "ada@example.org"],
  ["STRASSE", "Straße", "STRAẞE"],
  ["ΟΔΟΣ", "οδος", "οδοσ"],
  ["Zoë", "ZOE\u0308"],
  ["\u212A", "K"],
  ["İ", "i\u0307"],
  ["한", "\u1112\u1161\u11AB"],
  ["q\u0307\u0323", "Q\u0323\u0307"],
])("the spellings of %s are one value", (...spellings) => {
  expect(new Set(spellings.map(folded)).size).toBe(1);
});

test.each([
  ["é", "e"],
  ["ı", "i"],
  ["x²", "x2"],
  ["\uD800", "\uD801"],
])("%s and %s stay apart", (one, other) => {
  expect(folded(one)).not.toBe(folded(other));
});

test("letters that Unicode 16 has added or paired are left as they are, as older versions of Node.js leave them", () => {
  const letters = "\u{10D50}\uA7CB\u0264\uA7DC\u019B";

  expect(folded(letters)).toBe(letters);
});

test("no version of Node.js folds any character differently", { tags: "long" }, () => {
  const hash = createHash("sha256");
  for (let code = 0; code <= 0x10_ffff; code += 1)
    hash.update(folded(`A${String.fromCodePoint(code)}\u0323`));

  expect(hash.digest("hex").slice(0, 16)).toBe("dff252759183828b");
});
