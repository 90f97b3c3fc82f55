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
}

const TARGET = /^(?:https?:\/\/([^/?]+))?\/([^?]*)(\?.*)?$/i;

/** @throws {@link HttpRefusal} if the target is not a path. */
export function targetOf({ url = "", headers }: IncomingMessage): RequestTarget {
  // HTTP/1.0 needs no Host.
  const [, authority = headers.host ?? "localhost", path, query] = TARGET.exec(url) ?? [];
  if (path === undefined) throw new HttpRefusal(400, 'the path must begin with "/"');
  return { authority, path, query: new URLSearchParams(query) };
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
