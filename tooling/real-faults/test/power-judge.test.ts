import { expect, test } from "vitest";
import { PowerJudge, type PowerNote, type Remains } from "../src/index.ts";

const FLUSH_BEGAN: PowerNote = { type: "began", call: "flush" };
const FLUSH_ENDED: PowerNote = { type: "ended", call: "flush", isDurable: true, atMs: 0 };

function put(key: string, value: number, isDurable = false): PowerNote[] {
  return [
    { type: "began", call: key },
    { type: "writes", call: key, key, value },
    { type: "ended", call: key, isDurable, atMs: 0 },
  ];
}

function remains(values: Record<string, number> = {}, links: number[] = [], jobsCount = 0): Remains {
  return { values: new Map(Object.entries(values)), links, jobsCount };
}

test("a strict write must survive, and so must the writes before it", () => {
  const faults = new PowerJudge().judge([...put("a", 1), ...put("b", 2, true), ...put("c", 3)], remains(), 0);

  expect(faults).toEqual(["the flushed write a = 1 is lost", "the strict write b = 2 is lost"]);
});

test("a flush covers what was acknowledged before it began, once it has ended", () => {
  const notes = [...put("a", 1), FLUSH_BEGAN, ...put("b", 2)];

  expect(new PowerJudge().judge(notes, remains(), 0)).toEqual([]);
  expect(new PowerJudge().judge([...notes, FLUSH_ENDED], remains(), 0)).toEqual([
    "the flushed write a = 1 is lost",
  ]);
});

test("a relaxed write may be lost only while it is young", () => {
  expect(new PowerJudge(1000).judge(put("a", 1), remains(), 1000)).toEqual([]);
  expect(new PowerJudge(1000).judge(put("a", 1), remains(), 1001)).toEqual([
    "the write a = 1 is lost after 1001 ms",
  ]);
});

test("a later loss neither takes what has survived nor brings back what was lost", () => {
  const judge = new PowerJudge();

  expect(judge.judge([...put("a", 1), ...put("b", 2)], remains({ a: 1 }), 0)).toEqual([]);
  expect(judge.judge([], remains({ b: 2 }), 0)).toEqual([
    "a changed from 1 to undefined without a write",
    "b changed from undefined to 2 without a write",
  ]);
});

test.each([
  { links: [1, 2], jobs: 2, faults: [] },
  { links: [2], jobs: 2, faults: ["2 transactions have left the links 2"] },
  { links: [1, 3], jobs: 2, faults: ["2 transactions have left the links 1 3"] },
  { links: [1, 2], jobs: 1, faults: ["2 transactions have left 1 jobs"] },
])("two transactions need their own links and jobs: $links, $jobs", ({ links, jobs, faults }) => {
  expect(new PowerJudge().judge(put("chain", 2), remains({ chain: 2 }, links, jobs), 0)).toEqual(faults);
});

test("an id must not repeat after a loss", () => {
  const judge = new PowerJudge();
  const notes: PowerNote[] = [{ type: "got", name: "id 7" }];

  expect(judge.judge(notes, remains(), 0)).toEqual([]);
  expect(judge.judge(notes, remains(), 0)).toEqual(["id 7 was given twice"]);
});
