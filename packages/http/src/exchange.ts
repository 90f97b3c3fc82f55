/*
 * One request and its response. Every wait ends: when the client hangs up, when it stops reading, or when the store delivers nothing.
 */
import { once } from "node:events";
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { CancelledError, onAbort } from "@holdfast/environment/internal";
import { clearTimeout, setTimeout, type Timer } from "@holdfast/environment/real-time";
import type { CacheWait, FetchOptions, RangeOptions } from "@holdfast/object-store";
import { isNotableWait } from "@holdfast/volume-node";
import { reusedMemory } from "./chunk-memory.ts";
import { HttpRefusal } from "./refusal.ts";
import { turnFor } from "./turn-budget.ts";

/** Longest waits, in milliseconds. */
export interface Patience {
  /** For the next bytes of the store. */
  readonly waitMs: number;
  /** For the client to take the next bytes. */
  readonly stallMs: number;
}

/** A client must take this much within `stallMs`, however large the chunks of the store are. */
const WRITE_BYTES_MAX = 512 * 1024;

/** A pipelined response gets no event when its connection closes, so the socket is watched, once for all its requests. */
const hangUps = new WeakMap<Socket, AbortSignal>();

/** A request that is being answered. */
export class HttpExchange {
  readonly request: IncomingMessage;
  /** For each call of the store. */
  readonly options: FetchOptions;
  /** The same for reading the bytes of an object. */
  readonly streamOptions: RangeOptions;
  readonly #response: ServerResponse;
  readonly #patience: Patience;
  readonly #ending: AbortController = new AbortController();
  readonly #unwatch: () => void;
  #timer: Timer | undefined;
  #sentBytes = 0;

  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    patience: Patience & { readonly onWait: (wait: CacheWait) => void },
  ) {
    this.request = request;
    this.#response = response;
    this.#patience = patience;
    let reason: string | undefined;
    const onWait = (wait: CacheWait): void => {
      if (wait.reason === reason || !isNotableWait(wait)) return;
      patience.onWait(wait);
      reason = wait.reason;
    };
    // Middleware that replaces `write` may keep chunks.
    const allocate = reusedMemory(
      () =>
        response.writableLength === 0 &&
        response.write === process.getBuiltinModule("node:http").ServerResponse.prototype.write,
    );
    this.options = { signal: this.signal, onWait };
    this.streamOptions = { ...this.options, allocate };
    this.#unwatch = onAbort(hangUpOf(request.socket), () =>
      this.#ending.abort(new CancelledError("the request")),
    );
    response.setHeader("X-Content-Type-Options", "nosniff");
    // A name may get another version at any time.
    if (!response.hasHeader("Cache-Control")) response.setHeader("Cache-Control", "no-cache");
  }

  /** Aborts when the answer is given up. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  get sentBytes(): number {
    return this.#sentBytes;
  }

  /** Waits until the earlier responses on this connection are sent, then starts the clock. */
  async begin(): Promise<void> {
    if (this.#response.socket === null) await once(this.#response, "socket", { signal: this.signal });
    this.#awaitStore();
  }

  /** Answers with a short text, or without content. */
  answer(status: number, headers: OutgoingHttpHeaders, text: string = ""): void {
    const length = status === 204 || status === 304 ? {} : { "Content-Length": Buffer.byteLength(text) };
    this.#response.writeHead(status, { ...headers, ...length });
    this.#response.end(this.request.method === "HEAD" || text === "" ? undefined : text);
  }

  /** Answers with a stream. The head waits for the first bytes, so that an early failure still gets its own status. */
  async stream(
    status: number,
    headers: OutgoingHttpHeaders,
    body: () => AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const response = this.#response;
    if (this.request.method !== "HEAD") {
      for await (const chunk of body()) {
        if (chunk.length === 0) continue;
        if (!response.headersSent) response.writeHead(status, headers);
        await this.#write(chunk);
      }
    }
    if (!response.headersSent) response.writeHead(status, headers);
    response.end();
  }

  /** Releases the timer and the socket's listener. */
  finish(): void {
    clearTimeout(this.#timer);
    this.#unwatch();
  }

  async #write(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length; at += WRITE_BYTES_MAX) {
      const part = chunk.subarray(at, at + WRITE_BYTES_MAX);
      await turnFor(part.length);
      this.signal.throwIfAborted();
      this.#sentBytes += part.length;
      if (this.#response.write(part)) continue;
      this.#giveUpAfter(this.#patience.stallMs, 408, "the client has stopped reading");
      await once(this.#response, "drain", { signal: this.signal });
    }
    this.#awaitStore();
  }

  #awaitStore(): void {
    this.#giveUpAfter(this.#patience.waitMs, 504, "the volume or the origin has delivered nothing");
  }

  #giveUpAfter(ms: number, status: number, what: string): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(
      () => this.#ending.abort(new HttpRefusal(status, `${what} for ${ms / 1000} s`)),
      ms,
    );
  }
}

/** Aborts when the connection closes. */
export function hangUpOf(socket: Socket): AbortSignal {
  const known = hangUps.get(socket);
  if (known !== undefined) return known;
  const closing = new AbortController();
  if (socket.destroyed) closing.abort();
  else socket.once("close", () => closing.abort());
  hangUps.set(socket, closing.signal);
  return closing.signal;
}
