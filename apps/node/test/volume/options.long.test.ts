/*
 * The last argument of every public call. The calls are found by looking at the handles, so a new one fails here until it has a row.
 */
import { Readable } from "node:stream";
import { removeMemoryDevice } from "@holdfast/block-device";
import { all, clientOf, EVERYTHING, KEY, serve } from "@holdfast/volume-node/test/remote/stage";
import { useWorkplace } from "@holdfast/workplace";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import * as holdfast from "../../src/index.ts";

/** The arguments of a call for these options. */
type Row = (options: object) => readonly unknown[];

type Rows = Readonly<Record<string, Row>>;

/** Options that follow these arguments. */
function after(...first: readonly unknown[]): Row {
  return (options) => [...first, options];
}

/** Options of which some are required. A bare signal replaces them all. */
function beside(required: object, ...first: readonly unknown[]): Row {
  return (options) => [...first, options instanceof AbortSignal ? options : { ...required, ...options }];
}

function rows(names: string, row: Row): Rows {
  return Object.fromEntries(names.split(" ").map((name) => [name, row]));
}

const nothing = (): Promise<void> => Promise.resolve();

const ITEMS: Rows = {
  ...rows("info promote count scan pages watch snapshots bookmarks", after()),
  ...rows("get lifetime delete", after("key")),
  ...rows("at destroySnapshot rollback", after("monday")),
  ...rows("snapshot destroyBookmark", after("sent")),
  ...rows("bookmark hold release clone", after("monday", "other")),
  ...rows("changes changePages estimateChanges", beside({ to: "monday" })),
  allocateIds: after(1),
  batch: after([{ key: "key" }]),
  compareAndSet: after("key", "value", "other"),
  deleteRange: beside({ prefix: "" }),
  getMany: after(["key"]),
  increment: after("counter", 1),
  put: after("key", "other"),
  setProperties: after({ readOnly: true }),
  transaction: after(nothing),
  view: after("key", nothing),
};

const VOLUME: Rows = {
  collection: after("records"),
  collections: after({ records: {} }),
  ...rows(
    "backup check datasetInfos datasets endpoint grow locks objectStores overview repair space statfs status",
    after(),
  ),
  ...rows("createDataset leader lock tryLock", after("other")),
  ...rows("dataset destroyDataset", after("spare")),
  ...rows("dropObjectStore objects", after("files")),
  batch: after([]),
  fence: beside({ operator: "test" }, 1n),
  renameDataset: after("spare", "other"),
  serveClients: beside({ listen: "tls://127.0.0.1:0", clients: [] }),
  snapshot: after(["main"], "other"),
  transaction: after(nothing),
  tune: after({ votes: 1 }),
};

const STORE: Rows = {
  ...rows("cacheStatus canList fill list usage", after()),
  ...rows("delete open read stat stream warm", after("report")),
  ...rows("append put", after("report", "other")),
  listFolder: after(""),
};

const OBJECT: Rows = { read: after(0, new Uint8Array(1)), stream: after() };

const ACCESS: Rows = {
  ...rows("datasets status", after()),
  ...rows("createDataset locks", after("other")),
  batch: after("main", [{ key: "key" }]),
  destroyDataset: after("spare"),
  fence: after({ rid: 1n, operator: "test" }),
  get: after("main", "key"),
  pages: after("main"),
  renameDataset: after("spare", "other"),
  tune: after({ votes: 1 }),
};

/** These refuse every unknown option. */
const FINAL = /^(deleteRange|destroy|drop|repair|rollback)/;

/** These wait for nothing, or end their handle. */
const WITHOUT_ROW = new Set(["as", "close", "constructor", "itemOwner", "report", "tryGet", "tryGetMany"]);

const place = useWorkplace();
let url = "";
let volume: holdfast.Volume;
let client: holdfast.RemoteVolume;
let access: holdfast.Access;
let socket = "";
let address = "";

async function filled(name: string): Promise<[string, holdfast.Volume]> {
  const path = await place.volume(name);
  const opened = await holdfast.openVolume(path);
  const items = await opened.dataset();
  await items.put("key", "value");
  await items.snapshot("monday");
  await items.bookmark("monday", "sent");
  await opened.createDataset("spare");
  await (await opened.objects("files")).put("report", "text");
  return [path, opened];
}

beforeAll(async () => {
  [url, volume] = await filled("volume.hf");
  ({ address } = await volume.serveClients({ listen: "tls://127.0.0.1:0", clients: [EVERYTHING] }));
  client = await holdfast.connect(address, { key: KEY });
  ({ socket } = await (await place.member(url, ["--log-level", "error"])).started);
  access = await holdfast.connectToMember(url, socket);
});

