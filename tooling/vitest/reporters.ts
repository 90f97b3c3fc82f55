import type { Reporter } from "vitest/node";
import { ClosingLine } from "./closing-line.ts";
import { Progress } from "./progress.ts";

type Choice = "default" | "minimal" | Reporter;

/** The reporters of a run that `.ci/run` counts. The closing line comes last. */
export function reporters(...others: readonly Choice[]): Choice[] {
  return [new Progress(), ...others, new ClosingLine()];
}
