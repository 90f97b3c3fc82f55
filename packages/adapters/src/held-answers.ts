/*
 * Delays an HTTP response until the change of its session is durable.
 *
 * express-session sends the response headers while it is still saving, and a browser follows a redirect as soon as it has them. The next
 * request may reach another process or host, whose read would miss a write that is still in flight.
 */
import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { defer } from "@holdfast/environment/internal";

/** The fields of a request that this file uses. Only Express gives it `res`, and `Store.load` makes one without a socket. */
export interface SessionRequest {
  readonly socket?: Partial<Pick<Socket, "cork" | "uncork">> | undefined;
  readonly res?: ServerResponse | undefined;
  readonly session?: unknown;
}

/**
 * Runs `change`, and holds back the responses to these requests until it has ended. If it fails, a response that has begun is destroyed:
 * its status is fixed, and would report a login or a logout that did not happen.
 */
export async function holdingAnswers<R>(
  requests: readonly SessionRequest[],
  change: () => Promise<R>,
): Promise<R> {
  const releases = requests.map(hold);
  using _ = defer(() => {
    for (const release of releases) release();
  });
  try {
    return await change();
  } catch (error) {
    for (const { res } of requests) if (res?.headersSent === true) res.destroy();
    throw error;
  }
}

/** The running requests by the ids of their sessions. `destroy` is told only the id. */
export class RunningRequests {
  readonly #byId: Map<string, Set<SessionRequest>> = new Map();

  /** Tracks a request until its response has closed. */
  add(id: string, request: SessionRequest): void {
    const requests = this.#byId.get(id) ?? new Set();
    if (request.res?.closed !== false || requests.has(request)) return;
    this.#byId.set(id, requests.add(request));
    request.res.once("close", () => {
      requests.delete(request);
      if (requests.size === 0) this.#byId.delete(id);
    });
  }

  /** The running requests with this session id that have unset their `session`, as a logout does. */
  leaving(id: string): readonly SessionRequest[] {
    return Array.from(this.#byId.get(id) ?? []).filter(({ session }) => (session ?? undefined) === undefined);
  }
}

function hold({ socket, res }: SessionRequest): () => void {
  socket?.cork?.();
  const finish = typeof res?.end === "function" ? deferEnd(res) : undefined;
  return () => {
    socket?.uncork?.();
    finish?.();
  };
}

/**
 * Defers `response.end` until the returned function is called. A program that does not wait for `save` or `destroy`
 * ends its response at once, which would uncork the socket.
 */
function deferEnd(response: ServerResponse): () => void {
  const end: unknown = Reflect.get(response, "end");
  const endNow = (given: unknown[]): ServerResponse => {
    // The caller has checked that `end` is a function.
    Reflect.apply(end as () => unknown, response, given);
    return response;
  };
  let isHeld = true;
  let ending: unknown[] | undefined;
  const held = (...given: unknown[]): ServerResponse => {
    if (!isHeld) return endNow(given);
    ending ??= given;
    // Later middleware must see that the request is answered.
    if (!response.headersSent) response.writeHead(response.statusCode);
    return response;
  };
  response.end = held;
  return () => {
    isHeld = false;
    if (response.end === held) Reflect.set(response, "end", end);
    if (ending !== undefined) endNow(ending);
  };
}
