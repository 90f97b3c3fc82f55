import type { OriginEntry } from "@holdfast/environment";
import type { Failures } from "./failures.ts";

/** A leading slash, or a step "." or "..". Some servers also end a step at a backslash or a semicolon. */
const LEADS_OUT = /^[/\\]|(?:^|[/\\])\.\.?(?:$|[/\\;])/;

/** True if no server or file system can take this name for a place outside the base. */
export function staysInside(name: string): boolean {
  return !LEADS_OUT.test(name) && !name.includes("\0");
}

/** Refuses a name that no object below the base can have. */
export function checkName(name: string, failures: Failures): void {
  if (name === "" || !staysInside(name))
    throw failures.notFound("the name does not lead below the origin's address");
}

/** A name as the path of a URL. Registries route by a literal "@" and ":". A "+" is escaped, because S3 reads it as a space. */
export function urlPath(name: string): string {
  return encodeURIComponent(name).replace(/%(?:2F|40|3A|2C|3D)/g, decodeURIComponent);
}

/** Orders entries by the UTF-8 bytes of their names. */
export function inByteOrder(entries: readonly OriginEntry[]): OriginEntry[] {
  return entries
    .map((entry) => ({ entry, key: Buffer.from(entry.name) }))
    .sort((a, b) => Buffer.compare(a.key, b.key))
    .map(({ entry }) => entry);
}
