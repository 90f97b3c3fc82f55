/*
 * Sends requests over kept connections and follows redirects.
 *
 * Credentials go only to the server of the first URL. Once a redirect has left it, they are not sent again, even if a later one leads
 * back: the other server would choose what they are used for.
 */
import { createReadStream } from "node:fs";
import type { Agent, IncomingHttpHeaders, IncomingMessage } from "node:http";
import { buffer } from "node:stream/consumers";
import { MIB, onAbort, OriginError, withoutKey, withoutSecrets } from "@holdfast/environment/internal";
import { clearTimeout, setTimeout } from "@holdfast/environment/real-time";
import { type Call, DEFAULT_SILENCE_MS, discard, silence } from "../body.ts";
import { codeOf } from "../failures.ts";
import type { HttpOriginOptions } from "../origin-options.ts";
import { proxyAgent } from "../proxy/proxy-agent.ts";
import { isLinkLocal, lookupBeyondLink } from "./link-local.ts";

/** More than any real chain has; it ends loops. */
const REDIRECTS_MAX = 10;
const REDIRECTS: ReadonlySet<number | undefined> = new Set([301, 302, 303, 307, 308]);

/** Idle connections are closed after `timeout` milliseconds, before routers forget them. */
const POOL = { keepAlive: true, maxFreeSockets: 32, timeout: 30_000 };

/** The bundles of operating systems have a quarter of a MiB. A wrong path may name a disk. */
const CA_FILE_BYTES_MAX = 4 * MIB;

/** Header fields by their names in lower case. */
export type Fields = Readonly<Record<string, string>>;

/** A request without a body. */
export interface Request {
  readonly method: "GET" | "HEAD";
  readonly url: URL;
  /** For every server along the redirects. */
  readonly headers: Fields;
  /** For the server of `url` only. */
  readonly credentials: Fields;
}

/** The final answer to a request. The caller reads or discards its body. */
export interface Answer {
  readonly status: number;
  readonly body: IncomingMessage;
  /** The headers of the redirects that led to it. */
  readonly redirects: readonly IncomingHttpHeaders[];
  /** True if a redirect has left the first server. */
  readonly isForeign: boolean;
}

/** The connections of one origin. */
export interface Connections {
  send(request: Request, call: Call): Promise<Answer>;
  close(): void;
}

/** Prepares connections for the scheme of `base`. */
export async function openConnections(base: URL, options: HttpOriginOptions): Promise<Connections> {
  const scheme = base.protocol === "https:" ? await import("node:https") : await import("node:http");
  const trust = options.caFile === undefined ? {} : await trustIn(options.caFile);
  const { proxy, silenceMs = DEFAULT_SILENCE_MS, userAgent = "holdfast" } = options;
  const agent =
    (options.agent as Agent | undefined) ??
    (await proxyAgent(base.protocol, { proxy, silenceMs, pool: POOL, trust })) ??
    new scheme.Agent(POOL);
  let isClosed = false;
  return { send, close };

  function close(): void {
    isClosed = true;
    if (options.agent === undefined) agent.destroy();
  }

  async function send(first: Request, call: Call): Promise<Answer> {
    const redirects: IncomingHttpHeaders[] = [];
    let { url } = first;
    let isForeign = false;
    while (redirects.length <= REDIRECTS_MAX) {
      const body = await exchange({ ...first, url, credentials: isForeign ? {} : first.credentials }, call);
      if (!REDIRECTS.has(body.statusCode))
        return { status: body.statusCode ?? 0, body, redirects, isForeign };
      discard(body);
      redirects.push(body.headers);
      url = nextUrl(body.headers.location, url, call);
      isForeign ||= url.origin !== first.url.origin;
    }
    throw call.failures.invalid(`the server redirects more than ${REDIRECTS_MAX} times`);
  }

  function exchange(request: Request, call: Call): Promise<IncomingMessage> {
    const { method, url } = request;
    const refusal = (): Error => call.failures.invalid(`${url.hostname} is a link-local address`);
    const headers = {
      "user-agent": userAgent,
      "accept-encoding": "identity",
      ...request.headers,
      ...request.credentials,
    };
    return new Promise((resolve, reject) => {
      if (isClosed) throw call.failures.unavailable("the origin was closed");
      if (call.signal.aborted) throw call.failures.unavailable("cancelled");
      if (isLinkLocal(url.hostname)) throw refusal();
      const sent = scheme.request(url, {
        method,
        headers,
        agent,
        lookup: lookupBeyondLink(refusal),
        ...trust,
      });
      // A request that still waits for a proxy's tunnel does not report that it was destroyed.
      const giveUp = (error: Error): void => {
        sent.destroy(error);
        settle(() => reject(error));
      };
      const timer = setTimeout(() => giveUp(silence(call)), call.silenceMs);
      const unwatch = onAbort(call.signal, () => giveUp(call.failures.unavailable("cancelled")));
      let isSettled = false;
      const settle = (outcome: () => void): void => {
        if (isSettled) return;
        isSettled = true;
        clearTimeout(timer);
        unwatch();
        outcome();
      };
      sent.on("response", (body) => settle(() => resolve(body)));
      sent.on("error", (error) => {
        // A server may close a kept connection just as it is used again. Each such attempt uses up one of them.
        const wasStale = sent.reusedSocket && ["ECONNRESET", "EPIPE"].includes(codeOf(error));
        settle(() => (wasStale ? resolve(exchange(request, call)) : reject(call.failures.ofTransfer(error))));
      });
      // Node.js reports neither an answer nor an error when a server switches protocols unasked.
      sent.on("close", () =>
        settle(() => reject(call.failures.invalid("the server switched to a protocol other than HTTP"))),
      );
      sent.end();
    });
  }
}

/** Resolves a URL that a server names. Messages leave it out, since it is often signed. */
export function nextUrl(location: string | undefined, from: URL, { failures }: Call): URL {
  // Node.js reads headers as Latin-1, and some servers send a path as raw UTF-8.
  const text = location?.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
  if (text === undefined || !URL.canParse(text, from.href))
    throw failures.invalid("the server redirects without a valid URL");
  const url = new URL(text, from);
  if (url.protocol !== from.protocol) {
    const remedy = url.protocol === "https:" ? "; give the origin an https:// address" : "";
    throw failures.invalid(`the server redirects to another scheme (${url.protocol.slice(0, 16)})${remedy}`);
  }
  url.username = url.password = "";
  return url;
}

async function trustIn(caFile: string): Promise<object> {
  const refusal = (why: string, shown: string = caFile): Error =>
    new OriginError("ERR_HOLDFAST_ORIGIN_DENIED", `the CA file ${shown} ${why}`);
  const bytes = await buffer(createReadStream(caFile, { end: CA_FILE_BYTES_MAX })).catch((error: unknown) => {
    throw refusal(`cannot be read (${codeOf(error)})`, withoutKey(withoutSecrets(caFile)));
  });
  if (bytes.length > CA_FILE_BYTES_MAX)
    throw refusal(`has more than ${CA_FILE_BYTES_MAX / MIB} MiB: is it the right file?`);
  const pem = bytes.toString();
  if (!pem.includes("CERTIFICATE-----")) throw refusal("holds no certificate in PEM form");
  const { createSecureContext, rootCertificates } = await import("node:tls");
  return { secureContext: createSecureContext({ ca: [...rootCertificates, pem] }) };
}
