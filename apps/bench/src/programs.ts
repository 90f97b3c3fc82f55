/*
 * The other side of a measurement runs in a process of its own, so that the two do not share an event loop.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Child, startModule } from "@holdfast/processes";

/** It answers each line with a line, and ends in order when its channel closes. */
export type Program = Child<string, string>;

/**
 * Starts a module of this package's build and resolves with the first line it says.
 *
 * @param module - Path below `dist`.
 * @param flags - Options of Node.js.
 */
export async function startProgram(
  module: string,
  words: readonly string[],
  flags: readonly string[] = [],
): Promise<{ readonly child: Program; readonly greeting: string }> {
  const child: Program = startModule(programPath(module), words, { flags, env: measuredEnvironment() });
  return { child, greeting: await child.next() };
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
