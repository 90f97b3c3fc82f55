/* The calls of random programs. Each says how it is made, and what it does to a `Map`. */
import { unlessError } from "@holdfast/environment/internal";
import type { SessionData } from "express-session";
import * as fc from "fast-check";
import type { Items } from "../../src/index.ts";
import type { Call, Model } from "./call.ts";
import { anyCollectionCall, clearCollection, COLLECTION_READS } from "./collection-calls.ts";
import { clearQueue, QUEUE_READS, singleQueueCall } from "./queue-calls.ts";
import { DATASETS, type Handles } from "./world.ts";

/** All lie under one lock. The last two sort differently as UTF-8 and as UTF-16. */
const KEYS = ["ka", "kb", "kc", "k\uFF5E", "k\u{1F600}"];
const LAST_KEY = "k\u{1F600}";

const key = fc.oneof(
  { weight: 3, arbitrary: fc.constantFrom("ka", "kb") },
  { weight: 2, arbitrary: fc.constantFrom(...KEYS) },
);

const digits = fc.integer({ min: 0, max: 9 }).map(String);

const range = fc
  .record({ ends: fc.tuple(key, key), limit: fc.constantFrom(undefined, 1, 2), reverse: fc.boolean() })
  .map(({ ends, ...rest }) => {
    const [from = "", to = ""] = ends.toSorted(byBytes);
    return { from, to, ...rest };
  });

type Range = typeof range extends fc.Arbitrary<infer Value> ? Value : never;

const ALL: Range = { from: "ka", to: LAST_KEY, limit: undefined, reverse: false };

/** @param lengths - Those of long values. */
export function anyCall(lengths: readonly number[]): fc.Arbitrary<Call> {
  const long = fc.tuple(digits, fc.constantFrom(...lengths)).map(([digit, length]) => `${digit}*${length}`);
  const value = fc.oneof({ weight: 3, arbitrary: digits }, { weight: 1, arbitrary: long });
  return fc.oneof(
    { weight: 12, arbitrary: itemCall("main", value) },
    { weight: 4, arbitrary: itemCall("named", value) },
    { weight: 4, arbitrary: itemCall("limited", value) },
    { weight: 3, arbitrary: cacheCall() },
    { weight: 3, arbitrary: sessionCall() },
    { weight: 2, arbitrary: limiterCall() },
    { weight: 2, arbitrary: anyCollectionCall() },
    { weight: 1, arbitrary: singleQueueCall() },
    { weight: 1, arbitrary: fc.constant(flush()) },
  );
}

/** Calls that show all that the parts hold. */
export const LAST_CALLS: readonly Call[] = [
  ...DATASETS.map((name) => scan(name, ALL)),
  ...KEYS.flatMap((name) => [cacheGet(name), sessionGet(name), limiterGet(name)]),
  ...QUEUE_READS,
  ...COLLECTION_READS,
];

/** Empties all parts. */
export async function clear(handles: Handles): Promise<void> {
  const { items, cache, sessions, limiter } = handles;
  const deletions = DATASETS.map((name) => items[name].deleteRange({ prefix: "k" }));
  await Promise.all([
    ...deletions,
    cache.clear(),
    sessions.clear(),
    limiter.resetAll(),
    clearQueue(handles),
    clearCollection(handles),
  ]);
}

type Name = (typeof DATASETS)[number];

function onItems(
  part: Name,
  [text, isWrite]: readonly [string, boolean],
  make: (
    items: Items<string>,
    options: { readonly signal: AbortSignal | undefined },
    tag: string,
  ) => Promise<unknown>,
  apply: Call["apply"],
): Call {
  return {
    part,
    isWrite,
    isCancellable: true,
    make: ({ items }, { signal, tag }) => make(items[part], { signal }, tag),
    apply,
    toString: () => `${part}.${text}`,
  };
}

