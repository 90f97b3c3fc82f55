import { MIB } from "@holdfast/environment/internal";
import { parseCacheSize } from "@holdfast/text";
import { expect, test } from "vitest";
// Without patient times: only checks of arguments use this call.
import { openVolume } from "../src/index.ts";

test("a cache size whose unit was forgotten is refused before the volume is touched", async () => {
  expect(parseCacheSize("256M")).toBe(256 * MIB);
  expect(() => parseCacheSize("256")).toThrow('--cache must be a size from 1M to 1T, not "256"');
  await expect(openVolume("no-such-volume", { cacheBytes: 256 })).rejects.toThrow(/cacheBytes.*1048576/);
});
