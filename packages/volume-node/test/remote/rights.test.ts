import { NameClaim, NAMED_LOCK_COMMANDS } from "@holdfast/lock-protocol/internal";
import { CALLS, destroyDataset, getValue, relayLock } from "@holdfast/remote";
import { expect, test } from "vitest";
import { makeClientKey } from "../../src/index.ts";
import { all, clientOf, codeOf, EVERYTHING, KEY, linkTo, serve, volumeOfFile, connect } from "./stage.ts";

const { volume } = await volumeOfFile("remote-rights");
const secret = await volume.createDataset("shopping");
await volume.createDataset("shop/orders", { parents: true });
await (await volume.objects("images")).put("a", "picture");
await volume.objects("private");
const SHOP = { key: KEY, read: ["main", "store:images"], write: ["shop/*", "lock:shop/*"] };

test("a key does what its rights name, and lists show nothing else", async () => {
  const client = await clientOf([await serve(volume, [SHOP])], { name: "ü".repeat(128) });
  await volume.lock("other");

  await (await client.dataset("shop/orders")).put("a", "1");
  await client.lock("shop/a");

  expect(await (await client.objects("images")).read("a")).toHaveLength(7);
  expect(await client.datasets()).toEqual(["main", "shop/orders"]);
  expect(await client.objectStores()).toMatchObject([{ name: "images" }]);
  expect((await client.locks()).locks).toMatchObject([
    { name: "shop/a", holders: [{ member: expect.stringMatching(/^app@/) }] },
  ]);
});

test("everything else is denied, and changes nothing", async () => {
  const client = await clientOf([await serve(volume, [SHOP])]);
  const [main, orders, images] = [
    await client.dataset(),
    await client.dataset("shop/orders"),
    await client.objects("images"),
  ];

  const calls = [
    main.put("k", "v"),
    main.increment("k"),
    main.compareAndSet("k", undefined, "v"),
    main.deleteRange({ prefix: "" }),
    main.snapshot("s"),
    main.transaction(async (tx) => tx.put("k", "v")),
    client.batch([orders, main].map((dataset) => ({ dataset, key: "k", value: "v" }))),
    client.dataset("shopping"),
    client.dataset("missing"),
    client.createDataset("new"),
    client.status(),
    client.lock("other"),
    client.objects("private"),
    client.objects("images", { origin: "somewhere" } as object),
    images.put("a", "short"),
    images.put("a", ["streamed"]),
    images.delete("a"),
  ];

  expect(await Promise.all(calls.map(codeOf))).toEqual(calls.map(() => "CLIENT_DENIED"));
  expect([await main.count(), await orders.get("k")]).toEqual([0, undefined]);
  await expect(calls[0]).rejects.toThrow('the key of "app" lacks the right to write "main"');
});

test("the member checks the rights, whatever a client leaves out", async () => {
  const link = await linkTo(await serve(volume, [SHOP]));
  const { id } = await secret.info();
  const get = (name: string): Uint8Array =>
    getValue.request.encode({
      source: { dataset: { name, id }, snapshot: undefined },
      key: Uint8Array.of(1),
    });
  const claim = NameClaim.encode({ id: 1, name: "other", mode: "shared", mayWait: false, holding: [] });

  const sent = [
    link.send(getValue.command, get("shopping")),
    link.send(getValue.command, get("main")),
    link.send(
      relayLock.command,
      relayLock.request.encode({ route: 1, command: NAMED_LOCK_COMMANDS.claimName, body: claim }),
    ),
    link.send(
      destroyDataset.command,
      destroyDataset.request.encode({ name: "shop/orders", recursive: false }),
    ),
  ];

  expect(await Promise.all(sent.map(({ reply }) => codeOf(reply)))).toEqual([
    "CLIENT_DENIED",
    "DATASET_DESTROYED",
    "CLIENT_DENIED",
    "CLIENT_DENIED",
  ]);
});

test("each call refuses a malformed request, and the session goes on", async () => {
  const link = await linkTo(await serve(volume));

  const codes = await Promise.all(
    Array.from(CALLS.keys(), (command) => codeOf(link.send(command, Uint8Array.of(0x91)).reply)),
  );

  expect([...new Set(codes), link.state]).toEqual(["MESSAGE_MALFORMED", "ready"]);
});

test.each(["app", "stranger"])("another key with the name %s is refused at once", async (name) => {
  const service = await serve(volume);

  expect(await codeOf(clientOf([service], { key: makeClientKey(name) }))).toBe("CLIENT_REFUSED");
  expect(service.clientsCount).toBe(0);
});

test("a revoked key loses its watches, locks and calls, and other keys notice nothing", async () => {
  const other = { key: makeClientKey("other"), write: ["main"] };
  const service = await serve(volume, [EVERYTHING, other]);
  const client = await clientOf([service]);
  const kept = await (await clientOf([service], { key: other.key })).dataset();
  const [main, lock] = [await client.dataset(), await client.lock("revoked")];
  await kept.put("here", "", { ephemeral: true });
  const watched = codeOf(all(main.watch()));

  await service.setClients([other]);

  expect([await watched, await codeOf(main.get("k")), lock.signal.aborted]).toEqual([
    "CLIENT_REFUSED",
    "CLIENT_REFUSED",
    true,
  ]);
  expect(await kept.get("here")).toHaveLength(0);
});

test("new rights count for a client that is connected", async () => {
  const service = await serve(volume);
  const main = await (await clientOf([service])).dataset();

  await service.setClients([{ key: KEY, read: ["main"] }]);

  expect([await codeOf(main.get("k")), await codeOf(main.delete("k"))]).toEqual(["done", "CLIENT_DENIED"]);
});

test("no message quotes a key that stands in the wrong place", async () => {
  const listen = "tls://127.0.0.1:0";

  const outcomes = await Promise.allSettled([
    connect(listen, KEY as never),
    connect(listen, { key: `${KEY}!` }),
    connect(`tls://${KEY}@127.0.0.1:0`, { key: KEY }),
    volume.serveClients({ listen, clients: [KEY as never] }),
  ]);

  for (const outcome of outcomes)
    expect(outcome).toMatchObject({ reason: { message: expect.not.stringContaining(KEY.slice(4, 12)) } });
});
