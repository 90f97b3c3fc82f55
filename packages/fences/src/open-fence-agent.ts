import { constants } from "node:fs";
import { access, stat } from "node:fs/promises";
import { resolve } from "node:path";
import {
  errorClass,
  type ErrorClass,
  type ErrorOf,
  type FenceAgent,
  type FenceScope,
} from "@holdfast/environment/internal";
import { executableFenceAgent } from "@holdfast/platform-node";
import { checkFencesWork } from "./fence-setup-error.ts";

/** This process cannot run the fence agent. It is reported at the start, before the agent is needed. */
export interface FenceAgentError extends ErrorOf<"ERR_HOLDFAST_FENCE_AGENT", { path: string }> {}
export const FenceAgentError: ErrorClass<FenceAgentError> = errorClass(
  { name: "FenceAgentError", code: "ERR_HOLDFAST_FENCE_AGENT", category: "usage" },
  ({ path }) =>
    `the fence agent ${path} is not a file that this process may execute: check the path and its permissions`,
);

/**
 * The fence agent at a path.
 *
 * @throws {@link FenceAgentError} `ERR_HOLDFAST_FENCE_AGENT` when it cannot be executed.
 */
export async function openFenceAgent(path: string, scope: FenceScope = "host"): Promise<FenceAgent> {
  checkFencesWork();
  const absolute = resolve(path);
  try {
    await access(absolute, constants.X_OK);
    // For a directory, X_OK means something else.
    if (!(await stat(absolute)).isFile()) throw new Error("it is not a file");
  } catch (cause) {
    throw new FenceAgentError({ path: absolute }, { cause });
  }
  return { ...executableFenceAgent(absolute), scope };
}
