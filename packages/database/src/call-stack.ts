/*
 * Identifies a caller by its stack trace. `AsyncLocalStorage` could do that too, but slows every promise of the process. A runtime may
 * omit the frames that await a call, so the caller needs a time limit as well.
 */

/** The maximum number of stack frames that are searched. */
const FRAMES_MAX = 200;

/** True if a function with this text in its name makes the present call, or awaits it. */
export function isCalledFrom(frame: string): boolean {
  const { stackTraceLimit } = Error;
  Reflect.set(Error, "stackTraceLimit", FRAMES_MAX);
  try {
    return String(new Error("the caller").stack).includes(frame);
  } finally {
    Reflect.set(Error, "stackTraceLimit", stackTraceLimit);
  }
}
