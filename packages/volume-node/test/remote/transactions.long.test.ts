import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import type { AnyDataset, Dataset, EncodedDataset, EncodedTransaction } from "@holdfast/datasets";
import type { RemoteVolume } from "@holdfast/remote";
import { expect, test } from "vitest";
import { all, clientOf, codeOf, KEY, serve, volumeOfFile, wireTo } from "./stage.ts";

const { volume } = await volumeOfFile("remote-transactions");

const HOUR_MS = 3_600_000;

interface Stage {
  readonly client: RemoteVolume;
  readonly items: AnyDataset;
  readonly text: EncodedDataset<string>;
  readonly local: Dataset;
}

async function fresh(name: string): Promise<Stage> {
  const local = await volume.createDataset(name);
  const client = await clientOf([await serve(volume)]);
  const items = await client.dataset(name);
  return { client, items, text: items.as("text"), local };
}

function numbered(count: number, value = "v"): { key: string; value: string }[] {
  return Array.from({ length: count }, (_, index) => ({ key: `k${String(index).padStart(5, "0")}`, value }));
}

/** How often a body runs that reads, and is overtaken once by `disturb`. */
async function runsOf(
  text: EncodedDataset<string>,
  read: (transaction: EncodedTransaction<string>) => Promise<unknown>,
  disturb: () => Promise<unknown>,
): Promise<number> {
  let runCount = 0;
  await text.transaction(async (transaction) => {
    await read(transaction);
    if ((runCount += 1) === 1) await disturb();
    transaction.put("result", "");
  });
  return runCount;
}

function taking(count: number): (transaction: EncodedTransaction<string>) => Promise<void> {
  return async (transaction) => {
    let leftCount = count;
    for await (const _ of transaction.scan({ prefix: "k" })) if ((leftCount -= 1) === 0) break;
  };
}

test("six clients that count or scan the bookings get three seats", async () => {
  const { local } = await fresh("seats");
  const service = await serve(volume);
  const views = await Promise.all(
    Array.from({ length: 6 }, async () => (await (await clientOf([service])).dataset("seats")).as("text")),
  );

  const booked = await Promise.all(
    views.map((view, index) =>
      view.transaction(async (transaction) => {
        const taken =
          index % 2 === 0
            ? await transaction.count({ prefix: "b/" })
            : (await all(transaction.scan({ prefix: "b/" }))).length;
        if (taken < 3) transaction.put(`b/${index}`, "");
        return taken < 3;
      }),
    ),
  );

  expect([booked.filter(Boolean).length, await local.count()]).toEqual([3, 3]);
});

test("each call sees the writes before it, awaited or not, as in a member's transaction", async () => {
  const body = async (transaction: EncodedTransaction<string>): Promise<unknown[]> => {
    transaction.put("a", "1");
    transaction.delete("k00001");
    transaction.put("ended", "", { expiresAtMs: 1 });
    const first = await all(transaction.scan({ limit: 4 }));
    const calls: Promise<unknown>[] = [
      transaction.increment("a"),
      transaction.increment("a", 10),
      transaction.get("a"),
    ];
    transaction.put("k9", "doomed");
    calls.push(transaction.deleteRange({ from: "k01200" }), transaction.get("k9"), transaction.lifetime("a"));
    transaction.put("k8", "late");
    calls.push(transaction.count(), all(transaction.scan({ reverse: true })));
    const results = await Promise.all(calls);
    void transaction.increment("unawaited");
    return [first, ...results];
  };
  const { text, local } = await fresh("ordered");
  const twin = await volume.createDataset("ordered-twin");
  await Promise.all([local.batch(numbered(1500)), twin.batch(numbered(1500))]);

  const results = await text.transaction(body);

  expect(results.slice(1, -1)).toEqual([2, 12, "12", 301, undefined, { ephemeral: false }, 1201]);
  expect(results).toEqual(await twin.as("text").transaction(body));
  expect(await all(local.scan())).toEqual(await all(twin.scan()));
});

test("a scan that is left early depends on the items that it has taken, and on no others", async () => {
  const { text, local } = await fresh("early");
  await local.batch(numbered(1500));
  const unfinished = (transaction: EncodedTransaction<string>): Promise<unknown> =>
    transaction.scan({ prefix: "k" }).next();
  const twice = async (transaction: EncodedTransaction<string>): Promise<void> => {
    await taking(3)(transaction);
    await taking(1)(transaction);
  };
  const limited = (transaction: EncodedTransaction<string>): Promise<unknown> =>
    all(transaction.scan({ prefix: "k", limit: 2 }));
  let version = 0;

  for (const [read, key, runCount] of [
    [taking(3), "k00002", 2],
    [taking(3), "k00003", 1],
    [taking(1100), "k01099", 2],
    [taking(1100), "k01100", 1],
    [twice, "k00002", 2],
    [unfinished, "k00000", 2],
    [unfinished, "k00001", 1],
    [limited, "k00002", 1],
    [limited, "k00000+", 2],
    [taking(Infinity), "kz", 2],
  ] as const)
    expect([key, await runsOf(text, read, () => local.put(key, String((version += 1))))]).toEqual([
      key,
      runCount,
    ]);
});

