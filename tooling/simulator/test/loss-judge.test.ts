import { expect, test } from "vitest";
import { LossJudge } from "../src/index.ts";

test.each([
  ["power none", /^$/],
  ["power both", /^$/],
  ["power flush none", /^$/],
  ["failure both none", /^$/],
  ["none", /was unflushed, and is lost/],
  ["flush power none", /was durable, and is lost/],
  ["strict power none", /was durable, and is lost/],
  ["second power none", /was durable, and is lost/],
  ["power both none", /was durable, and is lost/],
  ["power a", /b holds nothing/],
  ["power b", /a part of it/],
  ["power none both", /a part of it/],
])("the judge decides on a relaxed write of the keys a and b, followed by: %s", (steps, complaint) => {
  const complaints: string[] = [];
  let nowMs = 0;
  const complain = (message: string): void => void complaints.push(message);
  const judge = new LossJudge({ nowMs: () => nowMs, isPunctual: true, complain, count: () => {} });
  const write = judge.begin(["a", "b"], "relaxed");
  const find = (where: string): void =>
    judge.read(
      judge.now(),
      new Map(write.keys.map((key) => [key, where === key || where === "both" ? write.name : undefined])),
    );
  const events: Readonly<Record<string, () => unknown>> = {
    power: () => judge.struck("power"),
    failure: () => judge.struck("write-back"),
    flush: () => judge.flushed(judge.now()),
    strict: () => judge.acknowledged(judge.begin(["c"], "strict")),
    second: () => (nowMs += 1100),
  };
  judge.acknowledged(write);

  for (const step of steps.split(" ")) (events[step] ?? find)(step);

  expect(complaints.join()).toMatch(complaint);
});
