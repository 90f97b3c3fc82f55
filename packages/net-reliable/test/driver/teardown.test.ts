/*
 * Ends: nothing that waits is left waiting, on either side, and no timer or map entry stays behind.
 */
import type { Logger } from "@holdfast/environment";
import { expect, test } from "vitest";
import { CALL_ABORTED, DEFAULT_SESSION_TIMING, startClientSession } from "../../src/index.ts";
import { encodeText, World, identity, text, timing } from "./rig.ts";

test("a server that stops ends every wait for its members, connected, away or silent (N24)", async () => {
  const world = new World();
  const server = await world.server(1n);
  const [near, away] = [world.client(5n), world.client(6n)];
  await world.clock.advance(20);
  away.session.close();
  await world.clock.advance(20);
  world.network.isSilent = true;
  const outcomes = [5n, 6n].map((rid) =>
    server.sessions.request(rid, 8, encodeText("")).catch((error: unknown) => error),
  );

  await server.sessions.close();

  for (const outcome of outcomes) expect(await outcome).toMatchObject({ facts: { error: CALL_ABORTED } });
  expect(server.sessions.stats()).toMatchObject({ sessionsCount: 0, greetingCount: 0 });
  near.session.close();
});

test("handlers that answer after their server stopped do no harm, and those requests go to the next server (N24)", async () => {
  const world = new World();
  const old = await world.server(1n);
  old.isEcho = false;
  const client = world.client();
  const outcome = client.session.request(1, encodeText("a"));
  await world.clock.advance(20);

  await old.sessions.close();
  old.owed[0]?.(0, encodeText("too late"));
  await world.server(2n);
  await world.clock.advance(500);

  expect(text(await outcome)).toBe("a");
});

test("a session closed while it looks for the server, dials, greets or introduces itself is closed (N26)", async () => {
  for (const closeAt of ["find", "dial", "greet", "introduce"] as const) {
    const world = new World();
    const server = await world.server(1n);
    const [found, introduced] = [Promise.withResolvers<string>(), Promise.withResolvers<void>()];
    const session = startClientSession(
      { identity, findServer: () => found.promise, onServer: () => introduced.promise },
      world.ports,
    );
    const outcome = session.request(1, encodeText("a")).catch((error: unknown) => error);
    if (closeAt !== "find") found.resolve(server.sessions.address);
    if (closeAt === "greet") await world.clock.advance(1);
    if (closeAt === "introduce") await world.clock.advance(20);

    session.close();
    found.resolve(server.sessions.address);
    introduced.resolve();
    await world.clock.advance(1000);
    await server.sessions.close();
    await world.clock.advance(1000);

    expect(await outcome).toMatchObject({ facts: { error: CALL_ABORTED } });
    expect(server.asked).toEqual([]);
    expect([closeAt, world.clock.timersCount, world.network.streams.size]).toEqual([closeAt, 0, 0]);
  }
});

test("a dial that takes too long, or that nobody waits for any more, is given up (N26)", async () => {
  const world = new World();
  const signals: (AbortSignal | undefined)[] = [];
  const transport = {
    listen: world.ports.transport.listen.bind(world.ports.transport),
    dial: (_: string, signal?: AbortSignal) => {
      signals.push(signal);
      return new Promise<never>(() => {});
    },
  };
  const session = startClientSession({ identity, address: "memory:1" }, world.portsWith({ transport }));

  await world.clock.advance(timing.greetingTimeoutMs + timing.reconnectMinMs);
  expect(signals.map((signal) => signal?.aborted)).toEqual([true, false]);
  session.close();

  expect(signals.map((signal) => signal?.aborted)).toEqual([true, true]);
});

test("while a stream takes nothing, requests are still handled, and answers wait for it (N28)", async () => {
  const world = new World();
  const server = await world.server(1n);
  const client = world.client();
  await world.clock.advance(20);
  world.network.isClogged = true;
  client.ask("first");
  await world.clock.advance(10);
  world.network.unclog();
  world.network.isClogged = true;
  client.ask("second");
  await world.clock.advance(20);

  expect(server.asked).toEqual(["5/1 first", "5/1 second"]);
  world.network.unclog();
  await world.clock.advance(20);
  expect(client.log).toEqual(["met 1", "first→first", "second→second"]);
});

test("a member that stays away is forgotten after forgetMs, and must come back as another one", async () => {
  const world = new World();
  const server = await world.server(1n, identity, false);
  const client = world.client(5n);
  await world.clock.advance(20);
  const call = server.sessions.request(5n, 8, encodeText("")).catch((error: unknown) => error);
  world.serverAddress = undefined;
  world.network.cut();
  await world.clock.advance(timing.forgetMs + 1000);
  expect(server.sessions.stats().sessionsCount).toBe(0);
  expect(await call).toMatchObject({ facts: { error: CALL_ABORTED } });

  world.serverAddress = server.sessions.address;
  client.ask("a");
  await world.clock.advance(1000);
  const other = world.client(6n);
  other.ask("b");
  await world.clock.advance(100);

  expect(client.log).toEqual(["met 1", "disconnected", "refused 0xff16", "a→0xff01"]);
  expect(other.log).toEqual(["met 1", "b→b"]);
});

test("an error that onHandlerError throws again is not swallowed: the connection goes, the error passes", async () => {
  const world = new World();
  const server = await world.server(1n);
  const client = world.client();
  await world.clock.advance(20);
  const bug = new TypeError("a bug");
  server.asked.push = () => {
    throw bug;
  };
  client.ask("a");

  await expect(world.clock.advance(20)).rejects.toBe(bug);

  expect(server.sessions.isConnected(5n)).toBe(false);
  client.session.close();
});

test("a session that is told of a server does not sit out its pause", async () => {
  const world = new World();
  const server = await world.server(1n);
  let address: string | undefined;
  const session = startClientSession({ identity, findServer: () => Promise.resolve(address) }, world.ports);
  await world.clock.advance(4 * DEFAULT_SESSION_TIMING.reconnectMaxMs);
  address = server.sessions.address;

  session.seek();
  await world.clock.advance(10);

  expect(session.isConnected).toBe(true);
  session.close();
  session.seek();
  await world.clock.advance(1000);
  expect(session.isConnected).toBe(false);
});

test("looking for the server may fail; that is logged and tried again", async () => {
  const world = new World();
  const server = await world.server(1n);
  const lines: object[] = [];
  const log: Logger = {
    debug: () => {},
    info: () => {},
    warn: (facts) => lines.push(facts),
    error: () => {},
  };
  let attempts = 0;
  const session = startClientSession(
    {
      identity,
      findServer: () => {
        attempts += 1;
        return attempts < 3
          ? Promise.reject(new Error("cannot read"))
          : Promise.resolve(server.sessions.address);
      },
    },
    world.portsWith({ log }),
  );

  await world.clock.advance(DEFAULT_SESSION_TIMING.reconnectMaxMs);

  expect(session.isConnected).toBe(true);
  expect(lines).toMatchObject([{ event: "session.find-failed" }, { event: "session.find-failed" }]);
  session.close();
});
