/* Each mistake, through each interface that can make it, is refused before it has any effect. No call passes an option for that. */
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { PassThrough, Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate as nextTurn } from "node:timers/promises";
import { all, openHere } from "@holdfast/database/test/stage";
import { hostingOf } from "@holdfast/remote";
import { serveCommands } from "@holdfast/volume-node/test/local-stage";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  connect,
  connectToMember,
  createStatusHandler,
  DelayedError,
  makeClientKey,
  makeVolume,
} from "../../src/index.ts";

const place = useWorkplace();

const KEYS = ["log/2025-01", "log/2026-12"];
const IN_AN_HOUR_MS = Date.now() + 3_600_000;

/** The calls that all interfaces have in some form. A table passes wrong arguments, so they have no types. */
type Calls = Record<string, (...given: unknown[]) => unknown>;

interface Interface {
  readonly items: Calls;
  readonly independent: Calls;
  /** A value that the items take. */
  readonly value: unknown;
  /** Each way to begin a transaction. The function gets the transaction's calls on the items. */
  readonly transactions: readonly ((run: (items: Calls) => unknown) => Promise<unknown>)[];
  /** All that a mistake could change. */
  readonly state: () => Promise<unknown>;
}

const calls = (handle: unknown): Calls => handle as Calls;

async function newVolume() {
  const url = `${await newFolder()}.hf`;
  await makeVolume(url, { sizeBytes: 32 * 2 ** 20 });
  const volume = await openPatientVolume(url);
  onTestFinished(() => volume.close());
  return { url, volume };
}

async function newClient(options?: object) {
  const [{ volume }, key] = [await newVolume(), makeClientKey("shop")];
  const service = await volume.serveClients({
    listen: "tls://127.0.0.1:0",
    clients: [{ key, write: ["*", "store:*"] }],
  });
  onTestFinished(() => service.close());
  const client = await connect(service.address, { key, ...options });
  onTestFinished(() => client.close());
  return client;
}

async function interfaceOf(
  owner: object,
  open: (options?: { independent: true }) => Promise<object>,
  value: unknown,
): Promise<Interface> {
  const items = calls(await open());
  for (const key of KEYS) await items["put"]?.(key, value);
  const across: Interface["transactions"][number] = async (run) =>
    await calls(owner)["transaction"]?.(async (tx: Calls) => await run(calls(tx["in"]?.(items))));
  const own: Interface["transactions"][number] = async (run) =>
    await items["transaction"]?.(async (tx: Calls) => await run(tx));
  return {
    items,
    independent: calls(await open({ independent: true })),
    value,
    transactions: "transaction" in items ? [across, own] : [across],
    state: () => all(items["scan"]?.() as never),
  };
}

const INTERFACES: Record<string, () => Promise<Interface>> = {
  async open() {
    const db = await openHere(":memory:");
    return await interfaceOf(db, (options) => db.dataset("main", options), 1);
  },
  async "a collection"() {
    const db = await openHere(":memory:");
    return await interfaceOf(db, (options) => db.collection("logs", options), { level: 1 });
  },
  async openVolume() {
    const { volume } = await newVolume();
    return await interfaceOf(volume, (options) => volume.dataset("main", options), "1");
  },
  async "a view of openVolume"() {
    const { volume } = await newVolume();
    await volume.createDataset("logs");
    return await interfaceOf(
      volume,
      async (options) => (await volume.dataset("logs", options)).as("json"),
      1,
    );
  },
  async "a client"() {
    const client = await newClient();
    return await interfaceOf(client, (options) => client.dataset("main", options), "1");
  },
  async "a view of a client"() {
    const client = await newClient();
    return await interfaceOf(
      client,
      async (options) => (await client.dataset("main", options)).as("json"),
      1,
    );
  },
  async "a collection of a client"() {
    const client = await newClient();
    return await interfaceOf(client, (options) => client.collection("logs", options), { level: 1 });
  },
};

/** Makes a call, and takes the first step of a scan. */
async function make(items: Calls, [name, ...given]: readonly [string, ...unknown[]]): Promise<unknown> {
  const result: unknown = items[name]?.(...given);
  return Symbol.asyncIterator in Object(result) ? await all(result as never) : await result;
}

