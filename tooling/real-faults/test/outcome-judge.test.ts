import { expect, test } from "vitest";
import { OutcomeJudge, type OutcomeNote } from "../src/index.ts";

const WAITING: OutcomeNote = { type: "waiting", waiter: "w", id: "a", pid: 1 };
const STOPPED: readonly OutcomeNote[] = [
  { type: "disturbed", pid: 1 },
  { type: "disturbed", pid: 1 },
];
const ENDED = [WAITING, start("a1"), end("a1"), told("completed a1")];

/** The first letter of a run is the id of its job. */
function start(run: string, pid = 1): OutcomeNote & { type: "run" } {
  return { type: "run", queue: "narrow", id: run.charAt(0), run, pid, atMs: 0 };
}

function end(run: string): OutcomeNote {
  return { type: "ran", run, outcome: `completed ${run}` };
}

function told(outcome: string): OutcomeNote {
  return { type: "told", waiter: "w", id: "a", outcome };
}

function paced(length: number, atMs: number, pid = 1): readonly OutcomeNote[] {
  return Array.from({ length }, (_, index) => ({ ...start(`p${atMs}-${index}`, pid), queue: "paced", atMs }));
}

function stored(atMs: number, sizeBytes = 3000): OutcomeNote {
  return { type: "stored", queue: "paced", ids: ["a"], sizeBytes, atMs };
}

function keptByCount(length: number): readonly OutcomeNote[] {
  const ids = Array.from({ length }, (_, index) => String(index));
  return [
    ...ids.flatMap((id) => [
      { ...start(id), id },
      end(id),
      { type: "told", id, outcome: `completed ${id}` } as const,
    ]),
    { type: "stored", queue: "narrow", ids, sizeBytes: 0, atMs: 50_000 },
  ];
}

test.each<[string, readonly OutcomeNote[]]>([
  ["", [...ENDED, told("completed a1"), { type: "progress", id: "a", run: "a1" }, stored(30_000)]],
  ["", [{ ...WAITING, pid: 2 }]],
  ["", [start("a1"), start("b1"), end("a1"), start("c1")]],
  ["", [start("a1"), start("b1"), ...STOPPED, start("a2", 2), start("b2", 2)]],
  ["", [...paced(8, 1500), ...paced(8, 3500)]],
  ["a waiter for a got no answer", [WAITING, start("a1"), end("a1"), ...STOPPED]],
  ['no handler of a has the outcome "unknown"', [...ENDED, told("unknown")]],
  ['no handler of a has the outcome "completed a1"', [start("a1"), told("completed a1")]],
  ['no handler of a has the outcome "completed b1"', [start("b1"), end("b1"), told("completed b1")]],
  [
    'a has two outcomes: "completed a1" and "completed a0"',
    [start("a0"), end("a0"), ...ENDED, told("completed a0")],
  ],
  ["a started after its outcome was told", [...ENDED, start("a2")]],
  ["a has the progress of another job", [start("b1"), { type: "progress", id: "a", run: "b1" }]],
  ["3 jobs ran at once when c started", [start("a1", 2), start("b1", 3), ...STOPPED, start("c1", 4)]],
  ["3 jobs ran at once when d started", [...STOPPED, start("a1"), start("b1"), start("c1"), start("d1")]],
  ["9 jobs started in the window until 3499", [...paced(8, 1500), ...STOPPED, ...paced(1, 3499, 2)]],
  ["", keptByCount(40)],
  ["narrow has items of 41 jobs that ended long ago, such as 0", keptByCount(41)],
  ["paced has items of 1 jobs that ended long ago, such as a", [...ENDED, stored(50_000)]],
  ["paced takes 100000 bytes for 1 jobs", [stored(0, 100_000)]],
])("the judge of outcomes finds %j (%#)", (fault, notes) => {
  const judge = new OutcomeJudge();

  for (const note of notes) judge.take(note);

  expect(judge.verdict([1]).faults.join()).toBe(fault);
});
