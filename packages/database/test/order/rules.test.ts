/* Each row of the rule, with and without the code that keeps it. */
import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { tryPrograms } from "./model.ts";
import {
  backupSeesEarlierWrite,
  bodyMayAwaitLaterCall,
  bodyPassesHeldWrite,
  cancelledWriteHoldsNoneUp,
  readPassesOtherKeys,
} from "./plays.ts";
import * as subject from "./subject.ts";

const PLAYS = [
  ["a backup sees a write that was called before it", backupSeesEarlierWrite, "order-backup"],
  ["a transaction holds up no plain call", bodyMayAwaitLaterCall, "order-transaction-holds-nothing"],
  ["a body that runs again waits for no write of other code", bodyPassesHeldWrite, "order-body-passes"],
  ["a read does not wait for writes to other keys", readPassesOtherKeys, "order-other-keys"],
  ["a cancelled write holds up no later call", cancelledWriteHoldsNoneUp, "order-cancelled-leaves"],
] as const;

const OF_MODEL = [
  "order-write-write",
  "order-write-read",
  "order-read-write",
  "order-delete-range",
  "order-scan",
  "order-short-scan",
  "order-transaction",
  "order-snapshot",
];

let mutants: Promise<(rule: string) => typeof subject> | undefined;

async function without(rule: string): Promise<typeof subject> {
  const rules = [...OF_MODEL, ...PLAYS.map((play) => play[2])];
  mutants ??= importMutants<typeof subject>(new URL("subject.ts", import.meta.url), rules);
  return (await mutants)(rule);
}

test.each(PLAYS)("%s", async (_name, play) => {
  expect(await play(subject, 60_000)).toBe(true);
});

test.for(PLAYS)("a mutant breaks the rule that %s", { tags: "long" }, async ([, play, rule]) => {
  expect(await play(await without(rule), 1000)).toBe(false);
});

test.for(OF_MODEL)("random programs catch the mutant %s", { tags: "long" }, async (rule) => {
  const trial = { seed: 1, programsCount: 2000, weights: { calm: 1 }, shrinks: false };

  await expect(tryPrograms(await without(rule), trial)).rejects.toThrow("not the order of the calls");
});
