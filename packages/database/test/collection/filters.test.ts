/* The option `filter`, and the `keys` of an index, through each kind of handle. `SEED=7` draws other filters and writes. */
import type { KeyedRecord, RecordPage, RecordReader } from "@holdfast/collection";
import { DatasetPort, ScanExpiredError } from "@holdfast/item-store/internal";
import { SeededRandom } from "@holdfast/memory-ports";
import { KEY, serve, volumeOfFile } from "@holdfast/volume-node/test/remote/stage";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { connect } from "../../src/index.ts";
import { all, openHere } from "../stage.ts";
import { INDEXES, keysOf, manyUsers, openUsers, type User, type Users } from "./users.ts";

type Reader = Pick<RecordReader<User, typeof INDEXES>, "by" | "scan" | "page" | "count">;
type Way = <R>(read: (users: Reader) => Promise<R>) => Promise<R>;

const SEED = Number(process.env["SEED"] ?? 1);
const LONG = { tags: "long" };
/** More than two reads of a scan. */
const COUNT = 250;

const PRESENT_WAYS = [
  "a handle",
  "a transaction",
  "a read-only handle",
  "a client",
  "a client's transaction",
] as const;
const WAYS = [...PRESENT_WAYS, "a snapshot", "a client's snapshot"] as const;

const { url, volume } = await volumeOfFile("filters");
let collectionsCount = 0;

/** A new collection, and a way to read it. */
async function opened(kind: (typeof WAYS)[number], count: number): Promise<{ users: Users; within: Way }> {
  const name = `users-${(collectionsCount += 1)}`;
  const db = await openHere(url);
  const users = await db.collection<User, typeof INDEXES>(name, { indexes: INDEXES });
  const records = manyUsers(count);
  while (records.length > 0) await users.batch(records.splice(0, 5000));
  if (kind.endsWith("snapshot")) {
    await users.snapshot("full");
    await users.deleteRange({ all: true, limit: 9 });
  }
  if (kind === "a handle") return { users, within: (read) => read(users) };
  if (kind === "a snapshot") return { users, within: (read) => read(users.at("full")) };
  if (kind === "a transaction")
    return { users, within: (read) => db.transaction((tx) => read(tx.in(users))) };
  if (kind === "a read-only handle") {
    const reader = await (await openHere(url, { readOnly: true })).collection<User, typeof INDEXES>(name);
    return { users, within: (read) => read(reader) };
  }
  const client = await connect([(await serve(volume, [{ key: KEY, manage: ["*"] }])).address], { key: KEY });
  onTestFinished(() => client.close());
  const remote = await client.collection<User, typeof INDEXES>(name);
  if (kind === "a client") return { users, within: (read) => read(remote) };
  if (kind === "a client's snapshot") return { users, within: (read) => read(remote.at("full")) };
  return { users, within: (read) => client.transaction((tx) => read(tx.in(remote))) };
}

const ORDERS = [(users: Reader) => users, (users: Reader) => users.by("rank")] as const;

async function pagesOf(
  read: (cursor: string | undefined) => Promise<RecordPage<User>>,
): Promise<KeyedRecord<User>[][]> {
  const pages = [await read(undefined)];
  for (const { cursor } of pages) if (cursor !== undefined) pages.push(await read(cursor));
  return pages.map(({ items }) => items);
}

const isTenth = ({ points = 0 }: User): boolean => points % 10 === 0;

