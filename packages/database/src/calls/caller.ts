/*
 * Tells from which function the current call comes. The mechanisms have different reach and cost:
 *
 *   AsyncContext    follows a function everywhere, also into its timers and sockets. Under `--no-async-context-frame` it slows
 *                   every promise of the process, so it is switched off while no function is followed
 *   isCalledFrom    costs nothing until it is asked. But a runtime may omit the frames that await a call
 */
import { AsyncLocalStorage } from "node:async_hooks";

/** The maximum number of stack frames that are searched. */
const FRAMES_MAX = 200;

/** The depth of the stack in which a caller's line is sought. It is enough to get past built-in callers, such as `Array.map` and an event emitter. */
const CALLERS_MAX = 8;

/** A context value that a function and all asynchronous work that it starts can read, by way of `AsyncLocalStorage`. */
export class AsyncContext<T> {
  readonly #storage: AsyncLocalStorage<T> = new AsyncLocalStorage();
  #runningCount = 0;

  get current(): T | undefined {
    return this.#runningCount === 0 ? undefined : this.#storage.getStore();
  }

  async run<R>(value: T, work: () => Promise<R>): Promise<R> {
    this.#runningCount += 1;
    try {
      return await this.#storage.run(value, work);
    } finally {
      if ((this.#runningCount -= 1) === 0) this.#storage.disable();
    }
  }
}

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

/**
 * Captures the callers of a running method. The result gives their lines, nearest first, which costs more than the capture. The stack is
 * cut at the method and not by paths, because a bundler may put the library and the program in one file.
 */
export function callersOf(method: () => unknown): () => readonly string[] {
  const { stackTraceLimit } = Error;
  const here = { stack: "" };
  Reflect.set(Error, "stackTraceLimit", CALLERS_MAX);
  Error.captureStackTrace(here, method);
  Reflect.set(Error, "stackTraceLimit", stackTraceLimit);
  return () => linesOf(here.stack);
}

function linesOf(stack: unknown): readonly string[] {
  // A program's `Error.prepareStackTrace` may return anything.
  if (typeof stack !== "string") return [];
  const frames = stack.matchAll(/^\s*at (?:async )?(?:.*? \((.+:\d+):\d+\)|(.+:\d+):\d+)$/gm);
  return Array.from(frames, ([, named, bare = ""]) => named ?? bare).filter(
    (line) => !line.startsWith("node:"),
  );
}