test("a body that throws writes nothing, whatever the member has seen of it", async () => {
  const { text, local } = await fresh("throwing");
  await local.put("k", "stays");

  const failed = text.transaction(async (transaction) => {
    transaction.put("a", "1");
    await transaction.increment("n");
    await transaction.deleteRange({ prefix: "k" });
    throw new SyntaxError("no");
  });

  expect([await codeOf(failed), await all(text.scan())]).toEqual([
    "SyntaxError",
    [{ key: "k", value: "stays" }],
  ]);
});

test("a key that may only read cannot write through a range, and a refused write fails the commit even if it is caught", async () => {
  const { local } = await fresh("open");
  await (await volume.createDataset("closed")).put("k", "stays");
  const client = await clientOf([await serve(volume, [{ key: KEY, read: ["closed"], write: ["open"] }])]);
  const [open, closed] = [await client.dataset("open"), await client.dataset("closed")];

  const codes = await closed.transaction(async (transaction) => [
    await codeOf(transaction.deleteRange({ prefix: "" })),
    await codeOf(transaction.increment("n")),
    await transaction.count(),
  ]);
  const half = client.transaction(async (transaction) => {
    transaction.in(closed).delete("k");
    await codeOf(transaction.in(open).count());
    transaction.in(open).put("k", "moved");
  });

  expect(codes).toEqual(["CLIENT_DENIED", "CLIENT_DENIED", 1]);
  expect([await codeOf(half), await local.count(), await closed.count()]).toEqual(["CLIENT_DENIED", 0, 1]);
});

test("a transaction takes views of this client's datasets", async () => {
  const { client, items, local } = await fresh("views");
  const people = items.as<{ born: number }>("json");

  const seen = await client.transaction(async (transaction) => {
    transaction.in(people).put("ada", { born: 1815 });
    return [await transaction.in(items).count(), await all(transaction.in(people).scan())];
  });

  expect(seen).toEqual([1, [{ key: "ada", value: { born: 1815 } }]]);
  await expect(client.transaction(async (transaction) => transaction.in(local.as("text")))).rejects.toThrow(
    "belongs to another volume",
  );
});

test("keepLifetime leaves an item its end, and gives a new one the end of the call", async () => {
  const { text } = await fresh("keeping");
  const expiresAtMs = Date.now() + HOUR_MS;
  const keeping = { keepLifetime: true, expiresAtMs: expiresAtMs + 1 };
  for (const key of ["a", "b", "c"]) await text.put(key, "old", { expiresAtMs });

  await text.put("a", "new", keeping);
  await text.compareAndSet("b", "old", "new", keeping);
  await text.put("e", "new", keeping);
  const seen = await text.transaction(async (transaction) => {
    transaction.put("c", "new", { keepLifetime: true, expiresAtMs: 1 });
    transaction.put("d", "old", { expiresAtMs });
    transaction.put("d", "new", keeping);
    return [await transaction.get("c"), (await transaction.lifetime("d"))?.expiresAtMs];
  });

  expect(seen).toEqual(["new", expiresAtMs]);
  expect(await all(text.scan())).toEqual([
    ...["a", "b", "c", "d"].map((key) => ({ key, value: "new", expiresAtMs })),
    { key: "e", value: "new", expiresAtMs: expiresAtMs + 1 },
  ]);
});

test.each(["get", "scan", "count"] as const)(
  "a run whose %s saw an item alive does not commit after its end",
  async (call) => {
    const { text, local } = await fresh(`ending-${call}`);
    const owner = volume.itemOwner();
    await local.put("k", "reserved", { ephemeral: owner });
    const renew = (disturb: () => Promise<unknown>): Promise<boolean> =>
      text.transaction(async (transaction) => {
        const reads = {
          get: async () => (await transaction.get("k")) !== undefined,
          scan: async () => (await all(transaction.scan())).length > 0,
          count: async () => (await transaction.count()) > 0,
        };
        if (!(await reads[call]())) return false;
        await disturb();
        transaction.put("k", "renewed", { expiresMs: HOUR_MS });
        return true;
      });

    expect(await renew(() => owner.close())).toBe(false);
    await local.put("k", "reserved", { expiresMs: 500 });
    expect(
      await renew(async () => {
        while ((await local.get("k")) !== undefined) await sleep(20);
      }),
    ).toBe(false);
    expect(await local.get("k")).toBeUndefined();
  },
);

test("an ephemeral counter of a transaction ends with the client", async () => {
  const { client, text, local } = await fresh("ephemeral");

  await text.transaction((transaction) => transaction.increment("n", 1, { ephemeral: true }));
  expect(await local.lifetime("n")).toEqual({ ephemeral: true });
  await client.close();

  expect(await local.count()).toBe(0);
});

