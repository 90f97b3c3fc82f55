import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { type Child, start, Transcript } from "@holdfast/processes";

/** The folder of the examples. */
export const EXAMPLES: string = fileURLToPath(new URL("../", import.meta.url));

/** A running program, and what it prints. */
export type Example = Child & { readonly output: Transcript };

/**
 * Starts one of the examples, or another program whose whole path is given.
 *
 * @param launcher - The words before the path.
 */
export function startExample(
  example: string,
  args: readonly string[],
  launcher: readonly string[] = [process.execPath],
): Example {
  const child = start([...launcher, resolve(EXAMPLES, example), ...args], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  return Object.assign(child, { output: new Transcript(child.process.stdout) });
}