describe.each(WAYS)("%s", (kind) => {
  const tags = kind === "a handle" || kind === "a client" ? {} : LONG;

  test("counts the matches against the limit, and ends with a page without a cursor", tags, async () => {
    const { within } = await opened(kind, COUNT);
    const matches = manyUsers(COUNT).filter(({ value }) => isTenth(value));

    for (const orderOf of ORDERS)
      await within(async (users) => {
        const [order, filter] = [orderOf(users), isTenth];
        expect(await all(order.scan({ filter }))).toEqual(matches);
        expect(await all(order.scan({ filter, limit: 12, reverse: true }))).toEqual(
          matches.toReversed().slice(0, 12),
        );
        expect(await all(order.scan({ filter, limit: 0 }))).toEqual([]);
        for (const limit of [undefined, 12, 0])
          expect(await order.count({ filter, limit })).toBe(limit ?? 25);
        expect(await pagesOf((cursor) => order.page({ filter, limit: 25, cursor }))).toEqual([matches]);
        expect(await pagesOf((cursor) => order.page({ filter, limit: 12, cursor }))).toEqual(
          [0, 12, 24].map((at) => matches.slice(at, at + 12)),
        );
        const { cursor } = await order.page({ filter, limit: 2 });
        expect(cursor).toBe((await order.page({ limit: 11 })).cursor);
      });
  });

  test("leads back through the same pages with previous", tags, async () => {
    const { within } = await opened(kind, 50);
    const queries = [{ limit: 20 }, { limit: 2, filter: isTenth }];

    for (const orderOf of ORDERS)
      for (const query of queries.flatMap((own) => [own, { ...own, reverse: true }]))
        await within(async (users) => {
          const pages = [await orderOf(users).page(query)];
          for (const { cursor } of pages)
            if (cursor !== undefined) pages.push(await orderOf(users).page({ ...query, cursor }));

          expect(pages.map(({ previous }) => previous !== undefined)).toEqual([false, true, true]);
          const outside = { limit: 2, from: "00030", before: "00040", reverse: true };
          const { cursor } = await users.page({ limit: 1 });
          expect((await users.page({ ...outside, cursor })).items).toEqual([]);
          for (const at of [2, 1])
            expect(await orderOf(users).page({ ...query, cursor: pages[at]?.previous })).toEqual(
              pages[at - 1],
            );
        });
  });

  test("gives the filter each record once, and fails with its error or its promise", tags, async () => {
    const { within } = await opened(kind, COUNT);
    const failure = new Error("the filter has failed");
    const failing = ({ points }: User): boolean => {
      if (points === 150) throw failure;
      return false;
    };
    const promising = (() => Promise.reject(failure)) as unknown as () => boolean;

    for (const orderOf of ORDERS)
      for (const query of [
        (users: Reader, filter: (user: User, key: string) => boolean) =>
          orderOf(users).page({ filter, limit: 1 }),
        (users: Reader, filter: (user: User, key: string) => boolean) => orderOf(users).count({ filter }),
        (users: Reader, filter: (user: User, key: string) => boolean) => all(orderOf(users).scan({ filter })),
      ]) {
        const seen = await within(async (users) => {
          const records: KeyedRecord<User>[] = [];
          await query(users, (value, key) => records.push({ key, value }) < 0);
          return records;
        });
        expect(seen).toEqual(manyUsers(COUNT));
        await expect(within<unknown>((users) => query(users, failing))).rejects.toBe(failure);
        await expect(within<unknown>((users) => query(users, promising))).rejects.toThrow(
          "must be synchronous",
        );
      }
  });

  test("has the keys of a range of an index", tags, async () => {
    const { within } = await opened(kind, COUNT);
    const keys = manyUsers(COUNT).map(({ key }) => key);

    await within(async (users) => {
      expect(await all(users.by("rank").keys())).toEqual(keys);
      expect(
        await all(users.by("rank").keys({ prefix: ["red"], before: 200, reverse: true, limit: 120 })),
      ).toEqual(keys.slice(80, 200).reverse());
      expect(await all(users.by("email").keys({ prefix: ["7@example.org"] }))).toEqual(["00007"]);
      await expect(all(users.by("rank").keys({ prefix: ["red"], from: "7" }))).rejects.toThrow(
        "convert the bound",
      );
    });
  });
});

test.for(["a handle", "a transaction", "a client"] as const)(
  "a page of %s is full after 10,000 rejected records, and its cursors show none of them",
  LONG,
  async (kind) => {
    const { within } = await opened(kind, 10_004);
    const filter = ({ points = 0 }: User): boolean => points === 0 || points > 10_001;

    for (const orderOf of ORDERS)
      await within(async (users) => {
        const first = await orderOf(users).page({ filter, limit: 2 });
        const second = await orderOf(users).page({ filter, limit: 2, cursor: first.cursor });

        expect([keysOf(first.items), keysOf(second.items)]).toEqual(["00000 10002", "10003"]);
        const { cursor } = await orderOf(users).page({ limit: 2, reverse: true });
        expect([first.cursor, second.cursor]).toEqual([cursor, undefined]);
        expect(await orderOf(users).page({ filter, limit: 2, cursor: second.previous })).toEqual(first);
      });
  },
);