const [OLD = "", RECENT = ""] = KEYS;

const everyCall = (value: unknown): (readonly [string, ...unknown[]])[] => [
  ["get", OLD],
  ["getMany", KEYS],
  ["has", OLD],
  ["view", OLD, String],
  ["tryGet", OLD],
  ["tryGetMany", KEYS],
  ["lifetime", OLD],
  ["scan"],
  ["pages"],
  ["keys"],
  ["page", { limit: 1 }],
  ["count"],
  ["totals"],
  ["put", "new", value],
  ["insert", "new", value],
  ["delete", OLD],
  ["batch", [{ key: OLD }]],
  ["compareAndSet", "new", undefined, value],
  ["increment", "new"],
  ["setLifetime", OLD, { expiresMs: 1 }],
  ["deleteRange", { prefix: "log/" }],
  ["transaction", async (tx: Calls) => tx["delete"]?.(OLD)],
];

const WRONG_RANGES: Record<string, object> = {
  "a bound that lacks the prefix": { prefix: "log/", to: "v2026-01" },
  "a low bound that lacks the prefix": { prefix: "log/", from: "2026-01" },
  "swapped bounds": { from: RECENT, to: OLD, reverse: true },
  "numbers that sort as text": { from: "log/9", to: "log/10" },
};

const WRONG_DELETIONS: Record<string, object> = {
  ...WRONG_RANGES,
  "an undefined bound": { prefix: "log/", to: undefined },
  "an undefined prefix": { prefix: undefined, to: RECENT },
  "an undefined limit": { prefix: "log/", limit: undefined },
  "a bound that was made from undefined": { prefix: "log/", to: "log/undefined" },
};

const WRONG_LIFETIMES: Record<string, object> = {
  "seconds as a time": { expiresAtMs: Math.floor(IN_AN_HOUR_MS / 1000) },
  "a date that was made from seconds": { expiresAtMs: new Date(IN_AN_HOUR_MS / 1000) },
  "microseconds as a time": { expiresAtMs: IN_AN_HOUR_MS * 1000 },
  "a time as a duration": { expiresMs: IN_AN_HOUR_MS },
  "a distant midnight as a duration": { expiresMs: Date.UTC(2040, 0, 1) },
};

type Case = readonly [name: string, code: string | undefined, call: readonly [string, ...unknown[]]];

const wrongArguments = (value: unknown): Case[] => [
  ...Object.entries(WRONG_RANGES).flatMap(([name, range]) =>
    ["scan", "pages", "keys", "count"].map((call): Case => [name, "mistake.range", [call, range]]),
  ),
  ...Object.entries(WRONG_DELETIONS).map(([name, range]): Case => [
    name,
    "mistake.range",
    ["deleteRange", range],
  ]),
  ...Object.entries(WRONG_LIFETIMES).flatMap(([name, life]): Case[] => [
    [name, "mistake.lifetime", ["put", OLD, value, life]],
    [name, "mistake.lifetime", ["batch", [{ key: RECENT }, { key: OLD, value, ...life }]]],
    [name, "mistake.lifetime", ["compareAndSet", "new", undefined, value, life]],
    [name, "mistake.lifetime", ["increment", "new", 1, life]],
    [name, "mistake.lifetime", ["setLifetime", OLD, life]],
  ]),
  ["an unknown option", undefined, ["put", "new", value, { sync: true }]],
  ["an unknown option", undefined, ["delete", OLD, { requestId: 1 }]],
  ["an unknown field", undefined, ["batch", [{ key: "new", value, comment: "x" }]]],
  ["a second spelling", undefined, ["count", { isReverse: true }]],
  ["a signal in place of options", undefined, ["delete", OLD, new AbortController().signal]],
];

/** What is wrong with the outcome of a call that must be refused. */
async function problemOf(outcome: Promise<unknown>, code: string | undefined): Promise<string | undefined> {
  const [result] = await Promise.allSettled([outcome]);
  if (result.status === "fulfilled") return "it was taken";
  const error: unknown = result.reason;
  return error instanceof TypeError && Reflect.get(error, "code") === code ? undefined : String(error);
}

