/*
 * Holds the answer to a request back until the change of its session is durable.
 *
 * express-session sends the head of an answer while it saves, and a browser follows a redirect as soon as it has the head. The next request
 * may reach another process or host, whose read cannot know of a write that is still on its way.
 */
import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";

/** What is used of a request. Only Express gives it `res`, and `Store.load` makes one without a socket. */
export interface SessionRequest {
  readonly socket?: Partial<Pick<Socket, "cork" | "uncork">> | undefined;
  readonly res?: ServerResponse | undefined;
  readonly session?: unknown;
}

/** Runs `change`. No byte of the request's answer leaves before it has ended. */
export async function holdingAnswers<R>(
  requests: readonly SessionRequest[],
  change: () => Promise<R>,
): Promise<R> {
  const releases = requests.map(hold);
  try {
    return await change();
  } finally {
    for (const release of releases) release();
  }
}

/** The running requests by the ids of their sessions. `destroy` is told only the id. */
export class RunningRequests {
  readonly #byId: Map<string, Set<SessionRequest>> = new Map();

  /** Keeps a request until its answer has ended. */
  add(id: string, request: SessionRequest): void {
    const requests = this.#byId.get(id) ?? new Set();
    if (request.res?.closed !== false || requests.has(request)) return;
    this.#byId.set(id, requests.add(request));
    request.res.once("close", () => {
      requests.delete(request);
      if (requests.size === 0) this.#byId.delete(id);
    });
  }

  /** Those that have given this session up. */
  leaving(id: string): readonly SessionRequest[] {
    return Array.from(this.#byId.get(id) ?? []).filter(({ session }) => (session ?? undefined) === undefined);
  }
}

function hold({ socket, res }: SessionRequest): () => void {
  socket?.cork?.();
  const finish = typeof res?.end === "function" ? putEndOff(res) : undefined;
  return () => {
    socket?.uncork?.();
    finish?.();
  };
}

/** A program that does not wait for `save` or `destroy` ends its answer at once, which would uncork the socket. */
function putEndOff(response: ServerResponse): () => void {
  const end: unknown = Reflect.get(response, "end");
  const endNow = (given: unknown[]): ServerResponse => {
    // It was a function a moment ago.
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
