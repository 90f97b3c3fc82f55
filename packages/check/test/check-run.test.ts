import { ManualClock, MemoryDevice } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { CheckRun, FINDINGS_MAX } from "../src/check-run.ts";

test("a report counts all findings, lists only the first, and no flood of warnings hides damage", () => {
  const run = new CheckRun({ device: new MemoryDevice(0), clock: new ManualClock() }, {});
  const finding = { part: "object", message: "", remedy: "" } as const;

  for (let count = 0; count < FINDINGS_MAX + 5; count += 1) run.find({ ...finding, severity: "warning" });
  run.find({ ...finding, severity: "damage" });

  expect(run.report).toMatchObject({ isSound: false, damageCount: 1, warningCount: FINDINGS_MAX + 5 });
  expect(run.report.findings).toHaveLength(FINDINGS_MAX + 1);
  expect(run.report.findings[0]?.severity).toBe("damage");
});