afterAll(async () => {
  await access.close();
  await client.close();
  await volume.close();
});

function methodsOf(handle: object): readonly string[] {
  const prototype: object | null = Object.getPrototypeOf(handle);
  const holders = prototype === null || prototype === Object.prototype ? [handle] : [handle, prototype];
  return holders
    .flatMap((holder) => Object.entries(Object.getOwnPropertyDescriptors(holder)))
    .filter(([name, { value }]) => typeof value === "function" && !WITHOUT_ROW.has(name))
    .map(([name]) => name);
}

/** The name and message of the call's error, which an iterator reports with its first item. */
async function outcomeOf(handle: object, method: string, given: readonly unknown[]): Promise<string> {
  try {
    const result = Object(await Reflect.apply(Reflect.get(handle, method), handle, given));
    if (Symbol.asyncIterator in result) await result[Symbol.asyncIterator]().next();
    return "it ran";
  } catch (error) {
    return String(error);
  }
}

/** What the calls of a handle do wrong. */
async function faultsOf(
  handle: object,
  known: Rows,
  methods = methodsOf(handle),
): Promise<readonly string[]> {
  const signal = AbortSignal.abort();
  const faults: string[] = [];
  for (const method of methods) {
    const row = known[method];
    if (row === undefined) {
      faults.push(`${method} has no row`);
      continue;
    }
    const unknown = [
      ...(["repair", "collection", "collections"].includes(method) ? [] : ["dryRun"]),
      "olderThan",
      "onlyIf",
      ...(FINAL.test(method) ? ["comment"] : []),
    ];
    const trials: readonly (readonly [string, object, string])[] = [
      ["a bare signal", signal, "not an AbortSignal"],
      ["{ signal }", { signal }, "CancelledError"],
      ...unknown.map((name) => [name, { [name]: true }, `has no "${name}"`] as const),
    ];
    for (const [what, options, wanted] of trials) {
      const outcome = await outcomeOf(handle, method, row(options));
      if (!outcome.includes(wanted)) faults.push(`${method} with ${what}: ${outcome}`);
    }
  }
  return faults;
}

describe.each([
  ["a member", () => volume],
  ["a client", () => client],
])("each call of %s takes a signal in its options, and refuses what it would ignore", (_, opened) => {
  test.each<[string, () => Promise<object>, Rows]>([
    ["the volume", async () => opened(), VOLUME],
    ["a dataset", () => opened().dataset(), ITEMS],
    ["a view", async () => (await opened().dataset()).as("text"), ITEMS],
    ["a snapshot", async () => (await opened().dataset()).at("monday"), ITEMS],
    ["a store", () => opened().objects("files"), STORE],
    ["an object", async () => (await opened().objects("files")).open("report"), OBJECT],
  ])("%s", async (_name, handle, known) => {
    expect(await faultsOf(await handle(), known)).toEqual([]);
    expect(await (await volume.dataset()).as("text").get("key")).toBe("value");
  });
});

test("so does each call through a local member", async () => {
  // These are for commands, and no part of `Access`.
  const methods = methodsOf(access).filter((name) => !["call", "count", "write"].includes(name));

  expect(await faultsOf(access, ACCESS, methods)).toEqual([]);
});

test("so does each read of a read-only volume", async () => {
  const [path, writer] = await filled("resting.hf");
  await writer.close();
  await using reader = await holdfast.openVolume(path, { readOnly: true });
  const [items, store] = [await reader.dataset(), await reader.objects("files")];
  const reads = (names: string): string[] => names.split(" ");

  expect(reader.isReadOnly).toBe(true);
  expect([
    ...(await faultsOf(
      reader,
      VOLUME,
      reads("check dataset datasetInfos datasets locks objects objectStores space statfs status"),
    )),
    ...(await faultsOf(
      items,
      ITEMS,
      reads("get getMany view lifetime count scan pages info snapshots bookmarks changes"),
    )),
    ...(await faultsOf(items.at("monday"), ITEMS)),
    ...(await faultsOf(store, STORE, reads("canList list listFolder open read stat stream usage"))),
    ...(await faultsOf(await store.open("report"), OBJECT)),
  ]).toEqual([]);
});

