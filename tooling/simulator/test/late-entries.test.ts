import { beforeEach, expect, test } from "vitest";
import { LateEntries } from "../src/shadow/late-entries.ts";

const RID = 5n;
const ENTRY = new TextEncoder().encode("key own");
let entries: LateEntries;

beforeEach(() => {
  entries = new LateEntries();
  entries.lives(RID, 1);
  entries.landed(RID, ENTRY);
});

test("what landed before the eviction may be acknowledged behind it", () => {
  entries.evicted(RID, 1);

  expect(entries.acknowledged(RID, "own")).toBeUndefined();
});

test("what landed behind the eviction may not be acknowledged, whatever records are read again", () => {
  entries.evicted(RID, 1);

  expect(entries.landed(RID, ENTRY)).toBe(true);
  entries.lives(RID, 1);
  entries.evicted(RID, 1);

  expect(entries.acknowledged(RID, "own")).toContain("after its eviction");
});

test("who joined anew writes for itself, until it is evicted again", () => {
  entries.evicted(RID, 1);
  expect(entries.landed(RID, ENTRY)).toBe(true);
  entries.lives(RID, 2);
  expect(entries.acknowledged(RID, "own")).toContain("after its eviction");

  expect(entries.landed(RID, ENTRY)).toBe(false);
  expect(entries.acknowledged(RID, "own")).toBeUndefined();
  entries.evicted(RID, 2);
  expect(entries.landed(RID, ENTRY)).toBe(true);

  expect(entries.acknowledged(RID, "own")).toContain("after its eviction");
});

test("a write that the server has executed may be acknowledged beside a late entry", () => {
  entries.evicted(RID, 1);
  entries.landed(RID, ENTRY);

  expect(entries.acknowledged(RID, "shipped")).toBeUndefined();
});
