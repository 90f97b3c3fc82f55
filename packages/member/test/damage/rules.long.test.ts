import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { DAMAGED } from "./damaged-volume.ts";
import { play } from "./scenarios.ts";

const RULES = [
  [
    "a scan fails while one lost key has no newer row (V15)",
    "knownKeyLeft",
    DAMAGED,
    "damage-needs-newer-rows",
  ],
  ["a scan fails while one lost key is unknown (V15)", "unknownKeyLeft", DAMAGED, "damage-needs-all-keys"],
  ["new keys that pass the filter prove nothing (V15)", "manyNewKeys", DAMAGED, "damage-needs-digest"],
  [
    "a row that is newer than a snapshot replaces nothing in it (V15)",
    "replacedAfterSnapshot",
    [100, DAMAGED],
    "damage-in-snapshots",
  ],
  ["an index is not rebuilt from a damaged block (V16)", "footerAndValue", DAMAGED, "rebuilt-index-verified"],
  ["a list that skips damage shows no older value (V17)", "skipped", ["new"], "skipped-damage-hides"],
  ["no older value is back after a repair (V18)", "repaired", "absent", "repair-deletes"],
  ["the server gives up no item by itself (V19)", "leftAlone", DAMAGED, "repair-needs-operator"],
  [
    "a watcher is told that a repair has changed items (V20)",
    "watched",
    "ERR_HOLDFAST_WATCH_EXPIRED",
    "repair-ends-log",
  ],
  [
    "no older value of a known key is back after the repair of a journal (V22)",
    "journalRepaired",
    "absent",
    "journal-repair-deletes",
  ],
  [
    "a server gives up no other loss of a journal than the listed one (V23)",
    "otherJournalLoss",
    "ERR_HOLDFAST_JOURNAL_DAMAGED",
    "journal-repair-as-listed",
  ],
] as const;

const without = await importMutants<{ play: typeof play }>(
  new URL("scenarios.ts", import.meta.url),
  RULES.map((rule) => rule[3]),
);

test.each(RULES)("%s", async (_name, story, seen, rule) => {
  expect(await play(story)).toEqual(seen);
  expect(await without(rule).play(story)).not.toEqual(seen);
});
