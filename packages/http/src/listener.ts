/* The HTTP server of `holdfast serve` and `run --http`: its address, its limits on connections, and its end. */
import { once } from "node:events";
import { createServer, type RequestListener, type ServerResponse } from "node:http";
import { type AddressInfo, type Socket, Server as TcpServer } from "node:net";
import { type Logger, TransportError } from "@holdfast/environment";
import { clearTimeout, monotonicMs, setTimeout } from "@holdfast/environment/real-time";

/** Where to listen. Port 0 is any free port. */
export interface HttpAddress {
  readonly host: string;
  readonly port: number;
}

/** A server that listens. */
export interface Listener {
  readonly url: string;
  readonly isLoopback: boolean;
  /** Takes no new requests, and gives those in progress `graceMs` to finish. */
  close(graceMs: number): Promise<void>;
}

/** Each one takes a file descriptor, and the member needs some too. */
const CONNECTIONS_MAX = 16_384;

/** Between two warnings about refused connections, which may come by the thousand. */
const WARNING_PAUSE_MS = 60_000;

/** For the arrival of a whole request. */
const REQUEST_MS = 30_000;

/** Longer than the minute for which proxies commonly reuse a connection. */
const IDLE_MS = 65_000;

/** Parses `HOST:PORT`, `[IPV6]:PORT` or `PORT`, which is on loopback. */
export function parseHttpAddress(text: string): HttpAddress {
  const [, bracketed, plain, port] =
    /^(?:http:\/\/)?(?:(?:\[([\da-f:.]+)\]|([\w.-]+))?:)?(\d{1,5})\/?$/i.exec(text) ?? [];
  if (port === undefined || Number(port) > 65_535)
    throw new TransportError(
      "ERR_HOLDFAST_ADDRESS_INVALID",
      `"${text}" is not an HTTP address: write 127.0.0.1:8080, [::1]:8080 or a port`,
      text,
    );
  return { host: bracketed ?? plain ?? "127.0.0.1", port: Number(port) };
}

/** @throws TransportError `ERR_HOLDFAST_ADDRESS_IN_USE`, `ERR_HOLDFAST_LISTEN` */
export async function listenHttp(
  address: HttpAddress,
  handler: RequestListener,
  log: Logger,
): Promise<Listener> {
  // The latest unfinished response of each connection.
  const connections = new Map<Socket, ServerResponse | undefined>();
  const server = createServer(
    { requestTimeout: REQUEST_MS, keepAliveTimeout: IDLE_MS },
    (request, response) => {
      const { socket } = request;
      connections.set(socket, response);
      response.once("finish", () => {
        if (connections.get(socket) !== response) return;
        connections.set(socket, undefined);
        if (!server.listening) socket.destroySoon();
      });
      handler(request, response);
    },
  );
  server.maxConnections = CONNECTIONS_MAX;
  let warnedMs = -Infinity;
  server.on("drop", () => {
    if (monotonicMs() < warnedMs + WARNING_PAUSE_MS) return;
    warnedMs = monotonicMs();
    log.warn(
      { event: "http.accept-failed", connectionsMax: CONNECTIONS_MAX },
      "new connections are closed, because the server has reached its limit",
    );
  });
  // The handler limits its own waits. This ends silent connections before a request and after the last write.
  server.setTimeout(IDLE_MS, (socket) => {
    if (connections.get(socket)?.writableEnded !== false) socket.destroy();
  });
  server.on("connection", (socket) => {
    connections.set(socket, undefined);
    socket.once("close", () => connections.delete(socket));
  });
  await once(server.listen({ ...address, backlog: 4096 }), "listening").catch(
    (cause: NodeJS.ErrnoException) => {
      const code = cause.code === "EADDRINUSE" ? "ERR_HOLDFAST_ADDRESS_IN_USE" : "ERR_HOLDFAST_LISTEN";
      const text = authorityOf(address);
      throw new TransportError(
        code,
        `cannot serve at ${text} (${cause.message}): choose another address with --http`,
        text,
        { cause },
      );
    },
  );
  server.on("error", (err) =>
    log.warn({ event: "http.accept-failed", err }, "a connection could not be accepted"),
  );
  // It listens on TCP.
  const { address: host, port } = server.address() as AddressInfo;
  return {
    url: `http://${authorityOf({ host, port })}/`,
    isLoopback: /^(?:(?:::ffff:)?127\.|::1$)/.test(host),
    async close(graceMs) {
      // The HTTP server's own `close` cuts off a response that has ended but is not yet sent.
      const closed = new Promise((resolve) => TcpServer.prototype.close.call(server, resolve));
      for (const [socket, response] of connections) if (response === undefined) socket.destroy();
      const timer = setTimeout(() => server.closeAllConnections(), graceMs);
      await closed;
      clearTimeout(timer);
    },
  };
}

function authorityOf({ host, port }: HttpAddress): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}
