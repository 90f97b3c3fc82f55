import { expect, test } from "vitest";
import { RECORD_CODEC, STRUCTURED } from "../src/structured/codec.ts";

const TEXT = 'a "long" text, ä'.repeat(1000);

test("a long record is decoded as it was encoded, whatever happens to the original and to earlier copies", () => {
  const tags = ["a"];
  const bytes = RECORD_CODEC.encode({ text: TEXT, tags, same: tags, nothing: null }) as Uint8Array;
  const expected = { text: TEXT, tags: ["a"], same: ["a"], nothing: null };

  tags.push("b");
  const first = RECORD_CODEC.decode(bytes) as typeof expected;
  first.tags.push("c");

  expect(first.same).toEqual(["a"]);
  expect(RECORD_CODEC.decode(bytes)).toStrictEqual(expected);
  expect(STRUCTURED.decode(bytes.slice())).toStrictEqual(expected);
});
