/*
 * A foreign web page can point its own host name at this server (DNS rebinding) and then read from it. Its requests carry that name in
 * `Host`, so only names that the operator chose are answered. IP addresses and "localhost" cannot be rebound.
 */
import { isIP } from "node:net";
import { HttpRefusal } from "./refusal.ts";

const AUTHORITY = /^(?:\[([\da-f:.]+)\]|([\w.-]+))(?::\d{0,5})?$/i;

/** @throws {@link HttpRefusal} unless `authority` is an address, localhost, or among `allowed`. */
export function checkHost(
  authority: string,
  allowed: readonly string[],
  advice: string = "allow the name with --allow-host (allowedHosts in a program)",
): void {
  const [, address, name] = AUTHORITY.exec(authority) ?? [];
  const host = canonical(address ?? name ?? "");
  if (host === "") throw new HttpRefusal(400, "the Host header names no host");
  if (isIP(host) !== 0 || host === "localhost") return;
  if (allowed.some((entry) => entry === "*" || canonical(entry) === host)) return;
  throw new HttpRefusal(421, `this server does not answer for "${host}": ${advice}`);
}

function canonical(host: string): string {
  return host.toLowerCase().replace(/\.$/, "");
}