function itemCall(part: Name, value: fc.Arbitrary<string>): fc.Arbitrary<Call> {
  const maybe = fc.option(value, { nil: undefined });
  const put = fc
    .tuple(key, value, fc.constantFrom({}, {}, { keepLifetime: true }, { expiresMs: 3_600_000 }))
    .map(([name, text, life]) =>
      onItems(
        part,
        [`put(${name}, ${text}, ${JSON.stringify(life)})`, true],
        (items, options) => items.put(name, full(text), { ...life, ...options }),
        (model) => void model.set(name, text),
      ),
    );
  const get = key.map((name) =>
    onItems(
      part,
      [`get(${name})`, false],
      (items, options) => items.get(name, options).then(short),
      (model) => model.get(name),
    ),
  );
  return fc.oneof(
    { weight: 5, arbitrary: put },
    { weight: 4, arbitrary: get },
    key.map((name) =>
      onItems(
        part,
        [`delete(${name})`, true],
        (items, options) => items.delete(name, options),
        (model) => void model.delete(name),
      ),
    ),
    key.map((name) =>
      onItems(
        part,
        [`has(${name})`, false],
        (items, options) => items.has(name, options),
        (model) => model.has(name),
      ),
    ),
    fc.array(key, { maxLength: 3 }).map((names) =>
      onItems(
        part,
        [`getMany(${names.join()})`, false],
        async (items, options) => (await items.getMany(names, options)).map(short),
        (model) => names.map((name) => model.get(name)),
      ),
    ),
    fc.array(fc.tuple(key, maybe), { maxLength: 3 }).map((changes) =>
      onItems(
        part,
        [`batch(${changes.join(" ")})`, true],
        (items, options) =>
          items.batch(
            changes.map(([name, text]) =>
              text === undefined ? { key: name } : { key: name, value: full(text) },
            ),
            options,
          ),
        (model) => changes.forEach(([name, text]) => write(model, name, text)),
      ),
    ),
    { weight: 2, arbitrary: key.map((name) => increment(part, name)) },
    fc.tuple(key, fc.option(digits, { nil: undefined, freq: 2 }), maybe).map(([name, expected, text]) =>
      onItems(
        part,
        [`compareAndSet(${name}, ${expected}, ${text})`, true],
        (items, options) => items.compareAndSet(name, expected, text && full(text), options),
        (model) => model.get(name) === expected && (write(model, name, text), true),
      ),
    ),
    range.map((keys) =>
      onItems(
        part,
        [`deleteRange(${JSON.stringify(keys)})`, true],
        (items, options) => items.deleteRange({ ...keys, limit: keys.limit ?? Infinity, ...options }),
        (model) => within(model, keys).filter(([name]) => model.delete(name)).length,
      ),
    ),
    range.map((keys) =>
      onItems(
        part,
        [`count(${JSON.stringify(keys)})`, false],
        (items, options) => items.count({ ...keys, ...options }),
        (model) => within(model, keys).length,
      ),
    ),
    range.map((keys) =>
      onItems(
        part,
        [`keys(${JSON.stringify(keys)})`, false],
        (items, options) => keysIn(items.keys({ ...keys, ...options })),
        (model) => within(model, keys).map(([name]) => name),
      ),
    ),
    { weight: 2, arbitrary: range.map((keys) => scan(part, keys)) },
    fc.tuple(key, key, value).map(([read, written, text]) => transaction(part, { read, written, text })),
    fc.tuple(key, value, range).map(([name, text, keys]) => joined(part, { name, text }, keys)),
    fc.constant(snapshot(part)),
  );
}

function increment(part: Name, name: string): Call {
  const apply = (model: Model): unknown => {
    const sum = Number(model.get(name) ?? 0) + 1;
    if (Number.isNaN(sum)) return "ERR_HOLDFAST_NOT_A_COUNTER";
    model.set(name, String(sum));
    return sum;
  };
  return onItems(
    part,
    [`increment(${name})`, true],
    (items, options) => items.increment(name, 1, options),
    apply,
  );
}

