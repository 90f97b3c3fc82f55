import { sleep, type Transport } from "@holdfast/environment";
import { expect, test } from "vitest";
import { startClientSession, startServerSessions } from "../../src/index.ts";
import { identity, timing, World } from "./rig.ts";

const { greetingTimeoutMs, reconnectMaxMs } = timing;
const listenAddress = "memory:busy";

test("a crowd gets through to a server that accepts slowly, instead of filling its queue with abandoned connections", async () => {
  const world = new World();
  const { clock, network } = world;
  let idleAtMs = 0;
  const transport: Transport = {
    dial: (address) => network.dial(address),
    listen: (address, accept) =>
      network.listen(address, (stream) => {
        idleAtMs = Math.max(idleAtMs, clock.now()) + greetingTimeoutMs / 8;
        clock.at(idleAtMs, () => accept(stream));
      }),
  };
  await startServerSessions({ identity, listenAddress, timing }, world.portsWith({ transport }));
  world.serverAddress = listenAddress;

  const crowd = Array.from({ length: 32 }, (_, index) => world.client(BigInt(1 + index)));
  await clock.advance(9 * greetingTimeoutMs);

  expect(crowd.filter(({ session }) => session.isConnected)).toHaveLength(32);
});

test("a client that waits longer for a silent server still turns to its successor at once", async () => {
  const world = new World();
  await world.network.listen(listenAddress, () => {});
  world.serverAddress = listenAddress;
  const { session } = world.client();
  await world.clock.advance(5 * greetingTimeoutMs);

  await world.server(2n);
  await world.clock.advance(reconnectMaxMs + 20);

  expect(session.isConnected).toBe(true);
});

test("a server that answers too slowly is dialled again without a search, but not for ever", async () => {
  const { clock, ports } = new World();
  const attempts: string[] = [];
  const leaveBeacon = async (): Promise<never> => {
    attempts.push("greeting");
    await sleep(clock, 3 * greetingTimeoutMs);
    throw new Error("the device is busy");
  };
  const findServer = async (): Promise<string> => {
    attempts.push("search");
    return listenAddress;
  };
  await startServerSessions({ identity, listenAddress, timing, leaveBeacon }, ports);

  startClientSession({ identity, timing, findServer, findBeacon: async () => undefined }, ports);
  await clock.advance(20 * (greetingTimeoutMs + reconnectMaxMs));

  expect(attempts.slice(0, 7).join(" ")).toBe(`search ${"greeting ".repeat(5)}search`);
});
