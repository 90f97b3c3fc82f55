import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { DAMAGED } from "./damaged-volume.ts";
import { play } from "./scenarios.ts";

const RULES = [
  [
    "V15: a scan fails while one lost key has no newer row",
    "knownKeyLeft",
    DAMAGED,
    "damage-needs-newer-rows",
  ],
  ["V15: a scan fails while one lost key is unknown", "unknownKeyLeft", DAMAGED, "damage-needs-all-keys"],
  ["V15: new keys that pass the filter prove nothing", "manyNewKeys", DAMAGED, "damage-needs-digest"],
  [
    "V15: a row that is newer than a snapshot replaces nothing in it",
    "replacedAfterSnapshot",
    [100, DAMAGED],
    "damage-in-snapshots",
  ],
  ["V16: an index is not rebuilt from a damaged block", "footerAndValue", DAMAGED, "rebuilt-index-verified"],
  ["V17: a list that skips damage shows no older value", "skipped", ["new"], "skipped-damage-hides"],
  ["V18: no older value is back after a repair", "repaired", "absent", "repair-deletes"],
  ["V19: the server gives up no item by itself", "leftAlone", DAMAGED, "repair-needs-operator"],
  [
    "V20: a watcher is told that a repair has changed items",
    "watched",
    "ERR_HOLDFAST_WATCH_EXPIRED",
    "repair-ends-log",
  ],
  [
    "V22: no older value of a known key is back after the repair of a journal",
    "journalRepaired",
    "absent",
    "journal-repair-deletes",
  ],
  [
    "V23: a server gives up no other loss of a journal than the listed one",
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
