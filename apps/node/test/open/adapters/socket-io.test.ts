/* Socket.IO with its real packages. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Server } from "socket.io";
import { io as connect, type Socket } from "socket.io-client";
import { expect, onTestFinished, test } from "vitest";
import { createAdapter } from "../../../src/open/adapters/socket-io.ts";
import { openHere } from "../stage.ts";

interface Worker {
  readonly io: Server;
  readonly client: Socket;
  readonly heard: unknown[][];
}

/** Three servers with a client each. */
async function cluster(): Promise<[Worker, Worker, Worker]> {
  const db = await openHere(":memory:");
  const start = async (): Promise<Worker> => {
    const http = createServer().listen(0, "127.0.0.1");
    const io = new Server(http, { adapter: createAdapter(db) });
    io.of("/other");
    await once(http, "listening");
    const client = connect(`http://127.0.0.1:${(http.address() as AddressInfo).port}`, {
      transports: ["websocket"],
    });
    onTestFinished(async () => {
      client.close();
      await io.close();
    });
    const heard: unknown[][] = [];
    client.onAny((...words) => heard.push(words)).on("ask", (answer) => answer(client.id));
    await new Promise<void>((resolve) => client.once("connect", resolve));
    return { io, client, heard };
  };
  const workers = await Promise.all([start(), start(), start()]);
  for (const { io } of workers) await expect.poll(() => io.of("/").adapter.serverCount()).toBe(3);
  return workers;
}

test("broadcasts reach the clients of all servers in their order, as JSON and bytes", async () => {
  const workers = await cluster();
  const [{ io }] = workers;

  io.of("/other").emit("elsewhere");
  for (let number = 0; number < 200; number += 1) io.emit("number", number);
  io.emit("mixed", { at: new Date(0), bytes: Buffer.from("ab"), own: { toJSON: () => "own" } });

  const numbers = Array.from({ length: 200 }, (_, number) => ["number", number]);
  const mixed = ["mixed", { at: "1970-01-01T00:00:00.000Z", bytes: Buffer.from("ab"), own: "own" }];
  for (const { heard } of workers) await expect.poll(() => heard).toEqual([...numbers, mixed]);
});

test("rooms and acknowledgements span the servers", async () => {
  const [first, second, third] = await cluster();

  first.io.in(second.client.id ?? "").socketsJoin("room");
  first.io.to("room").emit("private");
  const answers = await first.io.timeout(60_000).emitWithAck("ask");

  expect(answers).toHaveLength(3);
  expect(new Set(answers)).toEqual(new Set([first, second, third].map(({ client }) => client.id)));
  expect([second.heard[0]?.[0], third.heard[0]?.[0]]).toEqual(["private", "ask"]);
  expect((await third.io.in("room").fetchSockets()).map(({ id }) => id)).toEqual([second.client.id]);
});

test("a server that has closed is not waited for", async () => {
  const [first, second] = await cluster();

  await second.io.close();

  await expect.poll(() => first.io.of("/").adapter.serverCount()).toBe(2);
  expect(await first.io.fetchSockets()).toHaveLength(2);
});
