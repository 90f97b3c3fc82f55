import { expect, test } from "vitest";
import { withoutProgress } from "../src/without-progress.ts";

test("tests overlook lines of progress, and neither warnings nor summaries", () => {
  const progress = [
    '{"progress":{"doneBytes":0,"bytesPerSecond":0}}',
    "name: 5 MiB of 20 MiB (25 %), 1 MiB/s, 15 s left",
    "backup: 0 B, 0 B/s",
    "data.hf#main: monday  75 B of about 1.5 KiB (4 %), 15 B/s, 1 min left",
    "mkfs: 3 of 100 (3 %)",
    "512 items so far",
  ];
  const others = 'holdfast: warning: still waiting\nstored "a.tar": 10 KiB in 0.1 s, 92.6 KiB/s\n';

  expect(withoutProgress(`${progress.join("\n")}\n${others}`)).toBe(others);
});
