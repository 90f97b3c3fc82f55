/* What a member lets a key do. */
import { expect, test } from "vitest";
import { KEY, RemoteWorld } from "./remote-world.ts";

const DENIED = "ERR_HOLDFAST_CLIENT_DENIED";

test("a key that may read cannot write", async () => {
  const world = await RemoteWorld.start({ read: ["main"] });
  const main = await world.finish((await world.connect()).dataset());

  await expect(world.finish(main.put("key", "value"))).rejects.toMatchObject({
    code: DENIED,
    facts: { client: "app", access: "write", right: "main" },
  });
  expect(await world.finish(main.get("key"))).toBeUndefined();
});

test("a right with a star covers the names with its prefix, and no others", async () => {
  const world = await RemoteWorld.start({ write: ["shop-*"] });
  const client = await world.connect();

  await world.finish(client.createDataset("shop-orders"));

  await expect(world.finish(client.createDataset("shopping"))).rejects.toMatchObject({ code: DENIED });
});

test("a key that may write a dataset cannot destroy it", async () => {
  const world = await RemoteWorld.start({ write: ["orders"] });
  const client = await world.connect();
  await world.finish(client.createDataset("orders"));

  await expect(world.finish(client.destroyDataset("orders"))).rejects.toMatchObject({
    code: DENIED,
    facts: { access: "manage" },
  });
});

test("a right to all datasets is no right to a lock", async () => {
  const world = await RemoteWorld.start({ manage: ["*"] });
  const client = await world.connect();

  await expect(world.finish(client.lock("job"))).rejects.toMatchObject({ code: DENIED });
});

test("a member enforces narrower rights on a client that is connected", async () => {
  const world = await RemoteWorld.start();
  let isNew = false;
  const client = await world.connect({ onNewSession: () => (isNew = true) });
  const main = await world.finish(client.dataset());

  for (const { service } of [world.other, world.first])
    await world.finish(service.setClients([{ key: KEY, read: ["main"] }]));
  await world.until(() => isNew);

  await expect(world.finish(main.put("key", "value"))).rejects.toMatchObject({ code: DENIED });
});

test("a key with the right name and another secret gets no session", async () => {
  const world = await RemoteWorld.start();

  // Without TLS it is the greeting of the session that fails, and the member does not answer that.
  await expect(world.connect({ key: `app:${"x".repeat(32)}` })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CLIENT_UNREACHABLE",
  });
});
