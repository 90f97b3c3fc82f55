/*
 * Paths and names. A path is decoded once. ".." and "//" are ordinary parts of a name, so no path leaves its store.
 */
import type { IncomingMessage } from "node:http";
import { HttpRefusal } from "./refusal.ts";

/** The parsed target of a request. */
export interface RequestTarget {
  readonly authority: string;
  /** Still encoded, without the first slash. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** The prefix that a framework has removed from the path, such as "/files"; else empty. */
  readonly mount: string;
  /** True if the client has asked for that prefix without a final slash. The framework has added one. */
  readonly lacksSlash: boolean;
}

/** Express and Connect remove the path at which a handler is mounted from `url`, and keep the client's target here. */
type MountedRequest = IncomingMessage & { readonly originalUrl?: string | undefined };

const TARGET = /^(?:https?:\/\/([^/?]+))?\/([^?]*)(\?.*)?$/i;

/** @throws {@link HttpRefusal} if the target is not a path. */
export function targetOf({ url = "", headers, originalUrl = url }: MountedRequest): RequestTarget {
  // HTTP/1.0 needs no Host.
  const [, authority = headers.host ?? "localhost", path, query] = TARGET.exec(url) ?? [];
  if (path === undefined) throw new HttpRefusal(400, 'the path must begin with "/"');
  const asked = `/${TARGET.exec(originalUrl)?.[2] ?? path}`;
  const lacksSlash = path === "" && !asked.endsWith("/");
  const whole = lacksSlash ? `${asked}/` : asked;
  // A path that the program has rewritten has no prefix.
  const mount = whole.endsWith(`/${path}`) ? whole.slice(0, -1 - path.length) : "";
  return { authority, path, query: new URLSearchParams(query), mount, lacksSlash };
}

/** The name that a part of a path stands for. @throws {@link HttpRefusal} */
export function nameOf(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    throw new HttpRefusal(400, 'the path is not percent-encoded UTF-8; write "%" as %25');
  }
}

/** A path without its "." segments. */
export function withoutDots(path: string): string {
  return path.replaceAll(/(?<=^|\/)\.(?:\/|$)/g, "");
}

/** The path of a name within its store. Where clients would normalise the path, its slashes are encoded too. */
export function pathOf(name: string): string {
  const path = encodeURIComponent(name);
  return /(?:^|\/)(?:\/|\.\.?(?:\/|$))/.test(name) ? path : path.replaceAll("%2F", "/");
}
