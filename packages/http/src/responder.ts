/* Admits requests, and turns failures into answers. A response that fails after its head is cut off, so that no client takes it for whole. */
import type { IncomingMessage, ServerResponse } from "node:http";
import {
  CancelledError,
  type Logger,
  type OriginHeaders,
  SILENT_LOGGER,
  visible,
} from "@holdfast/environment";
import { monotonicMs } from "@holdfast/environment/real-time";
import { prefersJson } from "./content-type.ts";
import { HttpExchange, type Patience } from "./exchange.ts";
import { checkHost } from "./host-check.ts";
import { originHeadersOf, HttpRefusal, refusalFor } from "./refusal.ts";
import { RequestRoom } from "./request-room.ts";
import { targetOf } from "./request-target.ts";
import { type RouteOptions, HttpRouter } from "./router.ts";
import type { StoreSource } from "./served-stores.ts";

/** How to serve objects. */
export interface ObjectHandlerOptions extends RouteOptions {
  /** Host names to answer for beside IP addresses and "localhost"; "*" allows all. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** The maximum number of concurrent requests; further ones get 503. Default 1,024. */
  readonly requestsMax?: number | undefined;
  /** Ends a request when the volume or the origin delivers nothing for this long. Default 300,000. */
  readonly waitMs?: number | undefined;
  /** Disconnects a client that reads nothing for this long. Default 60,000. */
  readonly stallMs?: number | undefined;
  /** Receives failures as warnings, and each request at the debug level. */
  readonly log?: Logger | undefined;
}

const ALLOW = { Allow: "GET, HEAD, OPTIONS" };

/** Answers the requests of one handler. */
export class Responder {
  readonly #router: HttpRouter;
  readonly #allowedHosts: readonly string[];
  readonly #requestsMax: number;
  readonly #patience: Patience;
  readonly #log: Logger;
  readonly #room: RequestRoom = new RequestRoom();
  #requestsCount = 0;

  constructor(source: StoreSource, options: ObjectHandlerOptions) {
    const {
      allowedHosts = [],
      requestsMax = 1024,
      waitMs = 300_000,
      stallMs = 60_000,
      log = SILENT_LOGGER,
    } = options;
    const url = options.publicUrl === undefined ? undefined : new URL(options.publicUrl);
    this.#router = new HttpRouter(source, { ...options, publicUrl: url && url.origin + url.pathname });
    this.#allowedHosts = url === undefined ? allowedHosts : [...allowedHosts, url.hostname];
    this.#requestsMax = requestsMax;
    this.#patience = { waitMs, stallMs };
    this.#log = log;
  }

  async respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // Node.js still delivers the pipelined requests that it has read from a closed connection.
    if (request.socket.destroyed) return;
    const startMs = monotonicMs();
    // A query may hold a client's token.
    const facts = { method: request.method, path: request.url?.split("?", 1)[0] };
    const exchange = new HttpExchange(request, response, {
      ...this.#patience,
      onWait: (wait) => this.#log.warn({ event: "http.waiting", ...facts, ...wait }, "a request waits"),
    });
    this.#requestsCount += 1;
    try {
      this.#room.enter(request, response);
      await this.#admit(exchange);
    } catch (thrown) {
      const error: unknown = exchange.signal.aborted ? exchange.signal.reason : thrown;
      if (exchange.signal.aborted && error instanceof CancelledError) return;
      const refusal = refusalFor(error);
      if (refusal.status >= 500 || response.headersSent)
        this.#log.warn({ event: "http.failed", ...facts, err: error }, "a request failed");
      if (!response.headersSent) refuse(exchange, refusal, originHeadersOf(error));
      else if (!response.writableEnded) response.destroy();
    } finally {
      this.#requestsCount -= 1;
      exchange.finish();
      const outcome = {
        status: response.headersSent ? response.statusCode : undefined,
        isComplete: response.writableEnded,
        sentBytes: exchange.sentBytes,
        elapsedMs: Math.round(monotonicMs() - startMs),
      };
      this.#log.debug({ event: "http.answered", ...facts, ...outcome }, "a request has ended");
    }
  }

  async #admit(exchange: HttpExchange): Promise<void> {
    const { request } = exchange;
    if (request.method === "OPTIONS") return exchange.answer(204, ALLOW);
    const target = targetOf(request);
    checkHost(target.authority, this.#allowedHosts);
    if (request.method !== "GET" && request.method !== "HEAD")
      throw new HttpRefusal(405, "this server is read-only");
    if (this.#requestsCount > this.#requestsMax)
      throw new HttpRefusal(503, `this server answers at most ${this.#requestsMax} requests at a time`);
    await exchange.begin();
    await this.#router.route(exchange, target);
  }
}

function refuse(
  exchange: HttpExchange,
  { status, message }: HttpRefusal,
  passed: OriginHeaders | undefined,
): void {
  const isJson = prefersJson(exchange.request.headers.accept);
  const headers = {
    ...passed,
    "Content-Type": isJson ? "application/json" : "text/plain; charset=utf-8",
    "Cache-Control": "no-store",
    ...(status === 405 ? ALLOW : {}),
    ...(status === 503 ? { "Retry-After": "1" } : {}),
  };
  exchange.answer(status, headers, `${isJson ? JSON.stringify({ error: message }) : visible(message)}\n`);
}
