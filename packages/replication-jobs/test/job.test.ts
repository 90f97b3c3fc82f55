import { formatDuration, parseDuration } from "@holdfast/text";
import { expect, test } from "vitest";
import { isOwnSnapshot, snapshotName } from "../src/jobs/replication-job.ts";
import { jobOf } from "./memory-world.ts";

test("a job without a name has the same one as long as its sides are the same", () => {
  const [first, again, other] = [{}, { every: "10m" }, { target: "zfs:backup/x" }].map(
    (values) => jobOf(values).name,
  );

  expect(first).toMatch(/^zfs-tank-zfs-backup-[0-9a-f]{12}$/);
  expect(again).toBe(first);
  expect(other).not.toBe(first);
});

test("sides with long and strange names give a name that can be one", () => {
  const { name } = jobOf({ source: `btrfs:/${"ü x/".repeat(80)}` });

  expect(name).toMatch(/^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$/);
});

test("names of snapshots sort by their time", () => {
  const times = [0, 999, 86_400_000, 1_798_000_000_123];

  const names = times.map((time) => snapshotName("auto", time));

  expect(names.at(-1)).toBe("auto_20261223_042640_123");
  expect(names.toSorted()).toEqual(names);
});

test.each([
  ["auto_20261223_042640_123", true],
  ["auto_manual", false],
  ["automatic_20261223_042640_123", false],
  ["auto_20261223_042640_123_kept", false],
])("whether %s is the job's own: %s", (name, isOwn) => {
  expect(isOwnSnapshot(jobOf({ snapshot: "auto", snapshots: "." }), name)).toBe(isOwn);
});

test.each([
  [{ source: "tank" }, 'source: "tank" does not exist, and is not a side of a replication'],
  [{ target: "zfs:tank" }, "target: it is the source: choose another place"],
  [
    { every: "10" },
    'every: "10" is not a duration of at least 1 s and at most ten years: write 90s, 10m, 2h or 1d',
  ],
  [{ rate: "fast" }, 'rate: "fast" is not a size'],
  [{ rate: "1K" }, "rate: it must be at least 4K"],
  [{ concurrency: 0 }, "concurrency: it must be a number from 1 to 64"],
  [{ snapshots: "(" }, 'snapshots: "(" is not a JavaScript regular expression'],
  [{ snapshot: "a b" }, 'snapshot: no snapshot\'s name can begin with "a b"'],
  [{ snapshot: true, keep: ["last:none"] }, 'keep: rule "last:none"'],
  [{ "keep-target": "last:1" }, "keep-target: only a job's own snapshots are ever destroyed"],
  [{ filter: { "tank/*": true } }, 'filter: rule "tank/*"'],
  [{ filter: [] }, "filter: it must have rules"],
  [{ children: false, filter: { "<": true } }, "filter: the datasets below the source are excluded"],
  [{ children: "no" }, "children: it must be true or false"],
  [{ mapping: { tank: 3 } }, "mapping: rule"],
])("%j is refused with what would be right", (values, message) => {
  expect(() => jobOf(values)).toThrow(message);
});

test.each([
  ["90s", 90_000, "1 min 30 s"],
  ["1h30m", 5_400_000, "1 h 30 min"],
  ["2 d", 172_800_000, "2 d"],
  ["1.5h", 5_400_000, "1 h 30 min"],
])("%s is a time", (text, ms, formatted) => {
  expect(parseDuration(text)).toBe(ms);
  expect(formatDuration(ms)).toBe(formatted);
});
