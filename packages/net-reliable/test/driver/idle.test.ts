import type { ByteStream } from "@holdfast/environment";
import { expect, test } from "vitest";
import { type RequestHandler, startClientSession, startServerSessions } from "../../src/index.ts";
import { encodeText, identity, timing, World } from "./rig.ts";

/** Requests with other commands get no answer. */
const ECHO = 2;

const IDLE_MS = 2900;

/** The usual time in which silence is noticed. */
const USUAL_MS = timing.peerTimeoutMs + 2 * timing.heartbeatMs;

/** A policy that allows a sleep until it is told otherwise. */
class Sleeper {
  isAllowed = true;
  /** Set during a sleep. */
  wake: (() => void) | undefined;

  maySleep(): boolean {
    return this.isAllowed;
  }

  asleep(wake: () => void): () => void {
    this.wake = wake;
    return () => (this.wake = undefined);
  }
}

const SIDES = ["client", "server"] as const;

/** A client and a server that lets it be idle, on a wire that counts messages and can fall silent. With policies it lets it sleep instead. */
async function idlePair(sleep?: { readonly client?: Sleeper; readonly server?: Sleeper }) {
  const world = new World();
  const wire = { messagesCount: 0, isSilent: false };
  const tapped = (stream: ByteStream): ByteStream => ({
    peer: stream.peer,
    queuedBytes: 0,
    start: (handlers) =>
      stream.start({
        data: (bytes) => {
          wire.messagesCount += 1;
          if (!wire.isSilent) handlers.data(bytes);
        },
        closed: (error) => void (wire.isSilent || handlers.closed(error)),
        drained: () => handlers.drained(),
      }),
    write: (bytes) => {
      wire.messagesCount += 1;
      return wire.isSilent || stream.write(bytes);
    },
    close: () => stream.close(),
    destroy: () => void (wire.isSilent || stream.destroy()),
  });
  const { network } = world;
  const transport = {
    dial: async (address: string) => tapped(await network.dial(address)),
    listen: network.listen.bind(network),
  };
  const handle: RequestHandler = (_rid, command, body, respond) =>
    void (command === ECHO && respond(0, body));
  const common = { identity, timing, handle };
  const server = await startServerSessions(
    { ...common, listenAddress: "memory:1", idleMsOf: () => (sleep ? 0 : IDLE_MS), sleep: sleep?.server },
    world.ports,
  );
  const client = startClientSession(
    { ...common, address: server.address, sleep: sleep?.client },
    world.portsWith({ transport }),
  );
  await world.clock.advance(1000);
  return { clock: world.clock, wire, server, client };
}

test("an idle connection has few heartbeats, and is not cut for it (N31)", async () => {
  const { clock, wire, client } = await idlePair();
  wire.messagesCount = 0;

  await clock.advance(10 * (IDLE_MS + timing.heartbeatMs));

  expect(wire.messagesCount).toBe(20);
  expect(client.stats()).toMatchObject({ greetedCount: 1, cutSilentCount: 0 });
});

test("both sides cut an idle connection that stays silent beyond the announced time (N31)", async () => {
  const { clock, wire, server, client } = await idlePair();

  wire.isSilent = true;
  await clock.advance(IDLE_MS + USUAL_MS);

  expect([client.isConnected, server.isConnected(client.rid)]).toEqual([false, false]);
});

test("a side that asks a silent idle peer notices the silence in the usual time (N31)", async () => {
  const { clock, wire, server, client } = await idlePair();

  wire.isSilent = true;
  client.call(1, encodeText("a"), () => {});
  server.call(client.rid, 1, encodeText("b"), () => {});
  await clock.advance(USUAL_MS);

  expect([client.isConnected, server.isConnected(client.rid)]).toEqual([false, false]);
});

