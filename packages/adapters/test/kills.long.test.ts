/* Four workers with Fastify's sessions, unstorage and Socket.IO, of which one after the other is killed. */
import { newFolder, Program } from "@holdfast/workplace";
import { io as connect, type Socket } from "socket.io-client";
import { expect, onTestFinished, test } from "vitest";
import { imported } from "./stage.ts";

const KILLS_COUNT = 8;

const WORKER = `
  await open(folder); // The adapters share this patient member.
  const app = ${imported("fastify")}.default();
  await app.register(${imported("@fastify/cookie")}.default);
  const store = new ${imported("holdfast/fastify-session")}.HoldfastStore(folder);
  await app.register(${imported("@fastify/session")}.default, { secret: "s".repeat(32), store, cookie: { secure: false } });
  const storage = ${imported("unstorage")}.createStorage({ driver: ${imported("holdfast/unstorage")}.holdfastDriver(folder) });
  const io = new ${imported("socket.io")}.Server(app.server, { adapter: ${imported("holdfast/socket.io")}.createAdapter(folder) });
  app.get("/visit", async (request) => {
    const number = (request.session.visits = (request.session.visits ?? 0) + 1);
    await storage.setItem("visits:" + number, true);
    io.emit("visit", number);
    return [number, (await storage.getKeys("visits")).length];
  });
  app.get("/servers", () => io.of("/").adapter.serverCount());
  app.get("/ask", async () => (await io.timeout(60000).emitWithAck("ask")).length);
  console.log(await app.listen({ host: "127.0.0.1", port: 0 }));`;

test("sessions, stored items and broadcasts go on while workers are killed", async () => {
  const folder = await newFolder();
  const start = async (): Promise<{ program: Program; url: string; client: Socket; heard: number[] }> => {
    const program = new Program(folder, WORKER);
    const url = (await program.line()) ?? "";
    const client = connect(url, { transports: ["websocket"], reconnection: false });
    onTestFinished(() => void client.close());
    const heard: number[] = [];
    client.on("visit", (number) => heard.push(number)).on("ask", (answer) => answer(true));
    await new Promise<void>((resolve) => client.once("connect", resolve));
    return { program, url, client, heard };
  };
  const workers = await Promise.all([start(), start(), start(), start()]);
  const state = { cookie: "", visits: 0 };
  const get = async (url: string): Promise<unknown> => {
    const response = await fetch(url, { headers: url.endsWith("/visit") ? { cookie: state.cookie } : {} });
    if (url.endsWith("/visit")) state.cookie = response.headers.get("set-cookie")?.split(";")[0] ?? "";
    return await response.json();
  };
  const visitAll = async (): Promise<void> => {
    for (const { url } of workers) await expect.poll(() => get(`${url}/servers`)).toBe(workers.length);
    for (const { heard } of workers) heard.length = 0;
    for (const { url } of workers)
      expect(await get(`${url}/visit`)).toEqual([(state.visits += 1), state.visits]);
    for (const { heard } of workers) await expect.poll(() => heard.length).toBe(workers.length);
    expect(await get(`${workers[0]?.url}/ask`)).toBe(workers.length);
  };

  for (let kill = 0; kill < KILLS_COUNT; kill += 1) {
    await visitAll();
    workers.shift()?.program.child.kill("SIGKILL");
    await visitAll();
    workers.push(await start());
  }
});
