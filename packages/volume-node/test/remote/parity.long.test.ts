/* A client has the calls of a member, as far as its key allows. */
import { readFile } from "node:fs/promises";
import type { RemoteVolume } from "@holdfast/remote";
import { expect, test } from "vitest";
import type { Volume } from "../../src/index.ts";
import { all, clientOf, codeOf, KEY, serve, volumeOfFile } from "./stage.ts";

const { volume } = await volumeOfFile("remote-parity");
const MANAGER = { key: KEY, manage: ["*", "store:*", "lock:*"] };

/** A new name of a member fails the test until a client has it, or it stands here and in the manual. */
const FOR_MEMBERS = {
  volume:
    "backup check endpoint fence grow hasEnded isReadOnly itemOwner mayStillWrite olderProcesses overview repair report rid serveClients sizeBytes tune",
  dataset: "tryGet tryGetMany",
};

function namesOf(handle: object): readonly string[] {
  const prototype: object | null = Object.getPrototypeOf(handle);
  return prototype === null
    ? []
    : [...new Set([...Object.getOwnPropertyNames(handle), ...namesOf(prototype)])];
}

async function handlesOf(way: Volume | RemoteVolume): Promise<Record<string, object>> {
  const [dataset, store] = [await way.dataset(), await way.objects("files")];
  await store.put("a", "text");
  await using object = await store.open("a");
  const part = await dataset.transaction(async (transaction) => transaction);
  const transaction = await way.transaction(async (whole) => whole);
  return { volume: way, dataset, snapshot: dataset.at("any"), store, object, part, transaction };
}

test("a client lacks only the calls that the manual names", async () => {
  const [local, remote] = [await handlesOf(volume), await handlesOf(await clientOf([await serve(volume)]))];
  const manual = await readFile(new URL("../../../../docs/hosts/clients.md", import.meta.url), "utf8");

  const lacking = Object.entries(local)
    .map(
      ([kind, handle]) => [kind, namesOf(handle).filter((name) => !(name in Object(remote[kind])))] as const,
    )
    .filter(([, names]) => names.length > 0);

  expect(Object.fromEntries(lacking.map(([kind, names]) => [kind, names.toSorted().join(" ")]))).toEqual(
    FOR_MEMBERS,
  );
  expect(lacking.flatMap(([, names]) => names).filter((name) => !manual.includes(`\`${name}\``))).toEqual([]);
});

/** Uses each call, and tells the results without what differs from run to run. */
async function storyOf(way: Volume | RemoteVolume): Promise<unknown> {
  const told: unknown[] = [];
  const items = await way.createDataset("story/a", { parents: true, properties: { user: { color: "red" } } });
  await items.batch(["a", "b", "c"].map((key) => ({ key, value: "1" })));
  told.push(await way.snapshot(["story"], "one", { recursive: true }), await items.bookmark("one", "#mark"));
  await items.batch([{ key: "a" }, { key: "b", value: "2" }, { key: "d", value: "2", expiresAtMs: 4e12 }]);
  await items.snapshot("two");
  for (const options of [{}, { from: "one" }, { from: "#mark", after: "a", limit: 1 }, { prefix: "d" }])
    told.push(
      await all(items.changes({ ...options, to: "two" })),
      (await all(items.changePages({ ...options, to: "two" }))).flat().length,
    );
  told.push(
    (await items.estimateChanges({ to: "two" })).itemCount,
    await items.view("b", (value) => value?.length),
  );
  await items.hold("one", "keep");
  const [one, wrong] = [items.at("one"), { guid: "0".repeat(32) }];
  told.push(one.name, await one.info(), await codeOf(items.destroySnapshot("one")));
  for (const call of [
    () => items.rollback("one", wrong),
    () => items.destroySnapshot("two", wrong),
    () => items.destroyBookmark("mark", wrong),
    () => items.release("one", "keep", wrong),
    () => items.rollback("#mark"),
    () => all(items.changes({ from: "#none", to: "two" })),
    () => all(items.changes({ from: "two", to: "one" })),
    () => items.allocateIds(0),
    () => way.destroyDataset("story"),
  ])
    told.push(await codeOf(call()));
  told.push(await items.allocateIds(5), await items.allocateIds(1));
  const clone = await items.clone("two", "story/b");
  await items.rollback("one", { demote: true });
  told.push(await all(clone.scan()), await all(items.scan()), await codeOf(items.allocateIds(1)));
  await items.promote();
  await items.release("one", "keep");
  await items.destroySnapshot("one");
  await items.destroyBookmark("mark");
  await items.setProperties({ readOnly: true, user: { color: undefined, size: "9" } });
  told.push(await codeOf(one.info()), await items.snapshots(), await items.bookmarks(), await items.info());
  await way.renameDataset("story/b", "story/c/d", { parents: true });
  told.push(await way.datasetInfos({ under: "story" }));
  await way.destroyDataset("story", { recursive: true });
  await way.objects("story");
  told.push(
    await codeOf(items.info()),
    await way.dropObjectStore("story"),
    await way.dropObjectStore("story"),
  );
  told.push((await way.statfs()).totalBlocks, Object.keys(await way.space()).toSorted());
  return JSON.parse(
    JSON.stringify(told, (name, value: unknown) => {
      if (["id", "guid", "creation", "createdMs"].includes(name)) return typeof value;
      // After a promotion, ids follow the clock.
      if (name === "nextId" && Number(value) > 2 ** 35) return "of the clock";
      return typeof value === "bigint" ? `${value}n` : value;
    }),
  );
}