test("a member that falls silent while it owes an answer is noticed in the usual time (N31)", async () => {
  const { clock, wire, server, client } = await idlePair();
  server.call(client.rid, 1, encodeText("never answered"), () => {});
  await clock.advance(1000);
  expect(server.isConnected(client.rid)).toBe(true);

  wire.isSilent = true;
  await clock.advance(USUAL_MS);

  expect(server.isConnected(client.rid)).toBe(false);
});

test("a request that crosses a heartbeat, or ends a long silence, cuts no healthy connection (N31)", async () => {
  const { clock, client } = await idlePair();

  for (let gapMs = 0; gapMs < 2 * IDLE_MS; gapMs += gapMs < 2 * timing.heartbeatMs ? 1 : 149) {
    client.call(1, encodeText("a"), () => {});
    await clock.advance(gapMs);
  }

  expect(client.stats()).toMatchObject({ greetedCount: 1, cutSilentCount: 0 });
});

test("a connection whose sides agree has no heartbeats, and sleeps again after a request (N32)", async () => {
  const sleep = { client: new Sleeper(), server: new Sleeper() };
  const { clock, wire, server, client } = await idlePair(sleep);
  client.call(ECHO, encodeText("a"), () => {});
  expect(sleep.client.wake).toBeUndefined();
  await clock.advance(1000);
  wire.messagesCount = 0;

  await clock.advance(3_600_000);

  expect(wire.messagesCount).toBe(0);
  expect([client.isConnected, server.isConnected(client.rid)]).toEqual([true, true]);
});

test("rare requests bring no heartbeats back (N32)", async () => {
  const { clock, wire, client } = await idlePair({ client: new Sleeper(), server: new Sleeper() });
  wire.messagesCount = 0;

  for (let count = 0; count < 10; count += 1) {
    client.call(ECHO, encodeText("a"), () => {});
    await clock.advance(1000);
  }

  // A request and its answer are each written as a header and a body.
  expect(wire.messagesCount).toBe(10 * 4);
});

test.each(SIDES)("a %s that waits long for an answer keeps its connection (N32)", async (side) => {
  const { clock, server, client } = await idlePair({ client: new Sleeper(), server: new Sleeper() });

  if (side === "client") client.call(1, encodeText("a"), () => {});
  else server.call(client.rid, 1, encodeText("a"), () => {});
  await clock.advance(10 * USUAL_MS);

  expect([client.stats().greetedCount, client.isConnected]).toEqual([1, true]);
});

test.each(SIDES)("heartbeats go on if only the %s can sleep (N32)", async (side) => {
  const { clock, wire, client } = await idlePair({ [side]: new Sleeper() });
  wire.messagesCount = 0;

  await clock.advance(100 * timing.heartbeatMs);

  expect(wire.messagesCount).toBe(200);
  expect(client.stats()).toMatchObject({ greetedCount: 1, cutSilentCount: 0 });
});

test.each(SIDES)(
  "a %s that may not sleep any more wakes the other side, and both notice a silence (N32)",
  async (side) => {
    const sleep = { client: new Sleeper(), server: new Sleeper() };
    const { clock, wire, server, client } = await idlePair(sleep);
    await clock.advance(60_000);

    sleep[side].isAllowed = false;
    sleep[side].wake?.();
    await clock.advance(10_000);
    expect(client.stats()).toMatchObject({ greetedCount: 1, cutSilentCount: 0 });
    wire.isSilent = true;
    await clock.advance(USUAL_MS);

    expect([client.isConnected, server.isConnected(client.rid)]).toEqual([false, false]);
  },
);

test("a side that asks a sleeping peer notices its silence in the usual time (N32)", async () => {
  const { clock, wire, server, client } = await idlePair({ client: new Sleeper(), server: new Sleeper() });
  wire.isSilent = true;
  await clock.advance(60_000);

  client.call(1, encodeText("a"), () => {});
  server.call(client.rid, 1, encodeText("b"), () => {});
  await clock.advance(USUAL_MS);

  expect([client.isConnected, server.isConnected(client.rid)]).toEqual([false, false]);
});
