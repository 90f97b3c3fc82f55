/*
 * Decides who may read the text that a program has given: whoever has the token, or whom the program authorizes. The peer's address and
 * the headers of a proxy prove nothing, since a proxy on the same host makes every visitor look local.
 */
import { timingSafeEqual } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { checkText } from "@holdfast/environment/internal";
import { HttpRefusal } from "../refusal.ts";

/** Who may see more than figures and the names of queues and datasets. Without these options, nobody may. */
export interface StatusAccess {
  /** A secret of at least 16 characters. A request gives it in the path, as in `/TOKEN/status.json`, or as `Authorization: Bearer TOKEN`. */
  readonly token?: string | undefined;
  /** Admits a request by returning exactly `true`. Other requests get the open page, unless they have the token. */
  readonly authorize?: Authorizer["authorize"] | undefined;
}

/** A method, so that a program may declare the request of its framework. */
interface Authorizer {
  authorize(request: IncomingMessage): boolean | undefined | PromiseLike<boolean | undefined>;
}

/** Checks a token. The error does not repeat it. */
export function checkToken(name: string, value: unknown): void {
  checkText(name, value);
  if (!/^[\w.~-]{16,}$/.test(value))
    throw new RangeError(
      `${name} must have at least 16 characters, and only letters, digits and "_.~-": make one with "openssl rand -hex 16"`,
    );
}

/** Compares in a time that does not tell how much of a guess is right. */
export function isToken(given: string, token: string): boolean {
  const [one, other] = [Buffer.from(given), Buffer.from(token)];
  return one.length === other.length && timingSafeEqual(one, other);
}

/**
 * True if a request may see everything.
 * @param inPath - The part of its path that stands in the place of a token.
 * @throws {@link HttpRefusal} if that is not the token.
 */
export async function isAdmitted(
  request: IncomingMessage,
  inPath: string | undefined,
  { token, authorize }: StatusAccess,
): Promise<boolean> {
  // Another bearer token may be the program's own, which is for `authorize` to judge.
  const given = inPath ?? /^Bearer +(\S+)$/i.exec(request.headers.authorization ?? "")?.[1];
  if (token !== undefined && given !== undefined && isToken(given, token)) return true;
  if (inPath !== undefined)
    throw new HttpRefusal(
      403,
      'The token in this address is wrong. "holdfast run" prints a new one at each start.',
    );
  return (await authorize?.(request)) === true;
}
