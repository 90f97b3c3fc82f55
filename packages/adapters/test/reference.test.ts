/*
 * Each adapter gives the answers of its framework's own store in memory, for random calls with odd keys and values, while time passes.
 * The reference gets one call after the other. The adapter gets most of them without waiting, the first ones while it is still opening.
 */
import { promisify } from "node:util";
import fastifySession from "@fastify/session";
import { MemoryStore as MemoryLimits, type Options as LimitOptions } from "express-rate-limit";
import session, { type SessionData } from "express-session";
import * as fc from "fast-check";
import type { Keyv } from "keyv";
import { createStorage, normalizeKey, type Storage } from "unstorage";
import { afterEach, expect, test, vi } from "vitest";
import type { Database } from "@holdfast/database";
import { HoldfastStore as LimitStore } from "../src/express-rate-limit.ts";
import { HoldfastStore as SessionStore } from "../src/express-session.ts";
import { HoldfastStore as FastifyStore } from "../src/fastify-session.ts";
import { KEYV_VERSIONS } from "./keyv-versions.ts";
import { holdfastDriver } from "../src/unstorage.ts";
import { openHere } from "@holdfast/database/test/stage";
import {
  anyText,
  jsonValue,
  PATIENT,
  runs,
  SEED,
  shown,
  structuredValue,
} from "@holdfast/values/test/arbitraries";

/** The words of a call, and how to make it. `key` gives one of the keys of the program. */
interface Call<Store> {
  readonly words: readonly unknown[];
  readonly make: (store: Store, key: (index: number) => string) => Promise<unknown>;
}

interface Pair<Store> {
  readonly reference: Store;
  readonly adapter: Store;
  readonly close: () => Promise<void>;
  /** Removes what has expired from a reference that does not do it by itself. */
  readonly expire?: (keys: readonly string[]) => Promise<unknown>;
}

const LONG = "k".repeat(800);
const KEYS = [
  "",
  "a",
  "A",
  "a:b",
  "a/b",
  "a%2Fb",
  "a\0",
  "__proto__",
  "\ufeffa",
  "\ud800",
  "\ud801",
  "?",
  `${LONG}1`,
  `${LONG}2`,
];
const KEYS_COUNT = 4;

/** Time moves in whole seconds and lives end between them, because the frameworks differ about the last millisecond. */
const lifeMs = fc.constantFrom(500, 1500, 60_500);
const index = fc.nat(KEYS_COUNT - 1);

afterEach(() => void vi.restoreAllMocks());

function call<Store, Words extends unknown[]>(
  name: string,
  words: { [At in keyof Words]: fc.Arbitrary<Words[At]> },
  make: (store: Store, key: string, ...words: Words) => Promise<unknown>,
): fc.Arbitrary<Call<Store>> {
  return fc.tuple(index, fc.tuple<Words>(...words)).map(([at, given]) => ({
    words: [name, at, ...given],
    make: (store, key) => make(store, key(at), ...given),
    [fc.toStringMethod]: () => fc.stringify([name, at, ...given]),
  }));
}

async function compare<Store>(
  calls: readonly fc.Arbitrary<Call<Store>>[],
  pairOf: (db: Database, name: string) => Pair<Store>,
): Promise<void> {
  let nowMs = Date.now();
  const now = vi.spyOn(Date, "now").mockImplementation(() => nowMs);
  const db = await openHere(":memory:");
  const step = fc.record({
    call: fc.oneof(...calls),
    pauseMs: fc.constantFrom(...Array.from({ length: 9 }, () => undefined), 0, 1000, 1000),
  });
  const keysOfProgram = fc.array(fc.oneof(fc.constantFrom(...KEYS), anyText), {
    minLength: KEYS_COUNT,
    maxLength: KEYS_COUNT,
  });
  let programsCount = 0;
  const property = fc.property(
    keysOfProgram,
    fc.array(step, { maxLength: 40, size: "max" }),
    async (keys, steps) => {
      const { reference, adapter, close, expire } = pairOf(db, `program${(programsCount += 1)}`);
      const outcomeOf = (store: Store, { words, make }: Call<Store>): Promise<unknown> =>
        make(store, (at) => keys[at] ?? "").then(
          (result) => [words[0], result],
          (error: Error) => [words[0], "failed", Reflect.get(error, "code") ?? error.message],
        );
      const [wanted, found]: [unknown[], Promise<unknown>[]] = [[], []];
      for (let start = 0; start < steps.length; start = found.length) {
        const length =
          steps.slice(start).findIndex(({ pauseMs }) => pauseMs !== undefined) + 1 || steps.length;
        const burst = steps.slice(start, start + length);
        found.push(...burst.map((one) => outcomeOf(adapter, one.call)));
        for (const one of burst) wanted.push(await outcomeOf(reference, one.call));
        await Promise.all(found);
        nowMs += burst.at(-1)?.pauseMs ?? 0;
        await expire?.(keys);
      }
      await close();
      now.mockClear();
      expect(shown(await Promise.all(found))).toBe(shown(wanted));
    },
  );
  await fc.assert(property, runs(30));
}

