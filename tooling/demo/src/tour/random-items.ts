import { randomBytes } from "node:crypto";

/** Items of about 1 kB, whose keys spread evenly behind the prefix. */
export function randomItems(prefix: string, count: number): Record<string, string> {
  return Object.fromEntries(
    Array.from({ length: count }, () => [
      prefix + randomBytes(8).toString("hex"),
      randomBytes(750).toString("base64"),
    ]),
  );
}
