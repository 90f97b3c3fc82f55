import { expect, onTestFinished, test } from "vitest";
import { printAboveProgress, Progress } from "../../../src/cli/output/progress.ts";
import { captureOutput } from "../../run-here.ts";

test("a terminal has a row for each piece of work, below the lines that stay", async () => {
  const { isTTY, columns } = process.stderr;
  Object.assign(process.stderr, { isTTY: true, columns: 6 });
  onTestFinished(() => void Object.assign(process.stderr, { isTTY, columns }));
  const [first, second] = [new Progress({ mayRedraw: true }), new Progress({ mayRedraw: true })];

  const { stderr } = await captureOutput(async () => {
    first.show("one");
    second.show("too long");
    first.end();
    printAboveProgress("note");
    second.end();
  });

  expect(stderr.split("\u001B[J")).toEqual([
    "",
    "one\r",
    "one\n long\u001B[A\r",
    " long\r",
    "note\n",
    " long\r",
    "\r",
  ]);
});
