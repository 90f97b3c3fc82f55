/* Servers of Socket.IO that start, rest, close, die and come back. */
import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { newFolder } from "@holdfast/workplace";
import { Server } from "socket.io";
import { expect, onTestFinished, test, vi } from "vitest";
import { createAdapter } from "../../src/socket-io.ts";
import { evictable, openHere } from "@holdfast/database/test/stage";
import { patientFolder } from "../stage.ts";
import { ANSWER_MS, connect, countsOf, listen, startWorker, withoutInit } from "./stage.ts";

test("a worker that has just started finds the sockets of all others", async () => {
  const folder = await patientFolder();
  const { client } = await startWorker(createAdapter(folder));

  const { io } = await listen({ adapter: createAdapter(folder) });
  onTestFinished(() => io.close());
  const [sockets, acks, pongs] = await Promise.all([
    io.fetchSockets(),
    io.timeout(ANSWER_MS).emitWithAck("ask"),
    io.serverSideEmitWithAck("ping"),
  ]);

  expect([sockets.map(({ id }) => id), acks, pongs]).toEqual([[client.id], [client.id], ["pong"]]);
});

test("workers find each other although Socket.IO does not call init", async () => {
  const db = await openHere(":memory:");

  const workers = await Promise.all([0, 1].map(() => startWorker(withoutInit(createAdapter(db)))));

  for (const worker of workers) expect(await countsOf(worker)).toEqual([2, 2, 2, 2]);
});

test("a client connects only when the other servers can reach it", async () => {
  const db = await openHere(":memory:");
  const { io } = await startWorker(createAdapter(db));
  let finishOpening = (): void => {};
  const opening = new Promise<typeof db>((resolve) => (finishOpening = () => resolve(db)));
  const slow = await listen({ adapter: createAdapter(opening) });
  onTestFinished(() => slow.io.close());
  const connecting = connect(slow.url);
  const [connection] = await once(slow.io.engine, "connection");
  await once(connection, "data");
  await setImmediate();
  const earlyCount = slow.io.sockets.sockets.size;

  finishOpening();
  const { client } = await connecting;

  expect(earlyCount).toBe(0);
  expect(await io.timeout(ANSWER_MS).emitWithAck("ask")).toContain(client.id);
});

test("a worker that starts, sends and closes at once loses no event", async () => {
  const folder = await patientFolder();
  const { heard } = await startWorker(createAdapter(folder));
  const { io } = await listen({ adapter: createAdapter(folder) });
  const events = Array.from({ length: 100 }, (_, number) => ["number", number, "x".repeat(5000)] as const);

  for (const [name, ...values] of events) io.emit(name, ...values);
  await io.close();

  await expect.poll(() => heard.length).toBe(events.length);
  expect(heard).toEqual(events);
});

test("a closing worker can count the remaining clients and tell them", async () => {
  const db = await openHere(":memory:");
  const [closing, staying] = await Promise.all([
    startWorker(createAdapter(db)),
    startWorker(createAdapter(db)),
  ]);
  const tell = async (): Promise<boolean> =>
    closing.io.emit("online", (await closing.io.fetchSockets()).length);
  for (const socket of closing.io.sockets.sockets.values()) socket.on("disconnect", () => void tell());

  await closing.io.close();

  await expect.poll(() => staying.heard).toEqual([["online", 1]]);
});

test("an idle server writes one item, however many namespaces it has", async () => {
  const db = await openHere(":memory:");
  const dataset = await db.dataset("socket.io", { encoding: "structured" });
  await using watcher = dataset.watch();
  await watcher.ready;
  vi.useFakeTimers({ toFake: ["setTimeout", "setInterval", "clearTimeout", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());

  const io = new Server({ adapter: createAdapter(db) });
  const adapters = [io.of("/"), ...Array.from({ length: 2000 }, (_, number) => io.of(`/${number}`))].map(
    ({ adapter }) => adapter,
  );
  vi.advanceTimersByTime(10_000);
  await Promise.all(adapters.map(async (adapter) => await adapter.close()));
  await dataset.put("end", true);

  const changes: string[] = [];
  for await (const { key, value } of watcher) {
    if (key === "end") break;
    changes.push(value === undefined ? "delete" : "put");
  }
  expect(changes).toEqual(["put", "delete"]);
});

test("a broadcast does not wait for a server that ends before it answers", async () => {
  const folder = await newFolder();
  const [db, ending] = [await openHere(folder), await openHere(folder)];
  const [{ io, client }] = await Promise.all([
    startWorker(createAdapter(db)),
    startWorker(createAdapter(ending)),
  ]);
  await expect.poll(() => io.of("/").adapter.serverCount()).toBe(2);

  const acks = io.timeout(ANSWER_MS).emitWithAck("ask");
  await ending.close();

  expect(await acks).toEqual([client.id]);
});

test("a worker that was evicted is counted again, though it sends nothing", async () => {
  const { db, server, evict } = await evictable();
  const worker = await startWorker(createAdapter(db));
  const dataset = await server.dataset("socket.io");
  await using watcher = dataset.watch();
  await watcher.ready;

  await evict();
  for await (const { value } of watcher) if (value !== undefined) break;

  const other = await startWorker(createAdapter(db));
  for (const each of [other, worker]) expect(await countsOf(each)).toEqual([2, 2, 2, 2]);
});

test("a server that is alone serves its clients after its handle has closed", async () => {
  const db = await openHere(":memory:");
  const { io, client } = await startWorker(createAdapter(db));

  await db.close();

  expect(await io.timeout(ANSWER_MS).emitWithAck("ask")).toEqual([client.id]);
  expect(await io.fetchSockets()).toHaveLength(1);
});

test("a server that cannot ask the others fails instead of giving its own sockets alone", async () => {
  const folder = await patientFolder();
  await startWorker(createAdapter(folder));
  const db = await openHere(folder);
  const { io } = await startWorker(createAdapter(db));
  const warned = once(process, "warning");

  await db.close();

  await expect(io.fetchSockets()).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
  expect(await warned).toMatchObject([{ code: "ERR_HOLDFAST_CLOSED" }]);
});

test("an event is not lost if the handle closes right after it", async () => {
  const folder = await patientFolder();
  const { heard } = await startWorker(createAdapter(folder));
  const db = await openHere(folder);
  const { io } = await startWorker(createAdapter(db));

  io.emit("bye");
  await db.close();

  await expect.poll(() => heard).toEqual([["bye"]]);
});

test("servers find each other again after their watches have failed", async () => {
  const db = await openHere(":memory:");
  const dataset = await db.dataset("socket.io", { encoding: "structured" });
  await dataset.snapshot("empty");
  const workers = await Promise.all([startWorker(createAdapter(db)), startWorker(createAdapter(db))]);
  const warned = once(process, "warning");

  await dataset.rollback("empty");

  expect(await warned).toMatchObject([{ code: "ERR_HOLDFAST_WATCH_EXPIRED" }]);
  await expect.poll(() => dataset.count()).toBe(2);
  for (const worker of workers) expect(await countsOf(worker)).toEqual([2, 2, 2, 2]);
});
