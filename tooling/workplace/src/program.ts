import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { type Ending, start } from "@holdfast/processes";
import { onTestFinished } from "vitest";
import { HOLDFAST } from "./installed-module.ts";
import { openWithTimes, timeOptions } from "./times.ts";

/** How a {@link Program} starts. */
export interface Launch {
  /** Code that runs before Holdfast is loaded. */
  readonly before?: string;
  /** What runs the text that follows it. */
  readonly command?: readonly string[];
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** URL of the module, if not the bundle. */
  readonly module?: string;
}

const NODE = [process.execPath, "--input-type=module", "-e"];

/** A program in a process of its own. Its text sees `open` with the times of the test, `folder` and `HOLDFAST`, the URL of the module. */
export class Program {
  readonly child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #exit: Promise<Ending>;

  constructor(
    folder: string,
    text: string,
    { before = "", command = NODE, env, module = HOLDFAST }: Launch = {},
  ) {
    const source = `const HOLDFAST = ${JSON.stringify(module)}; const folder = ${JSON.stringify(folder)};
      ${before}
      const { open: openAsGiven } = await import(HOLDFAST);
      const open = (location, options) =>
        (${String(openWithTimes)})((timed) => openAsGiven(location, timed), options, ${JSON.stringify(timeOptions())});
      ${text}`;
    const child = start([...command, source, folder], {
      env: { ...process.env, ...env },
      // gVisor shuts an inherited socket down at its end, which would break the output of all later tests of this process.
      stdio: ["pipe", "pipe", command[0] === "runsc" ? "pipe" : "inherit"],
    });
    child.process.stderr?.pipe(process.stderr, { end: false });
    this.child = child.process;
    this.#exit = child.ended;
    onTestFinished(async () => void (await child.stop("SIGKILL")));
    if (this.child.stdout === null) throw new Error("the program has no output");
    this.#lines = createInterface({ input: this.child.stdout })[Symbol.asyncIterator]();
  }

  /** The next line that it prints; undefined at its end. */
  async line(): Promise<string | undefined> {
    const step = await this.#lines.next();
    return step.done === true ? undefined : step.value;
  }

  /** Its exit code, or the signal that ended it. */
  exit(): Promise<Ending> {
    return this.#exit;
  }
}
