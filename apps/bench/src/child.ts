/*
 * The other side of a measurement, in a process of its own, so that the two do not share an event loop.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** A running child. */
export interface Child {
  /** Sends a line and resolves with the line that answers it; one at a time. */
  ask(line: string): Promise<string>;
  /** Lets it end in order and resolves when it has. */
  stop(): Promise<void>;
}

/**
 * Starts a module of this package's build and resolves with the first line it says.
 *
 * @param module - Path below `dist`.
 * @param flags - Options of Node.js.
 */
export async function startChild(
  module: string,
  words: readonly string[],
  flags: readonly string[] = [],
): Promise<{ readonly child: Child; readonly greeting: string }> {
  const child = fork(programPath(module), [...words], { execArgv: [...flags], env: measuredEnvironment() });
  const exited = once(child, "exit");
  const greeting = await nextLine(child, exited);
  return {
    greeting,
    child: {
      ask: async (line) => {
        const answer = nextLine(child, exited);
        child.send(line);
        return answer;
      },
      stop: async () => {
        if (child.connected) child.disconnect();
        await exited;
      },
    },
  };
}

/** Extra certificates slow each start of Node.js by the same time, which flatters the slower side of a ratio. */
export function measuredEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, NODE_EXTRA_CA_CERTS: undefined };
}

/** The path of a module below `dist`, or below `HOLDFAST_BENCH_PROGRAMS`, where tests keep bundles that start faster. */
export function programPath(module: string): string {
  return join(
    process.env["HOLDFAST_BENCH_PROGRAMS"] ?? fileURLToPath(new URL("../dist", import.meta.url)),
    module,
  );
}

/** In the child: says a line. */
export function say(line: string): void {
  process.send?.(line);
}

/** In the child: resolves when the parent has let go. */
export async function parentGone(): Promise<void> {
  await once(process, "disconnect");
}

async function nextLine(child: ChildProcess, exited: Promise<unknown>): Promise<string> {
  const gone = exited.then(() => {
    throw new Error(`a measured process ended early, exit code ${child.exitCode}`);
  });
  const [line] = await Promise.race([once(child, "message"), gone]);
  return String(line);
}
