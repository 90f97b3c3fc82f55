import { expect, test } from "vitest";
import { JobJudge, type JobNote } from "../src/index.ts";

const ADDED: readonly JobNote[] = [
  { type: "adding", id: "a", attempts: 2 },
  { type: "added", id: "a" },
];
const END: JobNote = { type: "end", id: "a", pid: 1 };
const KILLED: JobNote = { type: "disturbed", pid: 1 };

function start(attempt: number, id = "a"): JobNote {
  return { type: "start", id, attempt, pid: 1 };
}

function tickAt(atMs: number): readonly JobNote[] {
  const id = `tick@${new Date(atMs).toISOString()}`;
  return [start(1, id), { type: "end", id, pid: 1 }];
}

test.each<[string, readonly JobNote[], number]>([
  ["", [...ADDED, start(1), END], 1],
  ["", [...ADDED, start(1), END, KILLED, start(2), END], 1],
  ["", [...tickAt(0), ...tickAt(500)], 2],
  ["a was added, and has neither ended nor failed", [...ADDED, start(1)], 0],
  ["2 jobs are done, not 1 to 1", [...ADDED, start(1), END], 2],
  ["a started after its end in an undisturbed process", [...ADDED, start(1), END, start(2), END], 1],
  ["attempt 1 of a started twice", [...ADDED, start(1), start(1), END], 1],
  ["a started more than 2 times", [...ADDED, start(3), END], 1],
  ["a started after its removal", [...ADDED, { type: "removed", id: "a" }, start(1)], 0],
  ["the tick before 1970-01-01T00:00:01.000Z has no job", [...tickAt(0), ...tickAt(1000)], 2],
  [
    "version 2 of b never started",
    [
      { type: "saw", id: "b", version: 1 },
      { type: "changed", id: "b", version: 2 },
    ],
    0,
  ],
])("the judge of queues finds %j (%#)", (fault, notes, done) => {
  const judge = new JobJudge();

  for (const note of notes) judge.take(note);

  expect(judge.verdict({ done }, new Set()).faults.join()).toBe(fault);
});