test.for(["a handle", "a client"] as const)(
  "a count of %s begins again if its scan expires",
  LONG,
  async (kind) => {
    const { within } = await opened(kind, 5000);
    // oxlint-disable-next-line typescript/unbound-method
    const { pages } = DatasetPort.prototype;
    let expiringCount = 0;
    const spy = vi.spyOn(DatasetPort.prototype, "pages").mockImplementation(async function* (
      this: DatasetPort,
      plan,
    ) {
      for await (const page of pages.call(this, plan)) {
        yield page;
        if (expiringCount === 0) continue;
        expiringCount -= 1;
        throw new ScanExpiredError();
      }
    });
    onTestFinished(() => spy.mockRestore());

    await within(async (users) => {
      for (const [count, expected] of [
        [() => users.count(), 5000],
        [() => users.by("rank").count(), 5000],
        [() => users.count({ filter: isTenth }), 500],
        [async () => (await users.page({ filter: isTenth, limit: 999 })).items.length, 500],
      ] as const) {
        expiringCount = 2;
        expect([await count(), expiringCount]).toEqual([expected, 0]);
      }
      expiringCount = 11;
      await expect(users.count()).rejects.toMatchObject({ code: "ERR_HOLDFAST_SCAN_EXPIRED" });
      expect(expiringCount).toBe(1);
    });
  },
);

test("a long page yields to the event loop, and ends when its signal aborts", LONG, async () => {
  const { users } = await openUsers();
  await users.batch(manyUsers(3000));

  for (const orderOf of ORDERS) {
    const stop = new AbortController();
    let judgedCount = 0;
    const filter = (): boolean => {
      if ((judgedCount += 1) === 1) setImmediate(() => stop.abort());
      return false;
    };
    const page = orderOf(users).page({ filter, limit: 20, signal: stop.signal });

    await expect(page).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
    expect(judgedCount).toBeLessThan(1000);
  }
});

test("a filter that accepts all decodes one record more than its page has, and a scan decodes each once", async () => {
  const { users } = await openUsers();
  await users.batch(manyUsers(COUNT));
  const parse = vi.spyOn(JSON, "parse");
  onTestFinished(() => parse.mockRestore());
  const decodedBy = async (read: () => Promise<unknown>): Promise<number> => {
    parse.mockClear();
    await read();
    return parse.mock.calls.filter(([text]) => text.includes("@example.org")).length;
  };

  for (const orderOf of ORDERS) {
    expect(await decodedBy(() => orderOf(users).page({ filter: () => true, limit: 20 }))).toBe(21);
    expect(await decodedBy(() => all(orderOf(users).scan()))).toBe(COUNT);
  }
});

test("a record that changes while its page is read is judged as the page shows it", async () => {
  const { users } = await openUsers();

  for (const orderOf of ORDERS) {
    await users.batch(manyUsers(5));
    let hiding: Promise<unknown> | undefined;
    const filter = ({ email, points }: User): boolean => {
      hiding ??= users.put("00000", { team: "red", points: 0, email: null });
      return email !== null && points !== 1;
    };

    expect(keysOf((await orderOf(users).page({ filter, limit: 2 })).items)).toBe("00002 00003");
    await hiding;
  }
});

test("previous never gives a short page, and leads back from an empty one", async () => {
  const { users } = await openUsers();

  for (const orderOf of ORDERS) {
    await users.batch(manyUsers(6));
    const page = (cursor?: string): Promise<RecordPage<User>> => orderOf(users).page({ limit: 2, cursor });
    const second = await page((await page()).cursor);
    await users.batch(["00000", "00004", "00005"].map((key) => ({ key })));
    const empty = await page(second.cursor);

    expect(await page(second.previous)).toEqual(await page());
    expect(empty).toMatchObject({ items: [], cursor: undefined });
    expect(await page(empty.previous)).toEqual({ ...second, cursor: undefined });
    for (const cursor of [".", second.previous?.slice(0, -2), `.${second.previous}`])
      await expect(page(cursor)).rejects.toMatchObject({ code: "ERR_HOLDFAST_CURSOR_INVALID" });
  }
  const { previous } = await users.page({ limit: 1, cursor: (await users.page({ limit: 1 })).cursor });
  await expect(users.by("rank").page({ limit: 1, cursor: previous })).rejects.toThrow(RangeError);
});

