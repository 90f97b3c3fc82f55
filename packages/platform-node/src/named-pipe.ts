/*
 * Visits to a named pipe of Windows, whose process may be paused.
 *
 * A pipe takes four connections that are not accepted yet. For another one `connect` waits 30 s, and keeps its thread from ending even if the
 * socket is destroyed. Opening the pipe like a file fails at once instead, so that comes first. It takes a place too. Each visit therefore takes
 * two, and the first of them is not the last that is free.
 */
import { closeSync, openSync } from "node:fs";
import { codeOf } from "@holdfast/environment/stable";

/** Connects and hangs up, which wakes the listener. Returns the code of a failure: EBUSY if the pipe is full. */
export function knockAtPipe(path: string): string | undefined {
  return failureOfOpening(path) ?? failureOfOpening(path);
}

/** If this is false, `connect` must follow at once. */
export function isPipeFull(path: string): boolean {
  return failureOfOpening(path) === "EBUSY";
}

function failureOfOpening(path: string): string | undefined {
  try {
    closeSync(openSync(path, "r"));
    return undefined;
  } catch (error) {
    return codeOf(error);
  }
}
