/* Real servers and clients of Socket.IO in this process. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Server, type ServerOptions } from "socket.io";
import { Manager, type Socket } from "socket.io-client";
import { onTestFinished } from "vitest";
import type { AdapterFactory } from "../../src/socket-io.ts";

/** Longer than any answer takes on a busy machine. */
export const ANSWER_MS = 60_000;

/** A server that listens. */
export interface Listening {
  readonly io: Server;
  readonly url: string;
}

/** A server with one client, which acknowledges "ask" with its id. */
export interface Worker extends Listening {
  readonly client: Socket;
  readonly heard: unknown[][];
}

/** The caller closes it. */
export async function listen(options: Partial<ServerOptions>): Promise<Listening> {
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  return { io: new Server(http, options), url: `http://127.0.0.1:${(http.address() as AddressInfo).port}` };
}

/** One connection, which may have a socket in each namespace. */
export function managerOf(url: string): Manager {
  return new Manager(url, { transports: ["websocket"], reconnection: false, timeout: ANSWER_MS });
}

export function nextEvent(client: Socket, name: string): Promise<unknown> {
  return new Promise((resolve) => client.once(name, resolve));
}

/** A client that is closed after the test. */
export async function connect(url: string, namespace = "/"): Promise<Pick<Worker, "client" | "heard">> {
  const client = managerOf(url).socket(namespace);
  onTestFinished(() => void client.close());
  const heard: unknown[][] = [];
  client.onAny((...words) => heard.push(words)).on("ask", (answer) => answer(client.id));
  await nextEvent(client, "connect");
  return { client, heard };
}

/** A worker that is closed after the test. It acknowledges the event "ping" of other servers. */
export async function startWorker(
  adapter: AdapterFactory,
  options?: Partial<ServerOptions>,
): Promise<Worker> {
  const { io, url } = await listen({ ...options, adapter });
  onTestFinished(() => io.close());
  io.on("ping", (answer) => answer("pong"));
  return { io, url, ...(await connect(url)) };
}

/** Adapters as socket.io 4.8.1 uses them, which does not call `init`. */
export function withoutInit(factory: AdapterFactory): AdapterFactory {
  return function makeAdapter(namespace) {
    return Object.assign(factory(namespace), { init: () => {} });
  };
}

/** How many workers each kind of request finds, if each has one client. */
export async function countsOf({ io }: Listening): Promise<number[]> {
  const [sockets, acks, pongs] = await Promise.all([
    io.timeout(ANSWER_MS).fetchSockets(),
    io.timeout(ANSWER_MS).emitWithAck("ask"),
    io.serverSideEmitWithAck("ping"),
  ]);
  return [sockets.length, acks.length, pongs.length + 1, await io.of("/").adapter.serverCount()];
}
