/*
 * Decides which requests of `holdfast browse` get a page. The secret access token is the URL's path, so relative links
 * keep it. A cookie would not do: browsers send it to all ports of a host.
 */
import type { IncomingMessage, RequestListener } from "node:http";
import { isRangeError, messageOf, Mutex } from "@holdfast/environment/internal";
import { checkHost, hashOf, HttpRefusal, isToken, targetOf } from "@holdfast/http";
import { browsePage } from "./page.ts";
import { readView } from "./read-view.ts";
import { BROWSE_STYLE } from "./style.ts";
import type { Query, View, Visit } from "./view.ts";

interface Site {
  readonly title: string;
  readonly token: string;
  /** Opens the database while `read` runs. `left` aborts when the person leaves the page, which ends the read. */
  readonly visit: <T>(read: (visit: Visit) => Promise<T>, left: AbortSignal) => Promise<T>;
}

type Answer = readonly [status: number, type: string, parts: Iterable<string> | AsyncIterable<string>];

const HEADERS = {
  Allow: "GET, HEAD",
  "Cache-Control": "no-store",
  "Content-Security-Policy": `default-src 'none'; style-src ${hashOf(BROWSE_STYLE)}; img-src data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'`,
  "Cross-Origin-Resource-Policy": "same-origin",
  "Referrer-Policy": "no-referrer",
  "X-Content-Type-Options": "nosniff",
};

/** Answers the requests of `holdfast browse`. */
export function browseHandler({ title, token, visit }: Site): RequestListener {
  // Values may be large, so pages are read one at a time. A count keeps no values, and so does not take this mutex.
  const mutex = new Mutex();
  const answer = async (request: IncomingMessage, left: AbortSignal): Promise<Answer> => {
    const query = admit(request, token);
    const view = await mutex
      .run(async () => (left.aborted ? { sources: [] } : await visit((own) => readView(own, query), left)))
      .catch((problem: unknown): View => ({ sources: [], problem }));
    if (view.json !== undefined) return [200, "text/plain", [view.json]];
    const page = browsePage(view, { title, query, count: (read) => visit(read, left) });
    return ["problem" in view ? statusOf(view.problem) : 200, "text/html", page];
  };
  return (request, response) => {
    const left = new AbortController();
    response.once("close", () => left.abort());
    void answer(request, left.signal)
      .catch((error: unknown): Answer => [statusOf(error), "text/plain", [`${messageOf(error)}\n`]])
      .then(async ([status, type, parts]) => {
        response.writeHead(status, { ...HEADERS, "Content-Type": `${type}; charset=utf-8` });
        if (request.method !== "HEAD") for await (const part of parts) response.write(part);
        response.end();
      });
  };
}

function admit(request: IncomingMessage, token: string): Query {
  const { authority, path, query } = targetOf(request);
  checkHost(authority, [], "open the address that the command has printed");
  if (!isToken(path.replace(/\/$/, ""), token))
    throw new HttpRefusal(
      403,
      'open the whole address that "holdfast browse" has printed; it changes with each start',
    );
  if (request.method !== "GET" && request.method !== "HEAD")
    throw new HttpRefusal(405, "this server is read-only");
  // A form also sends its empty fields.
  return Object.fromEntries([...query].filter(([, value]) => value !== ""));
}

function statusOf(error: unknown): number {
  if (error instanceof HttpRefusal) return error.status;
  return isRangeError(error) ? 400 : 500;
}