/** Calls a method that takes a callback. */
function ask(store: object, name: string, ...words: unknown[]): Promise<unknown> {
  const method = Reflect.get(store, name) as () => void;
  // The adapter's methods return a promise too, of which `promisify` would warn.
  return promisify((callback: () => void) => void Reflect.apply(method, store, [...words, callback]))();
}

function sorted<T>(entries: Iterable<T>): T[] {
  return [...entries].sort((one, other) => (JSON.stringify(one) < JSON.stringify(other) ? -1 : 1));
}

test(`the store for express-session answers like its MemoryStore (seed ${SEED})`, PATIENT, async () => {
  const maxAge = fc.option(fc.oneof(lifeMs, fc.constant(-500)));
  const sessionOf = (data: unknown, ms: number | null): object => ({
    cookie: { originalMaxAge: ms, expires: ms === null ? null : new Date(Date.now() + ms), path: "/" },
    data,
  });
  // The adapter gives an array, as the stores for Redis and MongoDB do.
  const all = async (store: object): Promise<unknown> => {
    const found = (await ask(store, "all")) as Record<string, SessionData>;
    return sorted(Array.isArray(found) ? found : Object.entries(found).map(([id, one]) => ({ ...one, id })));
  };
  const calls = [
    call("set", [jsonValue, maxAge], (store: object, id, data, ms) =>
      ask(store, "set", id, sessionOf(data, ms)),
    ),
    call("touch", [maxAge], (store: object, id, ms) => ask(store, "touch", id, sessionOf("stale", ms))),
    call("get", [], async (store: object, id) => (await ask(store, "get", id)) ?? null),
    call("destroy", [], (store: object, id) => ask(store, "destroy", id)),
    fc.oneof(
      call("all", [], all),
      call("length", [], (store: object) => ask(store, "length")),
      call("clear", [], (store: object) => ask(store, "clear")),
    ),
  ];

  const done = compare(calls, (db, prefix) => {
    const adapter = new SessionStore(db, { prefix, touchAfterMs: 0 });
    return { reference: new session.MemoryStore(), adapter, close: () => adapter.close() };
  });

  await expect(done).resolves.toBeUndefined();
});

test(`the store for @fastify/session answers like its MemoryStore (seed ${SEED})`, PATIENT, async () => {
  const generation = fc.constantFrom(undefined, "first", "second");
  const parts = fc.record({ data: jsonValue, ms: fc.option(lifeMs), generation });
  const sessionOf = (given: {
    data: unknown;
    ms: number | null;
    generation: string | undefined;
  }): object => ({
    cookie: { expires: given.ms === null ? null : new Date(Date.now() + given.ms).toISOString() },
    data: given.data,
    ...(given.generation === undefined ? {} : { __fastifySessionMetadata: { generation: given.generation } }),
  });
  const calls = [
    call("set", [parts], (store: object, id, given) => ask(store, "set", id, sessionOf(given))),
    call("compareAndSet", [generation, parts], (store: object, id, expected, given) =>
      ask(store, "compareAndSet", id, expected ?? id, sessionOf(given)),
    ),
    call("get", [], async (store: object, id) => (await ask(store, "get", id)) ?? null),
    call("destroy", [], (store: object, id) => ask(store, "destroy", id)),
  ];

  const done = compare(calls, (db, prefix) => {
    const sessions = new Map<string, { cookie: { expires: string | null } }>();
    const adapter = new FastifyStore(db, { prefix });
    // The plugin does this when it has read a session.
    const expire = async (): Promise<void> => {
      for (const [id, { cookie }] of sessions)
        if (Date.parse(cookie.expires ?? "") <= Date.now()) sessions.delete(id);
    };
    const reference: object = Reflect.construct(fastifySession.MemoryStore, [sessions]);
    return { reference, adapter, close: () => adapter.close(), expire };
  });

  await expect(done).resolves.toBeUndefined();
});

test(`the store for express-rate-limit answers like its MemoryStore (seed ${SEED})`, PATIENT, async () => {
  type Store = MemoryLimits | LimitStore;
  const hitsOf = async (store: Store, key: string): Promise<object> => ({ ...(await store.get(key)) });
  const increment = call("increment", [], (store: Store, key) => store.increment(key));
  const calls = [
    increment,
    increment,
    call("get", [], hitsOf),
    // For a client without a window, MemoryStore would begin one.
    call("decrement", [], async (store: Store, key) => {
      if (store instanceof LimitStore || (await store.get(key)) !== undefined) await store.decrement(key);
    }),
    fc.oneof(
      call("resetKey", [], (store: Store, key) => store.resetKey(key)),
      call("resetAll", [], (store: Store) => store.resetAll()),
    ),
  ];

  const done = compare<Store>(calls, (db, prefix) => {
    const [reference, adapter] = [new MemoryLimits(), new LimitStore(db, { prefix })];
    for (const store of [reference, adapter]) store.init({ windowMs: 2000 } as LimitOptions);
    // Its timer is real, and would forget windows that the moved clock has not ended.
    clearInterval(reference.interval);
    return { reference, adapter, close: () => adapter.close() };
  });

  await expect(done).resolves.toBeUndefined();
});

