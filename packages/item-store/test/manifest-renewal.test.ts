import { expect, test } from "vitest";
import { ManifestView } from "@holdfast/compaction";
import type { SegmentRef } from "@holdfast/segment";
import { ManifestRefresh } from "../src/flushing/manifest-refresh.ts";

test("a scan over many deletions looks for a newer manifest, once a second at most", () => {
  let [now, lookCount] = [0, 0];
  const renewal = new ManifestRefresh({
    clock: { now: () => now, wallMs: () => 0, at: () => () => {}, yield: async () => {} },
    manifest: () => ({ version: 1n, view: ManifestView.EMPTY }),
    refreshManifest: async () => {
      lookCount += 1;
    },
  });
  const ref = (tombstoneCount: number): SegmentRef => ({ tombstoneCount }) as SegmentRef;

  renewal.walked(ref(999));
  expect(lookCount).toBe(0);
  for (now = 0; now <= 2000; now += 100) renewal.walked(ref(1000));

  expect(lookCount).toBe(3);
});