test("a body whose session ends in a scan runs again, and its earlier writes count once", async () => {
  const { local } = await fresh("moving");
  await local.batch(numbered(1500));
  const wire = await wireTo(await serve(volume));
  const text = (await (await clientOf([wire, await serve(volume)])).dataset("moving")).as("text");
  let runCount = 0;

  await text.transaction(async (transaction) => {
    runCount += 1;
    await transaction.increment("runs");
    for await (const { key } of transaction.scan({ prefix: "k" })) if (key === "k00000") wire.end();
  });

  expect([runCount, await text.get("runs")]).toEqual([2, "1"]);
});

test("a transaction scans more than a client may keep at the member, but does not write more ahead", async () => {
  const { text, local } = await fresh("large");
  const value = "x".repeat(100_000);
  for (const change of numbered(180, value)) await local.batch([change]);

  const count = await text.transaction(async (transaction) => {
    for (let round = 0; round < 80; round += 1) await taking(1)(transaction);
    return (await all(transaction.scan())).length;
  });
  const flood = text.transaction(async (transaction) => {
    for (const { key } of numbered(180)) {
      transaction.put(`new/${key}`, value);
      await transaction.count({ prefix: "none" });
    }
  });

  expect([count, await codeOf(flood), await text.count()]).toEqual([180, "CLIENT_LIMIT", 180]);
});

test("a wrong or cancelled call is refused by itself, and calls after the end are refused", async () => {
  const { items } = await fresh("refusing");
  const signal = AbortSignal.abort();

  const [codes, ended] = await items.transaction(async (transaction) => {
    transaction.put("word", "x");
    const calls = [
      transaction.deleteRange({}),
      transaction.increment("n", 0.5),
      transaction.increment("word"),
      transaction.increment("n", 1, { signal }),
      transaction.count({ signal }),
      all(transaction.scan({ signal })),
    ];
    return [await Promise.all(calls.map(codeOf)), transaction] as const;
  });

  expect(codes).toEqual(["TypeError", "RangeError", "NOT_A_COUNTER", "CANCELLED", "CANCELLED", "CANCELLED"]);
  expect([await codeOf(ended.count()), await codeOf(all(ended.scan())), await items.count()]).toEqual([
    "TypeError",
    "TypeError",
    1,
  ]);
});

const SIDES = ["items", "local"] as const;

test.each(SIDES)(
  "a transaction of %s does not delete when it is given a condition that it lacks",
  async (side) => {
    const items = (await fresh(`conditions-${side}`))[side].as("text");
    await items.put("a", "1");
    const run = (body: (transaction: EncodedTransaction<string>) => unknown): Promise<unknown> =>
      items.transaction(async (transaction) => await body(transaction));
    const [unknown, signal] = [{ ifEquals: "7", signal: undefined }, AbortSignal.abort()];

    await expect(run((transaction) => transaction.delete("a", unknown))).rejects.toThrow(/has no "ifEquals"/);
    await expect(run((transaction) => transaction.get("a", unknown))).rejects.toThrow(/has no "ifEquals"/);
    expect(await codeOf(run((transaction) => transaction.get("a", { signal })))).toBe("CANCELLED");
    expect(await codeOf(run((transaction) => transaction.getMany(["a"], { signal })))).toBe("CANCELLED");
    expect(await codeOf(run((transaction) => transaction.lifetime("a", { signal })))).toBe("CANCELLED");
    expect(
      await run((transaction) => Promise.all(["a", "b"].map(transaction.get.bind(transaction)))),
    ).toEqual(["1", undefined]);
  },
);

test.each(SIDES)("a signal ends a transaction of %s whose body never does", async (side) => {
  const items = (await fresh(`hanging-${side}`))[side].as("text");
  const cancel = new AbortController();

  const running = items.transaction(
    async (transaction) => {
      transaction.put("a", await transaction.get("a").then(String));
      cancel.abort();
      await new Promise(() => {});
    },
    { signal: cancel.signal },
  );

  expect(await codeOf(running)).toBe("CANCELLED");
  expect(await items.get("a")).toBeUndefined();
});

test.each(SIDES)("a put of %s with a `lifetime` stores no permanent item", async (side) => {
  const items = (await fresh(`misnamed-${side}`))[side];
  const options = { lifetime: 100, signal: undefined };

  await expect(items.put("a", "1", options)).rejects.toThrow(/did you mean "expiresMs"/);
});

test("a key in the place of a dataset's name is not shown", async () => {
  const { client } = await fresh("misplaced-key");
  const secret = KEY.slice(KEY.indexOf(":") + 1);

  for (const call of [
    () => client.dataset(KEY),
    () => volume.dataset(KEY),
    () => volume.createDataset(KEY),
  ]) {
    const shown = await call().then(String, (error: unknown) => inspect(error));
    expect(shown).toContain("app:***");
    expect(shown).not.toContain(secret);
  }
});