test.for(KEYV_VERSIONS)(
  `createKeyv answers like Keyv $version with a Map (seed ${SEED})`,
  PATIENT,
  async ({ Keyv, createKeyv }) => {
    const ttl = fc.oneof(lifeMs, fc.constantFrom(undefined, 0, 499.5, Infinity));
    const value = fc.oneof(
      jsonValue,
      fc.uint8Array().map((bytes) => Buffer.from(bytes)),
      fc.constant(undefined),
    );
    const entries = async (keyv: Keyv): Promise<unknown> => {
      const found: unknown[] = [];
      for await (const entry of keyv.iterator()) found.push(entry);
      return sorted(found);
    };
    const calls = [
      call("set", [value, ttl], (keyv: Keyv, key, given, ms) => keyv.set(key, given, ms)),
      call("setMany", [value, ttl], (keyv: Keyv, key, given, ms) =>
        keyv.setMany([
          { key, value: 1 },
          { key: "a", value: 2 },
          { key, value: given, ...(ms === undefined ? {} : { ttl: ms }) },
        ]),
      ),
      call("get", [], (keyv: Keyv, key) => keyv.get(key)),
      call("iterator", [], entries),
      fc.oneof(
        call("getMany", [], (keyv: Keyv, key) => keyv.getMany([key, "a", key])),
        call("getRaw", [], (keyv: Keyv, key) => keyv.getRaw(key)),
        call("has", [], (keyv: Keyv, key) => keyv.has(key)),
        call("hasMany", [], (keyv: Keyv, key) => keyv.hasMany([key, "a"])),
      ),
      fc.oneof(
        call("delete", [], (keyv: Keyv, key) => keyv.delete(key)),
        call("deleteMany", [], (keyv: Keyv, key) => keyv.deleteMany([key, "a"])),
        call("clear", [], (keyv: Keyv) => keyv.clear()),
      ),
    ];

    const done = compare(calls, (db, namespace) => {
      const [reference, adapter] = [new Keyv({ namespace }), createKeyv(db, { namespace })];
      return {
        reference,
        adapter,
        close: () => adapter.disconnect(),
        expire: (keys) => reference.getMany([...keys, "a"]),
      };
    });

    await expect(done).resolves.toBeUndefined();
  },
);

test(`the driver for unstorage answers like its memory driver (seed ${SEED})`, PATIENT, async () => {
  // unstorage reports each field `__proto__` that it drops.
  vi.spyOn(console, "warn").mockReturnValue();
  /** The memory driver has no expiry, so the test keeps the ends of its items. */
  type Store = Storage & { readonly ends?: Map<string, number> };
  const ttl = fc.oneof(
    fc.constant(0),
    lifeMs.map((ms) => ms / 1000),
  );
  // `getItem` gives the text of bytes that are UTF-8, as the drivers for files and Redis do.
  const raw = structuredValue.map((value) =>
    value instanceof Uint8Array ? Uint8Array.of(0xff, ...value) : value,
  );
  const write =
    (name: "setItem" | "setItemRaw") =>
    async (store: Store, key: string, value: unknown, seconds: number) => {
      await store[name as "setItemRaw"](key, value, { ttl: seconds });
      store.ends?.set(normalizeKey(key), seconds === 0 ? Infinity : Date.now() + seconds * 1000);
    };
  const calls = [
    call("setItem", [jsonValue, ttl], write("setItem")),
    call("setItemRaw", [raw, ttl], write("setItemRaw")),
    call("getItem", [], (store: Store, key) => store.getItem(key)),
    call("getItemRaw", [], (store: Store, key) => store.getItemRaw(key)),
    fc.oneof(
      call("hasItem", [], (store: Store, key) => store.hasItem(key)),
      call("getItems", [], (store: Store, key) => store.getItems([key, "a"])),
      call("getKeys", [fc.constantFrom("", "a")], async (store: Store, _, base) =>
        sorted(await store.getKeys(base)),
      ),
    ),
    fc.oneof(
      call("removeItem", [], (store: Store, key) => store.removeItem(key)),
      call("clear", [], (store: Store) => store.clear()),
    ),
  ];

  const done = compare<Store>(calls, (db, base) => {
    const ends = new Map<string, number>();
    const [reference, adapter] = [
      { ...createStorage(), ends },
      createStorage({ driver: holdfastDriver(db, { base }) }),
    ];
    const expire = async (): Promise<void> => {
      for (const [key, endMs] of ends) if (endMs <= Date.now()) await reference.removeItem(key);
    };
    return { reference, adapter, close: () => adapter.dispose(), expire };
  });

  await expect(done).resolves.toBeUndefined();
});
