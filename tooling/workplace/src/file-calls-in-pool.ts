import { threadPool } from "@holdfast/block-device/internal";
import { onTestFinished, vi } from "vitest";

/** For a test that replaces functions of `node:fs`. On a busy machine a spare thread makes some file calls, and it has the real functions. */
export function keepFileCallsInPool(): void {
  const spy = vi.spyOn(threadPool().spare, "isPossible", "get").mockReturnValue(false);
  onTestFinished(() => spy.mockRestore());
}
