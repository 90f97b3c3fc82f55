import { UsageError } from "@holdfast/text";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { keepDefaultTimes } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { timingOf } from "../../../src/cli/commands/run-times.ts";
import { ExitCode } from "../../../src/cli/exit-codes.ts";
import { runHere } from "../../run-here.ts";

test("a factor of 1 gives the default times", () => {
  expect(timingOf("1")).toEqual(DEFAULT_MEMBER_TIMING);
});

test("a factor applies to all times but those that are named, wherever it stands", () => {
  expect(timingOf("quorum.deviceStallMs=30000,courtesyMs=0,4")).toMatchObject({
    leaseMs: 2400,
    courtesyMs: 0,
    session: { peerTimeoutMs: 1600 },
    quorum: { electionTimeoutMs: 1600, deviceStallMs: 30_000 },
  });
});

test("run refuses times that do not fit before it looks for the volume", async () => {
  keepDefaultTimes();
  const { code, stderr } = await runHere(["run", "missing.hf", "--timing", "2,leaseMs=5000"]);

  expect([code, stderr]).toEqual([ExitCode.usage, expect.stringContaining("broken after 2000 ms")]);
});

test.each([
  ["", "a factor from 1 to 1000"],
  ["0.5", "a factor from 1 to 1000"],
  ["1e9", "a factor from 1 to 1000"],
  ["2,3", "one factor"],
  ["lease=5", "the settings are recoveryMs"],
  ["__proto__=5", "has no setting"],
  ["leaseMs=5s", "milliseconds"],
  ["watchMs=0", "milliseconds"],
  ["leaseMs=5000", "has not expired when locks are broken"],
])("--timing %j is refused with the reason", (text, reason) => {
  expect(() => timingOf(text)).toThrow(UsageError);
  expect(() => timingOf(text)).toThrow(reason);
});
