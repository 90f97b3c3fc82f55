/*
 * Servers that leave beacons: only who sees them on its own device is let in, and only such a server is believed.
 */
import { expect, test } from "vitest";
import {
  type Beacon,
  BEACON_FRAME_BYTES,
  REFUSAL,
  SIGHTING_FRAME_BYTES,
  type ServerConnection,
} from "../src/internal.ts";
import { Client, encodeText, Link, Server } from "./rig.ts";

const beacon: Beacon = { id: 5n, secret: encodeText("what stands on the device") };

/** A server that is asked for beacons, and who asked. */
class BeaconServer extends Server {
  readonly wanted: ServerConnection[] = [];

  constructor(term: bigint) {
    super(term, {}, { beaconWanted: (connection) => this.wanted.push(connection) });
  }

  /** Leaves the beacon for whoever waits. */
  leave(): void {
    for (const connection of this.wanted.splice(0)) this.machine.beaconLeft(connection, beacon);
  }
}

/** A client that is told of beacons, and of which. */
class LookingClient extends Client {
  readonly called: bigint[] = [];

  constructor(rid: bigint) {
    super(rid, { looksForBeacons: true }, { beaconCalled: (id) => this.called.push(id) });
  }
}

test("the frames of a beacon have these sizes", () => {
  expect([BEACON_FRAME_BYTES, SIGHTING_FRAME_BYTES]).toEqual([56, 80]);
});

test("a member that finds the server's beacon on its device is let in", () => {
  const [client, server] = [new LookingClient(3n), new BeaconServer(1n)];
  const link = new Link(client, server).pump();
  expect(client.machine.isOpen).toBe(false);

  server.leave();
  link.pump();
  expect(client.called).toEqual([beacon.id]);
  expect(server.log).toEqual([]);
  client.machine.sighted(beacon.secret);
  link.pump();

  expect(client.log).toEqual(["greeted 1 new"]);
  expect(server.log).toEqual(["up 3"]);
  client.ask("a");
  link.pump();
  expect(client.answers).toEqual(["a→0 a"]);
});

test.each([
  ["nothing", undefined],
  ["another secret, of the time before the device was copied", encodeText("old")],
])("a member that finds %s there is turned away, knows why, and may come again", (_what, found) => {
  const [client, server] = [new LookingClient(3n), new BeaconServer(1n)];
  const link = new Link(client, server).pump();
  server.leave();
  link.pump();

  client.machine.sighted(found);
  link.pump();

  expect(client.log).toEqual([`refused 0x${REFUSAL.OTHER_DEVICE.toString(16)}`]);
  expect(server.log).toEqual([`refused 3 0x${REFUSAL.OTHER_DEVICE.toString(16)}`]);
  expect(server.machine.has(3n)).toBe(false);
});

test("a member of the original is not ended by the server of a copy that has evicted its namesake", () => {
  const [client, original, copy] = [new LookingClient(3n), new BeaconServer(1n), new BeaconServer(1n)];
  copy.machine.evict(3n);
  let link = new Link(client, copy).pump();
  copy.leave();
  link.pump();
  client.machine.sighted(undefined);
  link.pump();
  expect(client.log).toEqual([`refused 0x${REFUSAL.OTHER_DEVICE.toString(16)}`]);

  link.leave();
  link = new Link(client, original).pump();
  original.leave();
  link.pump();
  client.machine.sighted(beacon.secret);
  link.pump();

  expect(client.machine.isOpen).toBe(true);
});

test("a server without beacons lets nobody in who looks for them", () => {
  const client = new LookingClient(3n);
  const server = new Server(1n);
  new Link(client, server).pump();

  expect(client.log).toEqual([`refused 0x${REFUSAL.OTHER_DEVICE.toString(16)}`]);
  expect(client.machine.isOpen).toBe(false);
});

test("strangers cause no beacon", () => {
  const server = new BeaconServer(1n);
  const identity = { fsid: 7n, formatHash: 9n, key: new Uint8Array(32).fill(2) };
  new Link(new Client(3n, { identity, looksForBeacons: true }), server).pump();

  expect(server.wanted).toEqual([]);
  expect(server.log).toEqual([`refused 3 0x${REFUSAL.BAD_PROOF.toString(16)}`]);
});

test("a server that can leave no beacon turns members away for now", () => {
  const [client, server] = [new LookingClient(3n), new BeaconServer(1n)];
  const link = new Link(client, server).pump();

  for (const connection of server.wanted) server.machine.noBeacon(connection);
  link.pump();

  expect(client.log).toEqual([`refused 0x${REFUSAL.SERVER_BUSY.toString(16)}`]);
});

test("who hangs up while its beacon is being left leaves nothing behind", () => {
  const [client, server] = [new LookingClient(3n), new BeaconServer(1n)];
  const link = new Link(client, server).pump();
  link.cut();

  server.leave();

  expect(server.machine.greetingCount).toBe(0);
  expect(server.machine.sessionsCount).toBe(0);
});

test("bytes that come before the beacon, or instead of a look at it, cut the connection", () => {
  const [client, server] = [new LookingClient(3n), new BeaconServer(1n)];
  const link = new Link(client, server).pump();

  expect(() => link.connection.receive(new Uint8Array(1), 0)).toThrow("before the beacon");
  server.leave();
  link.pump();
  expect(() => client.machine.receive(new Uint8Array(1), 0)).toThrow("before the beacon");
});
