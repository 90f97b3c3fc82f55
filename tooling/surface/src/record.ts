import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { recordCommands } from "./commands.ts";
import { recordErrorCodes } from "./error-codes.ts";
import { recordExports } from "./exports.ts";

/** Everything that a build promises: exports, error codes, commands, exit codes, fields of JSON. */
export async function recordSurface(
  root: string,
  command: string = join(root, "apps", "node", "dist", "main.js"),
): Promise<readonly string[]> {
  const program = pathToFileURL(join(root, "apps", "node", "dist", "cli", "program.js"));
  return [...recordExports(root), ...recordErrorCodes(root), ...(await recordCommands(command, program))];
}
