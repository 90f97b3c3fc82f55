/* Runs the command line in the test's process, which costs a fraction of a new one. For commands that need no pipe and no signal. */
import { type Result, withoutProgress } from "@holdfast/workplace";
import { type MockInstance, vi } from "vitest";
import { runCommandLine } from "../src/cli/program.ts";

/** Runs a command to its end. Its lines of progress are left out. */
export async function runHere(args: readonly string[]): Promise<Result> {
  const { result, stdout, stderr } = await captureOutput(() => runCommandLine(args));
  return { code: result, signal: null, stdout, stderr: withoutProgress(stderr) };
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
