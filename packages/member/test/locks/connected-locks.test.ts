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

test("a restart with an earlier clock strands no client, and gives no smaller token", async () => {
  const ports = new MemorySessionPorts();
  const first = await serveLocks({ ...SERVER, term: BigInt(ports.clock.wallMs() + 3_600_000) }, ports);
  const old = connectLocks(CLIENT, ports);
  const before = await settled(ports, old.lock("printer"));
  await first.close();

  const second = await serveLocks(SERVER, ports);
  const [ofNew, ofOld] = [connectLocks(CLIENT, ports).lock("scanner"), old.lock("fax")];

  for (const { token } of await settled(ports, Promise.all([ofNew, ofOld])))
    expect(token).toBeGreaterThan(before.token);
  expect(before.isHeld).toBe(true);
  await second.close();
  await expect(settled(ports, old.tryLock("copier"))).rejects.toThrow("no server answers");
});

test("a client of a server with too low a term names that cause", async () => {
  const ports = new MemorySessionPorts();
  const first = await serveLocks({ ...SERVER, term: 9n }, ports);
  const locks = connectLocks(CLIENT, ports);
  await settled(ports, locks.locks());
  await first.close();

  await serveLocks({ ...SERVER, term: 8n }, ports);

  await expect(settled(ports, locks.tryLock("printer"))).rejects.toThrow("an earlier term");
});

test("a client that the server has forgotten loses its locks, and its calls go on", async () => {
  const ports = new MemorySessionPorts();
  await serveLocks(SERVER, ports);
  let isAway = false;
  const findServer = async () => (isAway ? undefined : address);
  const locks = connectLocks({ identity, findServer, leaseMs: 2000 }, ports);
  const [held, { rid }] = [await settled(ports, locks.lock("printer")), locks.session];

  isAway = true;
  ports.network.cut();
  await ports.clock.advance(30_000);
  const calls = Promise.all([locks.lock("printer"), locks.locks()]);
  isAway = false;

  const [again] = await settled(ports, calls);
  expect([held.isHeld, again.isHeld, again.token > held.token]).toEqual([false, true, true]);
  expect(locks.session.rid).not.toBe(rid);
  await settled(ports, locks.close());
  expect(locks.session.isConnected).toBe(false);
});

test.each([
  [{ list: async () => [], put: async () => {}, remove: async () => {} }],
  [{ list: () => [], put: () => true, remove: () => {} } as never],
])("a store whose calls return nothing, or no promise, does not count as full: %#", async (store) => {
  const ports = new MemorySessionPorts();
  await serveLocks({ ...SERVER, store }, ports);
  const locks = connectLocks(CLIENT, ports);

  expect((await settled(ports, locks.lock("printer"))).isHeld).toBe(true);
  await settled(ports, locks.close());
});

test.each([
  [{ check: async () => false }, "check has returned false"],
  [{ store: { list: async () => {}, put: async () => {}, remove: async () => {} } }, "store.list()"],
])("a server grants nothing after a hook's answer that is no yes: %#", async (hooks, reason) => {
  const [ports, failures] = [new MemorySessionPorts(), [] as unknown[]];
  await serveLocks({ ...SERVER, ...(hooks as object), onFatal: (error) => failures.push(error) }, ports);

  await expect(settled(ports, connectLocks(CLIENT, ports).tryLock("printer"))).rejects.toThrow("printer");

  expect(String(failures)).toContain(reason);
});

async function settled<T>({ clock }: MemorySessionPorts, call: Promise<T>): Promise<T> {
  const [value] = await Promise.all([call, clock.advance(5000)]);
  return value;
}
