import { expect, test } from "vitest";
import { defaultLimitBytes } from "../src/caches/default-limit.ts";

const GIB = 2 ** 30;

test.each([
  ["holdfast:folder", GIB / 64, 1, GIB],
  ["holdfast:folder", 8 * GIB, 1, 4 * GIB],
  ["holdfast:folder", 8 * GIB, 4, GIB],
  ["a disk", 8 * GIB, 1, undefined],
])(
  "caches without a limit do not grow a volume for ever: %s, %i bytes, %i caches",
  (label, sizeBytes, count, limit) => {
    expect(defaultLimitBytes({ label, sizeBytes }, count)).toBe(limit);
  },
);
