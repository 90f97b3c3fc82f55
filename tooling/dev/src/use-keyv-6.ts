/* The workspace has Keyv 5, for its suite of tests. Keyv 6 is tried where users have it: beside the installed package. */
import type { NewMachine } from "./new-machine.ts";

const PACKAGES = ["keyv@6.3.0", "cache-manager@7.2.12"];

const PROGRAM = `
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { createCache } from "cache-manager";
import { createKeyv, KeyvHoldfast } from "holdfast/keyv";
import { Keyv } from "keyv";

if (process.argv[2] !== undefined) {
  const own = createKeyv("./cache", { namespace: "workers" });
  for (let number = 0; ; number += 1) {
    const key = process.pid + "/" + number;
    await own.set(key, number);
    process.send(key);
  }
}

for (const keyv of [new Keyv(new KeyvHoldfast("./cache"), { namespace: "plain" }), createKeyv("./cache", { namespace: "made" })]) {
  await keyv.setMany([{ key: "a", value: 1 }, { key: "c", value: 3 }, { key: "d", value: 4, ttl: 60_000 }]);
  assert.deepEqual(await keyv.deleteMany(["a", "b", "c"]), [true, false, true]);
  assert.deepEqual([await keyv.delete("a"), await keyv.hasMany(["a", "d"])], [false, [false, true]]);
  const listed = [];
  for await (const entry of keyv.iterator()) listed.push(entry);
  assert.deepEqual(listed, [["d", 4]]);
  await keyv.clear();
  assert.equal(await keyv.get("d"), undefined);
}

for (const namespaces of [["users", "cache"], ["users", undefined], [undefined, "cache"]]) {
  const store = new KeyvHoldfast("./cache");
  const first = new Keyv(store, { namespace: namespaces[0] });
  assert.throws(() => new Keyv(store, { namespace: namespaces[1] }), /a store of its own/);
  assert.equal(store.namespace, namespaces[0]);
  first.namespace = "other";
}

const keyv = createKeyv("./cache");
const unawaited = [keyv.set("k", 1), keyv.get("k"), keyv.delete("k"), keyv.get(["k"]), keyv.set("k", 2), keyv.clear(), keyv.has("k")];
assert.deepEqual(await Promise.all(unawaited), [true, 1, true, [undefined], true, undefined, false]);
await assert.rejects(keyv.set("k", Promise.resolve(1)), /must not be a promise/);

const cache = createCache({ stores: [keyv] });
let runsCount = 0;
for (const _ of [1, 2]) assert.equal(await cache.wrap("answer", () => (runsCount += 1) * 42, 60_000), 42);
assert.ok((await cache.ttl("answer")) > Date.now());

// Random calls that are not awaited, against a Keyv with a Map that gets one call after the other. The clock moves between the rounds.
let [seed, nowMs] = [Number(process.env.SEED ?? 1), Date.now()];
const oneOf = (choices) => choices[(seed = (seed * 48_271) % 0x7fff_ffff) % choices.length];
const KEYS = ["a", "a:b", "a/b", "a\\0", "__proto__", "\\ufeffa", "\\ud800", "\\ud801", "k".repeat(800) + 1, "k".repeat(800) + 2];
const VALUES = [null, 0, "", ":x", "\\ufeff" + "x".repeat(300), "\\udc00", { a: [1.5] }, Buffer.of(0xff)];
const entryOf = () => ({ key: oneOf(KEYS), value: oneOf(VALUES), ttl: oneOf([undefined, 0, 500, 1500]) });
const CALLS = [
  ...["set", "set", "set"].map((name) => () => [name, ...Object.values(entryOf())]),
  ...["get", "getRaw", "has", "delete"].map((name) => () => [name, oneOf(KEYS)]),
  ...["getMany", "hasMany", "deleteMany"].map((name) => () => [name, [oneOf(KEYS), oneOf(KEYS)]]),
  () => ["setMany", [entryOf(), entryOf()]],
  () => [oneOf(["iterator", "iterator", "clear"])],
];
const answerOf = async (one, [name, ...words]) => {
  if (name !== "iterator") return await one[name](...words);
  const entries = new Map();
  for await (const [key, value] of one.iterator()) entries.set(key, value);
  return entries;
};
const realNow = Date.now;
Date.now = () => nowMs;
const [reference, adapter] = [new Keyv(), createKeyv(":memory:")];
for (let round = 0; round < Number(process.env.PROGRAMS ?? 100); round += 1, nowMs += oneOf([0, 1000])) {
  const told = "SEED=" + (process.env.SEED ?? 1) + ", round " + round;
  const calls = Array.from({ length: 12 }, () => oneOf(CALLS)());
  await reference.getMany(KEYS);
  const found = await Promise.all(calls.map((call) => answerOf(adapter, call)));
  for (const [index, call] of calls.entries())
    assert.deepEqual([told, call, found[index]], [told, call, await answerOf(reference, call)]);
}
Date.now = realNow;

const acknowledged = [];
const start = () => fork(process.argv[1], ["worker"]).on("message", (key) => acknowledged.push(key));
const workers = [start(), start(), start(), start()];
for (let kill = 0; kill < 12; kill += 1) {
  const [victim] = workers.splice(0, 1);
  await once(victim, "message");
  victim.kill("SIGKILL");
  await once(victim, "exit");
  if (kill < 8) workers.push(start());
}
assert.ok((await createKeyv("./cache", { namespace: "workers" }).hasMany(acknowledged)).every(Boolean));
console.log("ok");
`;