test("so does each function of the package that waits, and the others refuse too", async () => {
  const waiting: Rows = {
    ...rows("checkVolume openVolume renewTerms", after(url)),
    connect: beside({ key: KEY }, address),
    connectToMember: after(url, socket),
    makeVolume: after(place.path("new.hf")),
    open: after(place.path("data")),
    restoreVolume: (options) => [Readable.from([]), place.path("new.hf"), options],
    verifyBackup: (options) => [Readable.from([]), options],
  };
  const immediate: Rows = {
    ...rows("createObjectHandler createStatusHandler", after(volume)),
    ...rows("directoryOrigin openOrigin", after(place.directory)),
    httpOrigin: after("http://127.0.0.1/"),
    s3Origin: after("s3://bucket"),
  };
  const withoutOptions = [
    "is",
    "isHoldfastError",
    "makeClientKey",
    "objectReference",
    "parseObjectReference",
    "volumeOrigin",
  ];
  const functions = Object.keys(holdfast).filter((name) => /^[a-z]/.test(name));

  expect(functions.filter((name) => !(name in waiting || name in immediate)).toSorted()).toEqual(
    withoutOptions,
  );
  expect(await faultsOf(holdfast, waiting, Object.keys(waiting))).toEqual([]);
  for (const [name, row] of Object.entries(immediate))
    expect(`${name}: ${await outcomeOf(holdfast, name, row({ onlyIf: true }))}`).toContain('has no "onlyIf"');
});

test("close refuses an unknown option before it closes, and takes a signal", async () => {
  const [, member] = await filled("closed.hf");
  const remote = await clientOf([await serve(volume)]);

  for (const handle of [member, remote]) {
    await expect(handle.close({ force: true } as object)).rejects.toThrow('has no "force"');
    await handle.datasets();
    await expect(handle.close({ signal: AbortSignal.abort() })).rejects.toThrow(holdfast.CancelledError);
    await expect(handle.datasets()).rejects.toThrow(holdfast.HoldfastError);
  }
});

test("a change with a condition, or with a value and the type of a deletion, is refused on every way", async () => {
  const [local, remote] = [await volume.dataset(), await client.dataset()];

  for (const [field, value] of [
    ["ifAbsent", true],
    ["type", "del"],
  ] as const) {
    const change = { key: "key", value: "other", [field]: value };
    for (const batch of [
      () => local.batch([change]),
      () => local.as("text").batch([change]),
      () => volume.batch([{ ...change, dataset: local }]),
      () => remote.batch([change]),
      () => client.batch([{ ...change, dataset: remote }]),
      () => access.batch("main", [change]),
    ])
      await expect(batch()).rejects.toThrow(`"${field}"`);
  }
  expect(await local.as("text").get("key")).toBe("value");
});

test("reverse, readOnly and force take effect on every way", async () => {
  const items = await volume.createDataset("spelled", { properties: { readOnly: true } });
  expect((await items.info()).isReadOnly).toBe(true);
  await items.setProperties({ readOnly: false });
  await items.batch(["a", "b"].map((key) => ({ key, value: key })));
  await items.snapshot("now");
  const remote = await client.dataset("spelled");
  const options = { reverse: true, limit: 1 };

  for (const source of [items, items.at("now"), remote, remote.at("now")])
    expect(await all(source.pages(options))).toMatchObject([[{ key: Uint8Array.of(98) }]]);
  expect(await all(access.pages("spelled", options))).toMatchObject([[{ key: Uint8Array.of(98) }]]);
  await expect(volume.tune({ votes: 9 })).rejects.toThrow(holdfast.TooFewVotersError);
  await access.tune({ votes: 9, force: true });
  await volume.tune({ votes: 1 });
});

test("deleteRange keeps to a limit and a direction, on a member and on a client", async () => {
  const items = (await volume.createDataset("log")).as("text");

  for (const source of [items, await client.dataset("log")]) {
    await items.batch(["1", "2", "3", "4"].map((key) => ({ key, value: key })));
    expect(await source.deleteRange({ prefix: "", limit: 1, reverse: true })).toBe(1);
    expect(await source.deleteRange({ prefix: "", limit: 0 })).toBe(0);
    expect((await all(items.scan())).map(({ key }) => key)).toEqual(["1", "2", "3"]);
  }
});

test("a volume is made with a size that is a number, and force refuses every unknown option", async () => {
  const [path, sizeBytes] = [place.path("sized.hf"), 16 * 1024 ** 2];
  const { blockCount, fsid } = await holdfast.makeVolume(path, { sizeBytes });

  expect(blockCount).toBe(4096n);
  await expect(holdfast.makeVolume(path, { force: true, backup: true } as object)).rejects.toThrow(
    'has no "backup"',
  );
  expect((await holdfast.makeVolume(path, { force: true })).fsid).not.toBe(fsid);
});

test("a volume in memory takes only the size that its URL states", async () => {
  const device = "memory:options?size=16M";
  onTestFinished(() => void removeMemoryDevice("options"));

  await expect(holdfast.makeVolume(device, { sizeBytes: 32 * 1024 ** 2 })).rejects.toThrow(
    "has a fixed size",
  );
  expect((await holdfast.makeVolume(device, { sizeBytes: 16 * 1024 ** 2 })).blockCount).toBe(4096n);
});