describe.each(Object.entries(INTERFACES))("%s", (_name, open) => {
  test("a wrong range, lifetime or option is refused, also in a transaction, and changes nothing", async () => {
    const { items, value, transactions, state } = await open();
    const before = await state();
    const problems: unknown[] = [];

    for (const [name, code, call] of wrongArguments(value)) {
      const inside = (tx: Calls) => (call[0] in tx ? make(tx, call) : "skipped");
      if (call[0] in items) problems.push([name, call[0], await problemOf(make(items, call), code)]);
      for (const transact of transactions) {
        const outcome = transact(inside);
        if ((await outcome.catch(String)) !== "skipped")
          problems.push([name, `tx.${call[0]}`, await problemOf(outcome, code)]);
      }
    }

    expect(problems.length).toBeGreaterThan(50);
    expect(problems.filter((row) => Object(row)[2] !== undefined)).toEqual([]);
    expect(await state()).toEqual(before);
  });

  test("no call bypasses its transaction, whether it is awaited, caught or left alone", async () => {
    const { items, value, transactions, state } = await open();
    const before = await state();
    const problems: unknown[] = [];
    const manners: Record<string, (call: readonly [string, ...unknown[]]) => unknown> = {
      awaited: (call) => make(items, call),
      caught: (call) => Promise.allSettled([make(items, call)]),
      "left alone": ([name, ...given]) => void items[name]?.(...given),
    };

    for (const call of everyCall(value).filter(([name]) => name in items))
      for (const [manner, bypass] of Object.entries(manners))
        for (const transact of transactions) {
          // The scan of a collection does nothing until its first step.
          if (manner === "left alone" && (call[0] === "scan" || (call[0] === "keys" && "by" in items)))
            continue;
          const outcome = transact(async (tx) => {
            await tx["put"]?.("inside", value);
            await nextTurn();
            await bypass(call);
          });
          problems.push([call[0], manner, await problemOf(outcome, "mistake.transaction")]);
        }

    expect(problems.length).toBeGreaterThan(25);
    expect(problems.filter((row) => Object(row)[2] !== undefined)).toEqual([]);
    expect(await state()).toEqual(before);
  });

  test("an independent handle, and a request beside the transaction, are not refused", async () => {
    const { items, independent, value, transactions } = await open();

    for (const [index, transact] of transactions.entries()) {
      const request = nextTurn().then(() => items["put"]?.(`request/${index}`, value));
      const outcome = transact(async (tx) => {
        await tx["put"]?.("inside", value);
        await Promise.all([request, independent["put"]?.(`outside/${index}`, value)]);
        throw new Error("no such account");
      });
      await expect(outcome).rejects.toThrow("no such account");
    }

    expect(await items["get"]?.("inside")).toBeUndefined();
    expect(await items["count"]?.()).toBe(KEYS.length + 2 * transactions.length);
  });
});