test.for(PRESENT_WAYS)(
  `pages of %s with a random filter together give exactly the matching records, while others write (seed ${SEED})`,
  async (kind) => {
    const random = new SeededRandom(SEED);
    const below = (count: number): number => random.u32() % count;
    const { users, within } = await opened(kind, COUNT);
    const other = await (await openHere(url)).collection<User>(users.name);
    // The even records keep their place and their match, although they are written too. The odd ones come, go and move, but never match.
    const write = (): Promise<void> =>
      other.batch(
        manyUsers(COUNT)
          .filter(() => below(12) === 0)
          .map(({ key, value }) => {
            if (Number(key) % 2 === 0) return { key, value };
            return below(2) === 0 ? { key } : { key, value: { ...value, points: below(COUNT) | 1 } };
          }),
      );

    for (const orderOf of ORDERS)
      for (const reverse of [false, true]) {
        const rarity = 1 + below(20);
        const matches = manyUsers(COUNT).filter((_, at) => at % 2 === 0 && below(rarity) === 0);
        const wanted = new Set(matches.map(({ value }) => value.points));
        const limit = 1 + Math.floor(matches.length / (2 + below(4)));

        const pages = await pagesOf(async (cursor) => {
          const options = { filter: ({ points }: User) => wanted.has(points), limit, reverse, cursor };
          return (await Promise.all([within((reader) => orderOf(reader).page(options)), write()]))[0];
        });

        expect(pages.flat()).toEqual(reverse ? matches.toReversed() : matches);
        expect(pages).toHaveLength(Math.max(1, Math.ceil(matches.length / limit)));
      }
  },
);

test("a filtered page and count show one moment, although records move while they run", async () => {
  const { users } = await openUsers();
  const moved = manyUsers(COUNT).map(({ key }, at) => ({ key, value: { team: "red", points: -at - 1 } }));
  const whileMoving = async <R>(query: (filter: (user: User) => boolean) => Promise<R>): Promise<R> => {
    const moves: Promise<void>[] = [];
    await users.batch(manyUsers(COUNT));
    const result = await query(({ points = 0 }) => {
      if (moves.length === 0) moves.push(users.batch(moved));
      return points >= 0;
    });
    await Promise.all(moves);
    return result;
  };

  for (const orderOf of ORDERS) {
    const { items } = await whileMoving((filter) => orderOf(users).page({ filter, limit: COUNT }));
    expect(items).toEqual(manyUsers(COUNT));
    expect(await whileMoving((filter) => orderOf(users).count({ filter }))).toBe(COUNT);
  }
});

test("a filter in a transaction sees its writes", async () => {
  const { db, users } = await openUsers();
  await users.batch(manyUsers(25));

  await db.transaction(async (tx) => {
    await tx.in(users).batch([{ key: "00010" }, { key: "00021", value: { team: "red", points: 30 } }]);
    for (const orderOf of ORDERS)
      expect(keysOf((await orderOf(tx.in(users)).page({ filter: isTenth, limit: 9 })).items)).toBe(
        "00000 00020 00021",
      );
  });
});

test("a filtered count ends when its signal aborts", LONG, async () => {
  const { users } = await openUsers();
  // A scan notices the signal at its next read.
  await users.batch(manyUsers(3000));

  for (const orderOf of ORDERS) {
    const stop = new AbortController();
    const filter = (): boolean => {
      stop.abort();
      return true;
    };
    const count = orderOf(users).count({ filter, signal: stop.signal });
    await expect(count).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  }
});

test("a filter that cannot work is refused before any record is there, and no other call ignores one", async () => {
  const { users } = await openUsers();
  const range = { all: true, filter: isTenth };

  for (const orderOf of ORDERS) {
    // @ts-expect-error -- A promise is no answer.
    await expect(orderOf(users).count({ filter: async () => true })).rejects.toThrow("must be synchronous");
    // @ts-expect-error -- There is no query language.
    await expect(orderOf(users).count({ filter: { team: "red" } })).rejects.toThrow(
      "filter must be a function",
    );
    // @ts-expect-error -- A user has no such field.
    expect(await orderOf(users).count({ filter: (user) => user.pionts > 0 })).toBe(0);
  }
  await users.batch(manyUsers(3));
  await expect(users.by("rank").deleteRange(range)).rejects.toThrow('no "filter"');
  // @ts-expect-error -- It reads no record.
  await expect(all(users.by("rank").keys({ filter: isTenth }))).rejects.toThrow('no "filter"');
  expect([await users.deleteRange(range), await users.count()]).toEqual([1, 2]);
});

test("the keys of an index read no record, so a write of one does not repeat their transaction", async () => {
  const { db, users } = await openUsers();
  const other = await db.collection<User>("users", { independent: true });
  await users.batch(manyUsers(3));
  const runsOf = async (read: (reader: Reader) => AsyncIterable<unknown>, email: string): Promise<number> => {
    let runsCount = 0;
    await db.transaction(async (tx) => {
      await all(read(tx.in(users)));
      if ((runsCount += 1) === 1) await other.update("00001", (user) => ({ ...user, email }));
      await tx.in(users).put("log", {});
    });
    return runsCount;
  };

  expect(await runsOf((reader) => reader.by("rank").keys(), "a")).toBe(1);
  expect(await runsOf((reader) => reader.by("rank").scan(), "b")).toBe(2);
});
