/* A starter that goes through ssh also gives the output of the login shell. That text would spoil every listing and stream. */
import { visible } from "@holdfast/environment";

import { EndpointError } from "../endpoint-error.ts";

/** Enough of the line to find it in a startup file. */
const SHOWN_LENGTH_MAX = 200;

/** The error for output that `program` cannot have printed. */
export function foreignOutput(program: string, output: string): EndpointError {
  const [line = ""] = output.trim().split("\n", 1);
  return new EndpointError(
    "ERR_HOLDFAST_ENDPOINT_COMMAND",
    `"${visible(line.slice(0, SHOWN_LENGTH_MAX))}" came before the output of ${program}: if a login shell starts it, make that shell print nothing`,
    { program },
  );
}