function scan(part: Name, keys: Range): Call {
  return onItems(
    part,
    [`scan(${JSON.stringify(keys)})`, false],
    (items, options) => listed(items.scan({ ...keys, ...options })),
    (model) => within(model, keys),
  );
}

/** It counts in a second dataset too, whose handle an eviction has closed. */
function transaction(
  part: Name,
  { read, written, text }: Readonly<Record<"read" | "written" | "text", string>>,
): Call {
  return {
    part,
    isWrite: true,
    isAwaited: true,
    make: ({ items }) =>
      items[part].transaction(async (own) => {
        const beside = (): Promise<number> =>
          own.in(items[part === "named" ? "main" : "named"]).count({ prefix: "none" });
        const [found, count] = await Promise.all([own.get(read), own.count(ALL), beside()]);
        own.put(written, full(text));
        return [short(found), count];
      }),
    apply(model) {
      const result = [model.get(read), model.size];
      model.set(written, text);
      return result;
    },
    toString: () => `${part}.transaction(get ${read}, count, put ${written} ${text})`,
  };
}

/** Two helpers join one transaction at once, and the second sees the write of the first. */
function joined(part: Name, { name, text }: Readonly<Record<"name" | "text", string>>, keys: Range): Call {
  return {
    part,
    isWrite: true,
    isAwaited: true,
    make: ({ items }) =>
      items[part].transaction((own) =>
        Promise.all([
          own.transaction(async (inner) => {
            const found = await inner.get(name);
            inner.put(name, full(text));
            return short(found);
          }),
          own.transaction((inner) => keysIn(inner.keys(keys))),
        ]),
      ),
    apply: (model) => [model.get(name), within(model.set(name, text), keys).map(([each]) => each)],
    toString: () => `${part}.transaction(join(swap ${name} ${text}), join(keys ${JSON.stringify(keys)}))`,
  };
}

/** Only for a folder with a backup. */
export function flushBackup(): Call {
  const make: Call["make"] = ({ db }, { signal }) => db.flushBackup({ signal });
  return { ...onStore("main", ["flushBackup()", false], make, () => undefined), isCancellable: true };
}

function flush(): Call {
  const make: Call["make"] = ({ db }, { signal }) => db.flush({ signal });
  return { ...onStore("main", ["flush()", false], make, () => undefined), isCancellable: true };
}

let snapshotsCount = 0;

function snapshot(part: Name): Call {
  const make = async (items: Items<string>): Promise<unknown> => {
    const taken = await unlessError(items.snapshot(`s${(snapshotsCount += 1)}`), "mistake.snapshot");
    // The refusal says that "main" was empty at the place of the call.
    if (taken === undefined) return [];
    const { name } = taken;
    return await listed(items.at(name).scan(ALL)).finally(() => items.destroySnapshot(name));
  };
  return {
    ...onItems(part, ["snapshot()", false], make, (model) => within(model, ALL)),
    isCancellable: false,
  };
}

function onStore(
  part: string,
  [text, isWrite]: readonly [string, boolean],
  make: Call["make"],
  apply: Call["apply"],
): Call {
  return { part, isWrite, make, apply, toString: () => `${part}.${text}` };
}

function cacheGet(name: string): Call {
  return onStore(
    "cache",
    [`get(${name})`, false],
    ({ cache }) => cache.get(name),
    (model) => model.get(name),
  );
}

function cacheCall(): fc.Arbitrary<Call> {
  const set = fc.tuple(key, digits).map(([name, text]) =>
    onStore(
      "cache",
      [`set(${name}, ${text})`, true],
      ({ cache }) => cache.set(name, text),
      (model) => model.set(name, text).has(name),
    ),
  );
  return fc.oneof(
    { weight: 3, arbitrary: set },
    { weight: 2, arbitrary: key.map(cacheGet) },
    {
      weight: 2,
      arbitrary: key.map((name) =>
        onStore(
          "cache",
          [`delete(${name})`, true],
          ({ cache }) => cache.delete(name),
          (model) => model.delete(name),
        ),
      ),
    },
    fc.constant(
      onStore(
        "cache",
        ["clear()", true],
        ({ cache }) => cache.clear(),
        (model) => model.clear(),
      ),
    ),
  );
}

