import type { WorkerOptions } from "node:worker_threads";

/** Keeps the options of the user's program out of a thread. Its preloads would run again there, and fail on a port that is taken. */
export function withoutProgramOptions(): Pick<WorkerOptions, "execArgv" | "env"> {
  // Windows ignores the case of these names.
  const variables = Object.entries(process.env).filter(([name]) => name.toUpperCase() !== "NODE_OPTIONS");
  return { execArgv: [], env: Object.fromEntries(variables) };
}
