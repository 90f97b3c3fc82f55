/*
 * An HTTP server on loopback that serves objects, records every request, and misbehaves on demand.
 */
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { unescape } from "node:querystring";
import { pipeline } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import type { Content } from "./content.ts";

const CHUNK_BYTES = 256 * 1024;

/** How one answer differs from a correct one. */
export interface Behaviour {
  /** Answers with this status and `body` instead of the object. */
  readonly status?: number;
  readonly body?: string | Uint8Array;
  /** Replaces header fields, by their names in lower case. Undefined removes one. */
  readonly headers?: Readonly<Record<string, string | undefined>>;
  /** Never answers. */
  readonly hangs?: boolean;
  /** Falls silent after so many bytes of the body. */
  readonly hangsAfterBytes?: number;
  /** Closes the connection after so many bytes of the body. */
  readonly cutsAfterBytes?: number;
  /** Answers 200 with the whole object. */
  readonly ignoresRange?: boolean;
  /** Pays no attention to `If-Range` and `If-Match`. */
  readonly ignoresConditions?: boolean;
  /** Sends at most so many bytes of a range, and says so. */
  readonly rangeBytesMax?: number;
  /** Sends wrong bytes of the right length. */
  readonly corrupts?: boolean;
  readonly bytesPerSecond?: number;
}

/** A request, and how far its answer has come. */
export interface SeenRequest {
  readonly method: string;
  /** The path and query as they were sent. */
  readonly target: string;
  /** The decoded path without its first slash. */
  readonly name: string;
  readonly headers: IncomingHttpHeaders;
  /** Tells connections apart. */
  readonly clientPort: number | undefined;
  /** The offset in the object at which the body begins. */
  start: number;
  sentBytes: number;
  isOpen: boolean;
}

/** A running test origin. */
export interface TestOrigin {
  /** Ends with a slash. */
  readonly url: string;
  readonly requests: SeenRequest[];
  /** Bytes of objects in all answers. A look-up of an object above 1 MiB fetches one byte. */
  readonly sentBytes: number;
  /** Decides each answer. A promise holds the answer back. */
  behave: (request: SeenRequest) => Behaviour | undefined | Promise<Behaviour | undefined>;
  /** Adds or replaces an object, with a new entity tag. */
  put(name: string, content: Content | string): void;
  delete(name: string): void;
  close(): Promise<void>;
}

interface Stored {
  readonly content: Content;
  readonly etag: string;
}

/** Starts a server on a free port. */
export async function startTestOrigin(
  initial: Readonly<Record<string, Content | string>> = {},
): Promise<TestOrigin> {
  const objects = new Map<string, Stored>();
  let puts = 0;
  const server = createServer((request, response) => void serve(request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const origin: TestOrigin = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    requests: [],
    get sentBytes() {
      return origin.requests.reduce((sum, { sentBytes }) => sum + sentBytes, 0);
    },
    behave: () => undefined,
    put(name, content) {
      puts += 1;
      objects.set(name, {
        content: typeof content === "string" ? Buffer.from(content) : content,
        etag: `"v${puts}"`,
      });
    },
    delete: (name) => void objects.delete(name),
    async close() {
      if (!server.listening) return;
      server.close().closeAllConnections();
      await once(server, "close");
    },
  };
  for (const [name, content] of Object.entries(initial)) origin.put(name, content);
  return origin;

  async function serve(
    { method = "", url: target = "", headers, socket }: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const name = unescape(target.slice(1).replace(/\?.*/, ""));
    const seen = {
      method,
      target,
      name,
      headers,
      clientPort: socket.remotePort,
      start: 0,
      sentBytes: 0,
      isOpen: true,
    };
    origin.requests.push(seen);
    response.on("close", () => (seen.isOpen = false));
    const behaviour = (await origin.behave(seen)) ?? {};
    if (behaviour.hangs === true || !seen.isOpen) return;

    const object = objects.get(name);
    const { status, fields, part } = plan(headers, object, behaviour);
    response.statusCode = status;
    for (const [field, value] of Object.entries({ ...fields, ...behaviour.headers }))
      if (value !== undefined) response.setHeader(field, value);
    if (part === undefined || method === "HEAD") return void response.end(behaviour.body);
    seen.start = part.start;
    response.flushHeaders();
    // A client may hang up at any time; `sentBytes` tells how far it came.
    pipeline(bodyOf({ ...part, seen, response }, behaviour), response, () => {});
  }
}

interface Part {
  readonly content: Content;
  readonly start: number;
  readonly end: number;
}

function plan(
  headers: IncomingHttpHeaders,
  object: Stored | undefined,
  behaviour: Behaviour,
): { readonly status: number; readonly fields?: Record<string, string>; readonly part?: Part } {
  if (behaviour.status !== undefined || object === undefined) return { status: behaviour.status ?? 404 };
  const { content, etag } = object;
  const holds = (condition: string): boolean =>
    behaviour.ignoresConditions === true || (headers[condition] ?? etag) === etag;
  if (!holds("if-match")) return { status: 412 };
  const fields = { etag, "accept-ranges": "bytes", "content-length": String(content.length) };
  const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? "") ?? [];
  if (first === undefined || behaviour.ignoresRange === true || !holds("if-range"))
    return { status: 200, fields, part: { content, start: 0, end: content.length } };
  const start = Number(first);
  const end = Math.min(
    Number(last || Infinity) + 1,
    content.length,
    start + (behaviour.rangeBytesMax ?? Infinity),
  );
  if (start >= end) return { status: 416, fields: { "content-range": `bytes */${content.length}` } };
  const range = {
    "content-length": String(end - start),
    "content-range": `bytes ${start}-${end - 1}/${content.length}`,
  };
  return { status: 206, fields: { ...fields, ...range }, part: { content, start, end } };
}

async function* bodyOf(
  {
    content,
    start,
    end,
    seen,
    response,
  }: Part & { readonly seen: SeenRequest; readonly response: ServerResponse },
  { hangsAfterBytes, cutsAfterBytes, corrupts, bytesPerSecond = Infinity }: Behaviour,
): AsyncIterable<Uint8Array> {
  const stop = Math.min(end, start + (cutsAfterBytes ?? hangsAfterBytes ?? Infinity));
  const beganMs = performance.now();
  for (let offset = start; offset < stop; offset += CHUNK_BYTES) {
    const chunk = content.subarray(offset, Math.min(stop, offset + CHUNK_BYTES));
    const earlyMs = beganMs + ((seen.sentBytes + chunk.length) / bytesPerSecond) * 1000 - performance.now();
    if (earlyMs > 0) await sleep(earlyMs);
    if (!seen.isOpen) return;
    seen.sentBytes += chunk.length;
    yield corrupts === true ? chunk.map((byte) => ~byte) : chunk;
  }
  if (stop === end || !seen.isOpen) return;
  if (cutsAfterBytes !== undefined) response.socket?.end();
  await once(response, "close");
}