function sessionOf(user: string): SessionData {
  return { cookie: { originalMaxAge: null }, user } as SessionData;
}

function sessionGet(name: string): Call {
  const make: Call["make"] = async ({ sessions }) => Reflect.get((await sessions.get(name)) ?? {}, "user");
  return onStore("sessions", [`get(${name})`, false], make, (model) => model.get(name));
}

function sessionCall(): fc.Arbitrary<Call> {
  const set = fc.tuple(key, digits).map(([name, text]) =>
    onStore(
      "sessions",
      [`set(${name}, ${text})`, true],
      ({ sessions }) => sessions.set(name, sessionOf(text)),
      (model) => void model.set(name, text),
    ),
  );
  return fc.oneof(
    { weight: 3, arbitrary: set },
    { weight: 2, arbitrary: key.map(sessionGet) },
    key.map((name) =>
      onStore(
        "sessions",
        [`touch(${name})`, true],
        ({ sessions }) => sessions.touch(name, sessionOf("old")),
        () => undefined,
      ),
    ),
    key.map((name) =>
      onStore(
        "sessions",
        [`destroy(${name})`, true],
        ({ sessions }) => sessions.destroy(name),
        (model) => void model.delete(name),
      ),
    ),
    fc.constant(
      onStore(
        "sessions",
        ["length()", false],
        ({ sessions }) => sessions.length(),
        (model) => model.size,
      ),
    ),
  );
}

function limiterGet(name: string): Call {
  return onStore(
    "limiter",
    [`get(${name})`, false],
    async ({ limiter }) => (await limiter.get(name))?.totalHits.toString(),
    (model) => model.get(name),
  );
}

function limiterCall(): fc.Arbitrary<Call> {
  const hit = key.map((name) =>
    onStore(
      "limiter",
      [`increment(${name})`, true],
      async ({ limiter }) => String((await limiter.increment(name)).totalHits),
      (model) => model.set(name, String(Number(model.get(name) ?? 0) + 1)).get(name),
    ),
  );
  return fc.oneof(
    { weight: 2, arbitrary: hit },
    key.map(limiterGet),
    key.map((name) =>
      onStore(
        "limiter",
        [`resetKey(${name})`, true],
        ({ limiter }) => limiter.resetKey(name),
        (model) => void model.delete(name),
      ),
    ),
  );
}

function write(model: Model, name: string, text: string | undefined): void {
  if (text === undefined) model.delete(name);
  else model.set(name, text);
}

function within(model: Model, { from, to, limit, reverse }: Range): (readonly [string, string])[] {
  const entries = [...model]
    .filter(([name]) => byBytes(from, name) <= 0 && byBytes(name, to) <= 0)
    .sort(([a], [b]) => byBytes(a, b));
  return (reverse ? entries.reverse() : entries).slice(0, limit);
}

async function listed(entries: AsyncIterable<{ key: string; value: string }>): Promise<unknown[]> {
  const list: unknown[] = [];
  for await (const entry of entries) list.push([entry.key, short(entry.value)]);
  return list;
}

async function keysIn(keys: AsyncIterable<string>): Promise<string[]> {
  const list: string[] = [];
  for await (const each of keys) list.push(each);
  return list;
}

function byBytes(one: string, other: string): number {
  return Buffer.compare(Buffer.from(one), Buffer.from(other));
}

/** "7*1000" stands for a 7 that is padded to 1,000 bytes. */
function full(text: string): string {
  const [digit = "", length] = text.split("*");
  return length === undefined ? text : digit.padEnd(Number(length), ".");
}

function short(text: string | undefined): string | undefined {
  return text?.endsWith(".") === true ? `${text[0]}*${text.length}` : text;
}
