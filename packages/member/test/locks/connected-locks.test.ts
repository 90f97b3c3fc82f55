/* Named locks without a volume, by one call on each side. */
import { connectLocks, NamedLockClient } from "@holdfast/lock-client";
import { serveLocks } from "@holdfast/lock-server";
import { MemorySessionPorts } from "@holdfast/memory-ports";
import { REFUSAL, startServerSessions } from "@holdfast/net-reliable";
import { expect, test } from "vitest";

const identity = { key: new Uint8Array(32).fill(7) };
const address = "memory:locks";
const SERVER = { identity, listenAddress: address, leaseMaxMs: 2000 };
const CLIENT = { identity, address, leaseMs: 2000 };

test("a lock outlasts a restart of its server, and is free once its client has closed", async () => {
  const ports = new MemorySessionPorts();
  const server = await serveLocks(SERVER, ports);
  const [ada, bob] = [connectLocks(CLIENT, ports), connectLocks(CLIENT, ports)];
  const lock = await settled(ports, ada.lock("printer"));

  await server.close();
  await serveLocks(SERVER, ports);

  expect(await settled(ports, bob.tryLock("printer"))).toBeUndefined();
  expect(lock.isHeld).toBe(true);
  await settled(ports, ada.close());
  expect(ada.session.isConnected).toBe(false);
  expect((await settled(ports, bob.lock("printer"))).token).toBeGreaterThan(lock.token);
});

test("the calls of a refused client fail with the reason", async () => {
  const ports = new MemorySessionPorts();
  await startServerSessions({ identity, listenAddress: address, admit: () => REFUSAL.EVICTED }, ports);

  await expect(settled(ports, connectLocks(CLIENT, ports).lock("printer"))).rejects.toThrow("EVICTED");
});

test("a client that was never told of a server names the missing call", async () => {
  const ports = new MemorySessionPorts();
  const locks = new NamedLockClient({ call: () => () => {}, clock: ports.clock, leaseMs: 2000 });

  await expect(settled(ports, locks.tryLock("printer"))).rejects.toThrow("onServer does not call meet");
});

test("a lock is not lost in a restart of two thirds of its lease", async () => {
  for (let heldMs = 0; heldMs < 200; heldMs += 20) {
    const ports = new MemorySessionPorts();
    const server = await serveLocks(SERVER, ports);
    const lock = await settled(ports, connectLocks(CLIENT, ports).lock("printer"));
    await ports.clock.advance(heldMs);

    await server.close();
    await ports.clock.advance(1330);
    await serveLocks(SERVER, ports);
    await ports.clock.advance(3000);

    expect(lock.isHeld).toBe(true);
  }
});

test.each([
  [{ identity: { key: new Uint8Array(32) } }, "compare the keys"],
  [{ address: "memory:elsewhere" }, "no server answers at its address"],
  [{ leaseMs: undefined }, "5000 by default"],
])("a client that gets no lock says why: %#", async (wrong, reason) => {
  const ports = new MemorySessionPorts();
  await serveLocks(SERVER, ports);
  const locks = connectLocks({ ...CLIENT, ...wrong }, ports);

  await expect(settled(ports, locks.lock("printer", { timeoutMs: 3000 }))).rejects.toThrow(reason);
});

test.each(["a secret", { key: "a secret" }])(
  "an error does not show a key that was given as text: %j",
  async (given) => {
    const [ports, wrong] = [new MemorySessionPorts(), { identity: given as never }];

    expect(() => connectLocks({ ...CLIENT, ...wrong }, ports)).toThrow(/, not a string$/);
    await expect(serveLocks({ ...SERVER, ...wrong }, ports)).rejects.toThrow(/, not a string$/);
  },
);

test("a misspelt option is not ignored", async () => {
  const ports = new MemorySessionPorts();

  expect(() => connectLocks({ identity, address, leasMs: 100 } as never, ports)).toThrow('"leaseMs"');
  await expect(serveLocks({ ...SERVER, claimMax: 1 } as never, ports)).rejects.toThrow('"claimsMax"');
});

async function settled<T>({ clock }: MemorySessionPorts, call: Promise<T>): Promise<T> {
  const [value] = await Promise.all([call, clock.advance(5000)]);
  return value;
}