describe.each([
  ["openVolume", async () => (await newVolume()).volume],
  ["a client", () => newClient()],
])("the volume of %s", (_name, open) => {
  test("its batch and its transaction, a new dataset and a clone do not bypass a transaction", async () => {
    const volume = await open();
    const made = await volume.createDataset("made");
    await made.snapshot("empty");
    const clone = await made.clone("empty", "clone");
    const bypasses = [
      () => volume.batch([{ dataset: made, key: "a", value: "1" }]),
      () => volume.transaction(async (tx) => tx.in(made).put("a", "1")),
      () => made.put("a", "1"),
      () => clone.put("a", "1"),
      () => made.rollback("empty"),
      () => volume.destroyDataset("clone"),
    ];

    for (const bypass of bypasses)
      await expect(volume.transaction(bypass)).rejects.toMatchObject({ code: "mistake.transaction" });
    expect([await made.count(), await clone.count()]).toEqual([0, 0]);
  });

  test("snapshots, changes, bytes and its batch get the checks of arguments", async () => {
    const volume = await open();
    const dataset = await volume.dataset();
    await dataset.batch([{ key: Uint8Array.of(1, 0xff, 7), value: "1" }]);
    await dataset.snapshot("past");
    const stray = { prefix: "log/", from: "2026" };
    const prefix = Uint8Array.of(1, 0xff);

    for (const outcome of [
      () => dataset.at("past").count(stray),
      () => all(dataset.at("past").as("text").scan(stray)),
      () => all(dataset.changes({ to: "past", prefix: "log/", after: "2026" })),
      () => dataset.deleteRange({ prefix, to: Uint8Array.of(7) }),
    ])
      await expect(outcome()).rejects.toMatchObject({ code: "mistake.range" });
    await expect(
      volume.batch([{ dataset, key: "a", value: "1", expiresMs: IN_AN_HOUR_MS }]),
    ).rejects.toMatchObject({
      code: "mistake.lifetime",
    });
    await expect(
      dataset.as({ encode: String, decode: () => "no number" }).increment("a"),
    ).rejects.toMatchObject({
      code: "mistake.encoding",
    });
    expect([await dataset.count(), await dataset.count({ prefix, to: Uint8Array.of(2) })]).toEqual([1, 1]);
  });

  test("an independent handle that writes what the transaction has read does not make it repeat forever", async () => {
    const volume = await open();
    const dataset = await volume.dataset("main", { independent: true });

    const outcome = volume.transaction(async (tx) => {
      tx.in(dataset).put("copy", (await tx.in(dataset).get("logins")) ?? "0");
      await dataset.increment("logins");
    });

    await expect(outcome).rejects.toMatchObject({ code: "ERR_HOLDFAST_CONFLICT" });
    expect(await dataset.get("copy")).toBeUndefined();
  });
});

test("a rollback and the destruction of a dataset do not outlast a transaction that fails", async () => {
  const db = await openHere(":memory:");
  const logs = await db.collection("logs");
  for (const items of [await db.dataset("main"), logs]) {
    await items.snapshot("empty");
    await items.put("a", {});
  }

  for (const bypass of [
    () => db.rollback("empty"),
    () => logs.rollback("empty"),
    () => db.destroyDataset("logs"),
  ])
    await expect(db.transaction(bypass)).rejects.toMatchObject({ code: "mistake.transaction" });
  expect([await db.count(), await logs.count()]).toEqual([1, 1]);
});

/** The rejections that would have ended the process. */
function unhandledRejections(): readonly unknown[] {
  const errors: unknown[] = [];
  const note = (error: unknown): void => void errors.push(error);
  process.on("unhandledRejection", note);
  onTestFinished(() => void process.off("unhandledRejection", note));
  return errors;
}

describe.each(Object.entries(INTERFACES))("calls that a transaction of %s does not await", (name, open) => {
  const UNAWAITED: (readonly [string, ...unknown[]])[] = [
    ["increment", "sold"],
    ["deleteRange", { prefix: "log/" }],
    ["update", KEYS[0], () => ({})],
    ["get", "a"],
    ["getMany", ["a"]],
    ["has", "a"],
    ["lifetime", "a"],
    ["count"],
    ["page", { limit: 1 }],
    ["transaction", async (inner: Calls) => await inner["increment"]?.("sold")],
  ];

  test("do not end the process when its function throws", async () => {
    const { transactions, state } = await open();
    const [before, unhandled] = [await state(), unhandledRejections()];

    for (const transact of transactions)
      for (const [call, ...given] of UNAWAITED) {
        const outcome = transact((tx) => {
          // The second call waits for the first, and the third is wrong.
          for (const own of [given, given, [Symbol("wrong")]]) tx[call]?.(...own);
          throw new Error("sold out");
        });
        await expect(outcome).rejects.toThrow("sold out");
      }

    expect(await state()).toEqual(before);
    await nextTurn();
    expect(unhandled).toEqual([]);
  });

  if (name.includes("collection")) return;

  test("do not fail in silence, but a function may catch the error of an increment", async () => {
    const { transactions, state, items, value } = await open();
    await items["put"]?.("name", "ada");
    const [before, unhandled] = [await state(), unhandledRejections()];

    for (const transact of transactions)
      for (const rest of [() => {}, (tx: Calls) => tx["count"]?.(), () => nextTurn()]) {
        const outcome = transact(async (tx) => {
          tx["put"]?.("sold", value);
          tx["increment"]?.("name");
          await rest(tx);
        });
        await expect(outcome).rejects.toThrow("not a whole number");
      }
    expect([await state(), unhandled]).toEqual([before, []]);

    for (const transact of transactions)
      await transact(async (tx) => {
        await expect(tx["increment"]?.("name")).rejects.toThrow("not a whole number");
        tx["put"]?.("sold", value);
      });
    expect(await items["get"]?.("sold")).toBeDefined();
  });
});

