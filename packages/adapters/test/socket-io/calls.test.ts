/* The calls of Socket.IO, with its real packages. */
import { expect, test } from "vitest";
import { createAdapter } from "../../src/socket-io.ts";
import { openHere } from "@holdfast/database/test/stage";
import { ANSWER_MS, connect, countsOf, nextEvent, startWorker, type Worker } from "./stage.ts";

/** Three servers on one handle, with a client each. */
async function cluster(): Promise<[Worker, Worker, Worker]> {
  const db = await openHere(":memory:");
  const start = (): Promise<Worker> => startWorker(createAdapter(db));
  const workers = await Promise.all([start(), start(), start()]);
  for (const { io } of workers) io.of("/other");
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

test("a client gets an event to a room that it leaves right afterwards", async () => {
  const [{ io, client, heard }] = await cluster();
  const socket = io.sockets.sockets.get(client.id ?? "");

  void socket?.join("game");
  io.to("game").emit("over");
  void socket?.leave("game");
  io.emit("end");

  await nextEvent(client, "end");
  expect(heard).toEqual([["over"], ["end"]]);
});

test("an event to a room arrives before a later direct event", async () => {
  const [{ io, client, heard }] = await cluster();

  io.emit("first");
  io.sockets.sockets.get(client.id ?? "")?.emit("second");

  await expect.poll(() => heard.length).toBe(2);
  expect(heard).toEqual([["first"], ["second"]]);
});

test("local sockets have joined, left and disconnected when the call returns", async () => {
  const [{ io }] = await cluster();
  const { adapter, sockets } = io.of("/");

  io.socketsJoin(["a", "b"]);
  io.socketsLeave("a");
  expect([adapter.rooms.has("a"), adapter.rooms.has("b")]).toEqual([false, true]);
  io.disconnectSockets();
  expect(sockets.size).toBe(0);
});

test("an object that is changed after the call is sent as it was", async () => {
  const workers = await cluster();
  const score = { points: 1 };

  workers[0].io.emit("score", score);
  score.points = 2;

  for (const { heard } of workers) await expect.poll(() => heard.length).toBe(1);
  expect(workers.map(({ heard }) => heard[0]?.[1])).toEqual([{ points: 1 }, { points: 1 }, { points: 1 }]);
});

test("a local broadcast with acknowledgements does not wait for other servers", async () => {
  const [{ io, client }] = await cluster();

  expect(await io.local.timeout(ANSWER_MS).emitWithAck("ask")).toEqual([client.id]);
});

test("a broadcast fails if a client of another server gives none", async () => {
  const [first, second, third] = await cluster();
  third.client.off("ask");

  const failure = first.io
    .except([first.client.id ?? "", second.client.id ?? ""])
    .timeout(50)
    .emitWithAck("ask");

  await expect(failure).rejects.toMatchObject({ message: "operation has timed out", responses: [] });
});

test("a server that lacks a namespace is not waited for in it", async () => {
  const [first, second] = await cluster();
  const rare = first.io.of("/rare");
  second.io.of("/rare").on("ping", (answer) => answer("pong"));
  const { client } = await connect(second.url, "/rare");

  expect(await rare.serverSideEmitWithAck("ping")).toEqual(["pong"]);
  expect(await rare.timeout(ANSWER_MS).emitWithAck("ask")).toEqual([client.id]);
  expect((await rare.fetchSockets()).map(({ id }) => id)).toEqual([client.id]);
});

test("other servers hear that the last client of a dynamic namespace has left", async () => {
  const db = await openHere(":memory:");
  const start = async (): Promise<Pick<Worker, "client" | "heard">> => {
    const { io, url } = await startWorker(createAdapter(db), { cleanupEmptyChildNamespaces: true });
    io.of(/^\/document-/u).on("connection", (socket) =>
      socket.on("disconnect", () => socket.nsp.emit("left")),
    );
    return await connect(url, "/document-1");
  };
  const [leaving, staying] = await Promise.all([start(), start()]);

  leaving.client.close();

  await expect.poll(() => staying.heard).toEqual([["left"]]);
});

test("servers that are given the same factory reach each other", async () => {
  const adapter = createAdapter(await openHere(":memory:"));

  const [first] = await Promise.all([startWorker(adapter), startWorker(adapter)]);

  expect(await countsOf(first)).toEqual([2, 2, 2, 2]);
});

test("servers with different datasets do not meet, and other items of a dataset are no servers", async () => {
  const db = await openHere(":memory:");
  await (await db.dataset("chat", { encoding: "structured" })).put("note", null);

  const [first] = await Promise.all([
    startWorker(createAdapter({ db, dataset: "chat" })),
    startWorker(createAdapter(db)),
  ]);

  expect(await countsOf(first)).toEqual([1, 1, 1, 1]);
});

test("bursts of large events do not outrun the servers that read them", async () => {
  const db = await openHere(":memory:");
  const workers = await Promise.all([startWorker(createAdapter(db)), startWorker(createAdapter(db))]);
  const dataset = await db.dataset<{ to?: string; json: string }>("socket.io", { encoding: "structured" });
  await using watcher = dataset.watch();
  await watcher.ready;

  for (const { io } of workers)
    for (let count = 0; count < 3; count += 1) io.emit("large", "x".repeat(200_000));

  const unconfirmed: Set<string | undefined> = new Set();
  let largeCount = 0;
  for await (const { key, value } of watcher) {
    unconfirmed.delete(value?.to);
    if (value?.json.includes("large") !== true) continue;
    expect(unconfirmed).not.toContain(key);
    unconfirmed.add(key);
    if ((largeCount += 1) === 6) break;
  }
  for (const { heard } of workers) await expect.poll(() => heard.length).toBe(6);
});
