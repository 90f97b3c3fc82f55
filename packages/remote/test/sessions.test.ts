/* How sessions begin and end, and what ends with them. */
import { expect, test } from "vitest";
import { KEY, RemoteWorld } from "./remote-world.ts";

test("a client has one session, with the first member that answers", async () => {
  const world = await RemoteWorld.start();
  world.first.network.isSilent = true;

  await world.connect();

  expect([world.first.service.clientsCount, world.other.service.clientsCount]).toEqual([0, 1]);
});

test("connecting fails when no member answers in time", async () => {
  const world = await RemoteWorld.start();
  world.first.network.isSilent = world.other.network.isSilent = true;

  await expect(world.connect({ connectTimeoutMs: 1000 })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CLIENT_UNREACHABLE",
  });
});

test("a client goes to the next member when its own stops serving, and tells the program", async () => {
  const world = await RemoteWorld.start();
  const addresses: string[] = [];
  await world.connect({ onNewSession: (address) => addresses.push(address) });

  await world.finish(world.first.service.close());
  await world.until(() => addresses.length > 0);

  expect(addresses).toEqual([world.other.service.address]);
});

test("closing finishes the writes that are under way, and ends the session", async () => {
  const world = await RemoteWorld.start();
  const client = await world.connect();
  const main = await world.finish(client.dataset());

  await world.finish(Promise.all([main.put("key", "value"), client.close()]));
  await world.ports.clock.advance(10);

  expect(await world.stored("key")).toBe("value");
  expect(world.first.service.clientsCount).toBe(0);
});

test("the ephemeral items of a session have ended when the next session begins", async () => {
  const world = await RemoteWorld.start();
  let isNew = false;
  const client = await world.connect({ onNewSession: () => (isNew = true) });
  const main = await world.finish(client.dataset());
  await world.finish(main.put("present", "yes", { ephemeral: true }));
  expect(await world.stored("present")).toBe("yes");

  world.first.network.isSilent = true;
  await world.until(() => isNew);

  expect(await world.stored("present")).toBeUndefined();
});

test("a key has no more sessions at a member than it is allowed", async () => {
  const world = await RemoteWorld.start({ read: ["main"], connections: 1 });
  await world.connect();
  await world.connect();

  await expect(world.connect()).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLIENT_LIMIT" });
});

test("a member with 4,096 sessions sends a client of any key to the next", { tags: "long" }, async () => {
  const world = await RemoteWorld.start();
  const rareKey = `rare:${"r".repeat(32)}`;
  const clients = [KEY, rareKey].map((key) => ({ key, read: ["main"], connections: 4096 }));
  for (const { service } of [world.first, world.other]) await world.finish(service.setClients(clients));
  for (let count = 0; count < 4096; count += 1) await world.connect();

  await world.connect({ key: rareKey });

  expect([world.first.service.clientsCount, world.other.service.clientsCount]).toEqual([4096, 1]);
});