test("a job that a transaction adds or removes without await does not end the process when its function throws", async () => {
  const db = await openHere(":memory:");
  const [mail, unhandled] = [await db.queue("mail"), unhandledRejections()];

  const outcome = db.transaction((transaction) => {
    void transaction.in(mail).add(1, { id: "a" });
    void mail.add(2, { id: "b", transaction });
    void transaction.in(mail).remove("c");
    throw new Error("sold out");
  });

  await expect(outcome).rejects.toThrow("sold out");
  expect([await mail.get("a"), await mail.get("b")]).toEqual([undefined, undefined]);
  await nextTurn();
  expect(unhandled).toEqual([]);
});

describe.each([
  ["open", () => openHere(":memory:")],
  ["openVolume", async () => (await newVolume()).volume],
  ["a client", () => newClient()],
] as const)("the objects of %s", (_name, open) => {
  async function newStore() {
    const owner = await open();
    const files = await owner.objects("files");
    await files.put("contract", "the only copy");
    const transact = async (run: () => unknown) =>
      await calls(owner)["transaction"]?.(async () => await run());
    return { owner, files, transact, content: () => text(files.stream("contract")) };
  }

  test("do not stay changed when a transaction fails, unless their store is independent", async () => {
    const { owner, files, transact, content } = await newStore();
    const independent = await owner.objects("files", { independent: true });

    for (const change of [
      () => files.put("contract", "other"),
      () => files.append("contract", "more"),
      () => files.delete("contract"),
      () => void files.delete("contract"),
      ...("dropObjectStore" in owner ? [() => owner.dropObjectStore("files")] : []),
    ])
      await expect(transact(change)).rejects.toMatchObject({ code: "mistake.transaction" });

    expect(await transact(content)).toBe("the only copy");
    await transact(() => independent.append("contract", "!"));
    expect(await content()).toBe("the only copy!");
    await expect(owner.objects("files", { independent: 1 as never })).rejects.toThrow("independent");
  });

  test("are not replaced by the rest of a stream that was read", async () => {
    const { files, content } = await newStore();
    const request = new Request("http://localhost/", { method: "PUT", body: "{}" });
    const [whole, begun, web] = [
      Readable.from(["a"]),
      Readable.from(["a", "b"]),
      ReadableStream.from(["a", "b"]),
    ];
    await Promise.all([request.json(), whole.toArray(), once(begun, "readable")]);
    begun.read();
    const reader = web.getReader();
    await reader.read();
    reader.releaseLock();

    for (const source of [request, whole, begun, web])
      for (const call of ["put", "append"] as const)
        await expect(files[call]("contract", source)).rejects.toMatchObject({ code: "mistake.stream" });

    expect(await content()).toBe("the only copy");
    await files.put("contract", begun.iterator());
    expect(await content()).toBe("b");
  });

  test("are not emptied by a source that another write has taken", async () => {
    const { files, content } = await newStore();
    const [stream, iterator, list] = [new PassThrough(), ["a"].values(), ["a"]];
    const first = files.put("copy", stream);
    const second = Promise.allSettled([files.put("contract", stream)]);
    await files.put("other", iterator);
    stream.end("b");

    await expect(files.put("contract", iterator)).rejects.toMatchObject({ code: "mistake.stream" });

    expect(await second).toMatchObject([{ reason: { code: "mistake.stream" } }]);
    expect([await content(), (await first).size]).toEqual(["the only copy", 1]);
    await files.put("copy", list);
    await files.put("contract", list);
    expect(await content()).toBe("a");
  });

  test.each<[string, (request: IncomingMessage, response: ServerResponse) => Promise<unknown>]>([
    ["a body parser has read", (request) => text(request)],
    ["was answered before", (_request, response) => once(response.end(), "finish")],
  ])("are not emptied by a request that %s", async (_how, before) => {
    const { files, content } = await newStore();
    await using server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const answer = fetch(`http://127.0.0.1:${port}/`, { method: "PUT", body: "{}" });
    const [request, response] = await once(server, "request");

    await before(request, response);
    const [outcome] = await Promise.allSettled([files.put("contract", request)]);
    response.end();
    await (await answer).text();

    expect(outcome).toMatchObject({ reason: { code: "mistake.stream" } });
    expect(await content()).toBe("the only copy");
  });
});

