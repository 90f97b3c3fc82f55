import { join } from "node:path";
import { recordCommands } from "./commands.ts";
import { recordErrorCodes } from "./error-codes.ts";
import { recordExports } from "./exports.ts";

/** Everything that a build promises: exports, error codes, commands, exit codes, fields of JSON. */
export async function recordSurface(
  root: string,
  command: string = join(root, "apps", "node", "dist", "main.js"),
): Promise<readonly string[]> {
  return [...recordExports(root), ...recordErrorCodes(root), ...(await recordCommands(command))];
}