test("the calls on datasets, snapshots and stores give a client what they give a member", async () => {
  const client = await clientOf([await serve(volume, [MANAGER])]);

  expect(await storyOf(client)).toEqual(await storyOf(volume));
});

test("a long list of changes comes whole, and keeps to its limit", async () => {
  const local = await volume.createDataset("long");
  const keys = Array.from({ length: 300 }, (_, index) => String(1000 + index));
  await Promise.all(keys.map((key) => local.put(key, new Uint8Array(10_000))));
  await local.put("last", "");
  await local.snapshot("now");
  const remote = await (await clientOf([await serve(volume)])).dataset("long");

  const pages = await all(remote.changePages({ to: "now", limit: 299 }));

  expect(pages.length).toBeGreaterThan(1);
  expect(pages.flat().map(({ key }) => Buffer.from(key).toString())).toEqual(keys.slice(0, 299));
});

test("only the right to manage destroys, and only what it names", async () => {
  for (const name of ["own", "own/child", "written", "seen", "hidden"]) {
    const items = await volume.createDataset(name);
    await items.snapshot("s");
    await items.bookmark("s", "b");
  }
  await volume.objects("written");
  const state = async (): Promise<unknown> => {
    const infos = await volume.datasetInfos();
    const handles = await Promise.all(infos.map(({ name }) => volume.dataset(name)));
    const moments = await Promise.all(handles.flatMap((items) => [items.snapshots(), items.bookmarks()]));
    return [infos, moments, await volume.objectStores()];
  };
  const before = await state();
  const service = await serve(volume, [MANAGER]);
  const client = await clientOf([service]);
  const [own, written, seen, hidden] = [
    await client.dataset("own"),
    await client.dataset("written"),
    await client.dataset("seen"),
    await client.dataset("hidden"),
  ];
  await service.setClients([
    {
      key: KEY,
      read: ["seen"],
      write: ["written", "written/*", "store:written"],
      manage: ["own", "own/free/*"],
    },
  ]);
  await client.datasets();

  const calls = [
    hidden.info(),
    hidden.bookmarks(),
    hidden.at("s").info(),
    hidden.view("k", () => {}),
    all(hidden.changes({ to: "s", toGuid: "0".repeat(32) })),
    hidden.estimateChanges({ to: "s" }),
    hidden.clone("s", "written/copy"),
    client.statfs(),
    client.space(),
    seen.allocateIds(1),
    seen.allocateIds(1, { pooled: true }),
    seen.bookmark("s", "new"),
    seen.clone("s", "copy"),
    client.snapshot(["written", "seen"], "new"),
    written.rollback("s"),
    written.destroySnapshot("s"),
    written.destroyBookmark("b"),
    written.hold("s", "tag"),
    written.release("s", "tag"),
    written.setProperties({ readOnly: true }),
    written.promote(),
    client.renameDataset("written", "written/new"),
    client.destroyDataset("written"),
    client.dropObjectStore("written"),
    own.destroySnapshot("s", { recursive: true }),
    client.snapshot(["own"], "new", { recursive: true }),
    client.destroyDataset("own", { recursive: true }),
    client.renameDataset("own", "written/new"),
    client.renameDataset("own/free/a", "elsewhere"),
  ];

  expect(await Promise.all(calls.map(codeOf))).toEqual(calls.map(() => "CLIENT_DENIED"));
  expect(await state()).toEqual(before);
  await expect(written.promote()).rejects.toThrow('lacks the right to manage "written"');
  await own.destroySnapshot("s");
  await written.bookmark("s", "new");
  expect(await (await seen.clone("s", "written/copy")).allocateIds(1)).toBe(1n);
});

test("a handle manages neither a dataset that has left its name, nor the next one of that name", async () => {
  await (await volume.createDataset("draft")).snapshot("s");
  const draft = await (
    await clientOf([await serve(volume, [{ key: KEY, manage: ["draft"] }])])
  ).dataset("draft");
  await draft.put("k", "v");

  await volume.renameDataset("draft", "final");
  const renamed = await codeOf(draft.rollback("s"));
  await (await volume.createDataset("draft")).snapshot("s");

  expect([renamed, await codeOf(draft.destroySnapshot("s"))]).toEqual([
    "DATASET_DESTROYED",
    "DATASET_DESTROYED",
  ]);
  for (const name of ["draft", "final"])
    expect(await (await volume.dataset(name)).snapshots()).toHaveLength(1);
});

test("a key that loses the right to manage loses it at once", async () => {
  const service = await serve(volume, [{ key: KEY, write: ["main"], manage: ["main"] }]);
  const main = await (await clientOf([service])).dataset();
  await main.promote();

  await service.setClients([{ key: KEY, write: ["main"] }]);
  await main.get("k");

  expect(await codeOf(main.promote())).toBe("CLIENT_DENIED");
});

test("a member and its clients share one pool of ids", async () => {
  const local = await volume.createDataset("ids");
  const service = await serve(volume);
  const clients = [await clientOf([service]), await clientOf([service])];
  const handles = [local, ...(await Promise.all(clients.map((client) => client.dataset("ids"))))];

  const ids = await Promise.all(
    handles.flatMap((items) => Array.from({ length: 100 }, () => items.allocateIds(1, { pooled: true }))),
  );

  expect([new Set(ids).size, (await local.info()).nextId]).toEqual([300, 1025n]);
});