test("an object does not stay deleted when the function of update fails, unless its store is independent", async () => {
  const db = await openHere(":memory:");
  const [users, files] = [await db.collection("users"), await db.objects("files")];
  await Promise.all([users.put("ada", {}), files.put("portrait", "…")]);
  const dropPortrait = (store: typeof files) =>
    users.update("ada", async () => ({ hadPortrait: await store.delete("portrait") }));

  await expect(dropPortrait(files)).rejects.toMatchObject({ code: "mistake.transaction" });
  await dropPortrait(await db.objects("files", { independent: true }));

  expect(await users.get("ada")).toEqual({ hadPortrait: true });
});

test.each(["collection", "dataset", "queue", "objects"])(
  "db.snapshot does not promise a rollback that restores nothing, if the data is in db.%s()",
  async (call) => {
    const db = await openHere(":memory:", { limitBytes: 2 ** 20 });
    await db.snapshot("alone");
    await calls(db)[call]?.("users");

    await expect(db.snapshot("before")).rejects.toMatchObject({
      code: "mistake.snapshot",
      message: expect.stringMatching(/users".*each collection or dataset/),
    });

    await (await db.dataset("main")).snapshot("meant");
    await Promise.all([db.put("a", 1), db.snapshot("filled")]);
    expect((await db.snapshots()).map(({ name }) => name)).toEqual(["alone", "meant", "filled"]);
  },
);

describe("a queue", () => {
  const WRITES: (readonly [string, ...unknown[]])[] = [
    ["add", 2],
    ["remove", "job"],
    ["cancel", "job"],
    ["retry", "job"],
    ["promote", "job"],
    ["updateData", "job", 2],
    ["clean", "failed"],
    ["pause"],
    ["resume"],
    ["schedule", "nightly", { everyMs: 60_000 }],
    ["unschedule", "hourly"],
    ["setGlobalConcurrency", 1],
    ["removeGlobalConcurrency"],
    ["setGlobalRateLimit", { max: 1, durationMs: 1000 }],
    ["removeGlobalRateLimit"],
  ];

  async function newQueue() {
    const db = await openHere(":memory:");
    const mail = await db.queue("mail");
    await mail.add(1, { id: "job", delayMs: 3_600_000 });
    await mail.schedule("hourly", { cron: "0 0 29 2 *" });
    const state = () =>
      Promise.all([mail.counts(), mail.get("job"), mail.isPaused(), mail.schedules(), mail.limits()]);
    return { db, mail, state, before: await state() };
  }

  test.each(WRITES.map((call) => [call[0], call] as const))(
    "%s does not bypass a transaction, unless its handle is independent",
    async (_name, call) => {
      const { db, mail, state, before } = await newQueue();
      const independent = await db.queue("mail", { independent: true });

      await expect(db.transaction(() => void calls(mail)[call[0]]?.(...call.slice(1)))).rejects.toMatchObject(
        {
          code: "mistake.transaction",
        },
      );
      expect(await state()).toEqual(before);
      await db.transaction(() => make(calls(independent), call));
    },
  );

  test("a point in time is not taken for a duration", async () => {
    const { db, mail, state, before } = await newQueue();

    for (const call of [
      () => mail.add(2, { delayMs: IN_AN_HOUR_MS }),
      () => mail.add(2, { timeoutMs: IN_AN_HOUR_MS }),
      () => mail.add(2, { keepCompleted: { ageMs: IN_AN_HOUR_MS } }),
      () => db.transaction((tx) => tx.in(mail).add(2, { delayMs: IN_AN_HOUR_MS })),
      () => mail.clean("completed", { olderThanMs: IN_AN_HOUR_MS }),
      async () => new DelayedError({ delayMs: IN_AN_HOUR_MS }),
    ])
      await expect(call()).rejects.toMatchObject({ code: "mistake.lifetime" });
    expect(await state()).toEqual(before);
  });
});

test("connectToMember refuses a wrong range and a wrong lifetime", async () => {
  const { url, volume } = await newVolume();
  const servers = await serveCommands(url, hostingOf(volume));
  onTestFinished(() => servers.close());
  const access = await connectToMember(url, servers.address);
  onTestFinished(() => access.close());

  for (const range of Object.values(WRONG_RANGES))
    await expect(all(access.pages("main", range))).rejects.toMatchObject({ code: "mistake.range" });
  for (const life of Object.values(WRONG_LIFETIMES))
    await expect(access.batch("main", [{ key: "a", value: "1", ...life }])).rejects.toMatchObject({
      code: "mistake.lifetime",
    });
  expect(await access.get("main", "a")).toBeUndefined();
});

test("commands refuse a wrong range and a wrong lifetime with exit code 2, and change nothing", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  for (const items of [db, await db.collection("logs")]) for (const key of KEYS) await items.put(key, {});
  await db.snapshot("past");
  await db.close();
  const file = `${folder}.jsonl`;
  await writeFile(
    file,
    JSON.stringify({ key: "token", value: "1", expiresAtMs: Math.floor(IN_AN_HOUR_MS / 1000) }),
  );
  const lines: [line: string, cause: string][] = [
    ["del --prefix log/ --to v2026-01", 'such as "log/v2026-01"'],
    ["del --prefix log/ --from 2026-01 --collection logs", 'such as "log/2026-01"'],
    ["del --prefix log/ --to log/null", "missing value"],
    ["del --prefix log/ --to v2026-01 --dry-run", "a bound is a whole key"],
    ["scan --prefix log/ --from 2026-01", "a bound is a whole key"],
    ["count --prefix log/ --to v2026-01", "a bound is a whole key"],
    ["diff main@past main@past --prefix log/ --after 2026", "a bound is a whole key"],
    [`put token 1 --expires ${Math.floor(IN_AN_HOUR_MS / 1000)}s`, "is not a duration"],
    [`incr token --expires ${IN_AN_HOUR_MS}ms`, "is not a duration"],
    [`import ${file}`, "multiply seconds by 1000"],
  ];

  for (const [line, cause] of lines) {
    const [command = "", ...words] = line.split(" ");
    expect({ line, ...(await place.run([command, folder, ...words])) }).toMatchObject({
      line,
      code: 2,
      stderr: expect.stringContaining(cause),
    });
  }
  const reopened = await openHere(folder);
  expect([await all(reopened.keys()), await (await reopened.collection("logs")).count()]).toEqual([KEYS, 2]);
});

test("an option that a call does not have is refused by its name", async () => {
  const { url, volume } = await newVolume();

  for (const name of ["backup", "encryptionKey", "isReadOnly"])
    await expect(openPatientVolume(url, { [name]: true })).rejects.toThrow(`options has no "${name}"`);
  await expect(volume.dataset("main", { encoding: "json" } as never)).rejects.toThrow('has no "encoding"');
  await expect(newClient({ backup: "x" })).rejects.toThrow('has no "backup"');
  expect(() => createStatusHandler(volume, { operatorLogin: "ops" } as never)).toThrow(
    'has no "operatorLogin"',
  );
});

test.each([true, false])("the option strict: %s is accepted, and changes nothing", async (strict) => {
  const db = await openHere(":memory:", { strict });

  await expect(db.transaction(() => db.put("a", 1))).rejects.toMatchObject({ code: "mistake.transaction" });
});