/** Loops of far more calls than a heap of 128 MiB could hold, and a value that it could not hold as text. */
const LOOPS = `
import assert from "node:assert/strict";
import { createKeyv } from "holdfast/keyv";

const range = (length, itemOf) => Array.from({ length }, (_, index) => itemOf("row/" + index));
const [bytes, numbers] = [Buffer.alloc(200_000), range(2000, () => 1 / 7)];
for (const call of [
  (keyv, key) => keyv.set(key, { key }),
  (keyv, key) => keyv.set(key, bytes),
  (keyv, key) => keyv.set(key, numbers),
  (keyv) => keyv.get("a"),
  (keyv, key) => keyv.deleteMany(range(100, (part) => key + part)),
]) {
  const keyv = createKeyv("./loops").on("error", ({ code }) => assert.equal(code, "ERR_HOLDFAST_COMMIT_QUEUE_FULL"));
  await keyv.get("a");
  await assert.rejects(async () => Promise.all(range(400_000, (key) => call(keyv, key))), { code: "ERR_HOLDFAST_COMMIT_QUEUE_FULL" });
  await keyv.disconnect();
}

const codes = [];
const keyv = createKeyv("./long").on("error", ({ code }) => codes.push(code));
const long = Array(2500).fill("x".repeat(200_000));
assert.deepEqual(await keyv.setMany([{ key: "a", value: 1 }, { key: "b", value: long }, { key: "c", value: 3 }]), [true, false, true]);
assert.deepEqual([codes, await keyv.getMany(["a", "b", "c"])], [["ERR_HOLDFAST_VALUE_TOO_LONG"], [1, undefined, 3]]);
`;

/** Installs Keyv 6 and cache-manager, and uses both with four workers under kills. Holdfast is installed already. */
export async function useKeyv6(machine: NewMachine): Promise<void> {
  await machine.run("npm", "install", ...PACKAGES);
  machine.write("keyv-6.mjs", PROGRAM);
  const output = await machine.run(process.execPath, "keyv-6.mjs");
  if (output !== "ok\n") throw new Error(`the program for Keyv 6 prints ${JSON.stringify(output)}`);
  machine.write("loops.mjs", LOOPS);
  await machine.run(process.execPath, "--max-old-space-size=128", "loops.mjs");
}
