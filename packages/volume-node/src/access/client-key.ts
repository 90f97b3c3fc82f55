import { randomBytes } from "node:crypto";
import { checkClientName } from "@holdfast/remote";

/** Makes a key of 256 random bits for the client `name`: 1 to 64 letters, digits, dots, dashes and underscores. */
export function makeClientKey(name: string): string {
  checkClientName(name);
  return `${name}:${randomBytes(32).toString("base64url")}`;
}
