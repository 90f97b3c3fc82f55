import type { PageCache } from "@holdfast/environment";
import { expect, test } from "vitest";
import { fromText, key, openMember, Server, text } from "./world.ts";
import type { ItemStore } from "../src/index.ts";

const TAILS = ["", "-with-a-tail-behind-the-head-of-the-key"];

async function write(store: ItemStore, items: Readonly<Record<string, string | undefined>>): Promise<void> {
  await store.transact(
    Object.entries(items).map(([name, value]) => ({
      key: key(name),
      value: value === undefined ? undefined : text(value),
    })),
  );
  await store.flush();
}

/** A member whose page cache gives each block at once, and counts these reads. */
function openReader(server: Server): { readonly store: ItemStore; readonly reads: bigint[] } {
  const { device } = server;
  const reads: bigint[] = [];
  const tryRead: PageCache["tryRead"] = (at, into) => {
    reads.push(at);
    into.set(device.bytes.subarray(Number(at), Number(at) + into.length));
    return true;
  };
  const pageCache: PageCache = { tryRead, read: (at, into) => device.read(at, into), forget: () => {} };
  Object.assign(device, { pageCache });
  return { store: openMember(server, 12n).store, reads };
}

async function read(store: ItemStore, ...names: readonly string[]): Promise<(string | undefined)[]> {
  const values = [];
  for (const name of names) values.push(fromText(await store.get(key(name))));
  return values;
}

test.each(TAILS)("an item that was read costs no second read, also after a merge%s", async (tail) => {
  const server = new Server();
  const names = Array.from({ length: 10 }, (_, index) => `a${tail}${index}`);
  await write(openMember(server, 11n).store, Object.fromEntries(names.map((name) => [name, name])));
  const { store, reads } = openReader(server);
  await read(store, ...names);
  await server.compact();
  await write(store, { other: "fetches the manifest" });
  reads.length = 0;

  expect(names.map((name) => fromText(store.tryGet(key(name))?.value))).toEqual(names);
  expect(reads).toEqual([]);
});

test.each(TAILS)(
  "an item beside one that was read does not hide its newer value or its deletion%s",
  async (tail) => {
    const server = new Server();
    const writer = openMember(server, 11n).store;
    const [first, second, changed, deleted] = [`a${tail}1`, `a${tail}2`, `a${tail}3`, `a${tail}4`];
    await write(writer, { [first]: "old", [second]: "old", [changed]: "old", [deleted]: "old" });
    await write(writer, { [changed]: "new", [deleted]: undefined });

    for (const isOpen of [false, true]) {
      const { store } = openMember(server, isOpen ? 12n : 13n);
      if (isOpen) await read(store, `a${tail}3-absent`);

      expect(await read(store, first, second, changed, deleted)).toEqual(["old", "old", "new", undefined]);
    }
  },
);

test("an item beside one that was read does not outlast an own write", async () => {
  const server = new Server();
  await write(openMember(server, 11n).store, { a1: "old", a2: "old", a3: "old" });
  const { store } = openMember(server, 12n);
  await store.transact([{ key: key("a3"), value: text("new") }]);
  await read(store, "a1", "a2");

  await store.flush();

  expect(await read(store, "a3")).toEqual(["new"]);
});

test("an item of another lock range is not cached with the block that it shares", async () => {
  const server = new Server();
  const writer = openMember(server, 11n).store;
  await write(writer, { a1: "old", a2: "old", b1: "old" });
  const { store } = openMember(server, 12n);
  await store.scan({ start: key("b2"), end: key("b3") }).next();
  await write(writer, { b2: "takes the lock" });
  await read(store, "a1", "a2");

  await write(writer, { b1: "new" });

  expect(await read(store, "b1")).toEqual(["new"]);
});

test.each([1000, 1 << 20])(
  "in a volume of %i blocks a get keeps neither the block nor its other items",
  async (blocks) => {
    const server = new Server();
    await write(openMember(server, 11n).store, { a1: "1", a2: "2", a3: "3" });
    Object.defineProperty(server.manifest.view, "blocks", { value: blocks });
    const { store, reads } = openReader(server);
    await read(store, "a1-opens-the-segment");
    reads.length = 0;

    expect(await read(store, "a2", "a3", "a2", "a3")).toEqual(["2", "3", "2", "3"]);
    expect(reads).toHaveLength(2);
  },
);

test("the first get of a key in an open segment needs no wait", async () => {
  const server = new Server();
  await write(openMember(server, 11n).store, { a1: "1", a2: "2" });
  const { store, reads } = openReader(server);
  await read(store, "a1-opens-the-segment");

  expect(fromText(store.tryGet(key("a2"))?.value)).toBe("2");
  expect(reads).toHaveLength(1);
});

test.each([
  { gets: 1, writes: false },
  { gets: 200, writes: false },
  { gets: 10_000, writes: true },
])(
  "after $gets gets, only the items that were read are cached (writes: $writes)",
  async ({ gets, writes }) => {
    const server = new Server();
    await write(openMember(server, 11n).store, { a1: "1", a2: "2", a3: "3" });
    const { store } = openReader(server);
    if (writes) await store.transact([{ key: key("other"), value: text("unflushed") }]);
    await read(store, ...Array.from({ length: gets }, () => "a1"), "a2");
    await server.compact();
    await write(store, { other: "fetches the manifest" });

    expect([store.tryGet(key("a3")), await read(store, "a3")]).toEqual([undefined, ["3"]]);
  },
);

test("if the page cache gives nothing at once, each get waits for its own block", async () => {
  const server = new Server();
  const names = Array.from({ length: 48 }, (_, index) => `a${100 + index}`);
  const writer = openMember(server, 11n).store;
  for (const name of names) await writer.transact([{ key: key(name), value: text(name.repeat(1000)) }]);
  await writer.flush();
  await server.compact();
  const { device } = server;
  const reads: bigint[] = [];
  const pageCache: PageCache = {
    tryRead: () => false,
    read: (at, into) => {
      reads.push(at);
      return device.read(at, into);
    },
    forget: () => {},
  };
  Object.assign(device, { pageCache });

  const values = await read(openMember(server, 12n).store, ...names);

  expect(values).toEqual(names.map((name) => name.repeat(1000)));
  expect(reads).toHaveLength(names.length);
});
