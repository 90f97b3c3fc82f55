/* Runs the command line in the test's process, which costs a fraction of a new one. For commands that need no pipe and no signal. */
import { completeTiming, DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { type Result, withoutProgress } from "@holdfast/workplace";
import { changedTiming } from "@holdfast/workplace/times";
import { type MockInstance, vi } from "vitest";
import { runCommandLine } from "../src/cli/program.ts";

const PRODUCT_TIMING = { ...DEFAULT_MEMBER_TIMING };

let runningCount = 0;

/** Runs a command to its end, with the times of the test. Its lines of progress are left out. */
export async function runHere(args: readonly string[]): Promise<Result> {
  // Short commands have no option for their times. The other members of a patient test have their own.
  Object.assign(DEFAULT_MEMBER_TIMING, completeTiming(changedTiming()));
  runningCount += 1;
  try {
    const { result, stdout, stderr } = await captureOutput(() => runCommandLine(args));
    return { code: result, signal: null, stdout, stderr: withoutProgress(stderr) };
  } finally {
    runningCount -= 1;
    if (runningCount === 0) Object.assign(DEFAULT_MEMBER_TIMING, PRODUCT_TIMING);
  }
}

/** Collects what `work` prints. */
export async function captureOutput<T>(
  work: () => Promise<T>,
): Promise<{ result: T; stdout: string; stderr: string }> {
  const output = { stdout: "", stderr: "" };
  const capture = (name: keyof typeof output): MockInstance =>
    vi.spyOn(process[name], "write").mockImplementation((chunk, done: unknown) => {
      output[name] += Buffer.from(chunk).toString();
      if (typeof done === "function") done();
      return true;
    });
  const spies = [capture("stdout"), capture("stderr")];
  try {
    return { result: await work(), ...output };
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
}
