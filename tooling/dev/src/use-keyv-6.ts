/* Tries Keyv where users have it: beside the installed package. The workspace tests cache-manager 8, and this program version 7. */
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

const PROGRAM_5 = `
import assert from "node:assert/strict";
import { createCache } from "cache-manager";
import { createKeyv, KeyvHoldfast } from "holdfast/keyv";
import { Keyv } from "keyv";

const keyv = createKeyv("./cache-5");
assert.ok(keyv instanceof Keyv && "generateIterator" in keyv);
assert.deepEqual(await Promise.all([keyv.set("k", 1), keyv.get("k"), keyv.delete("k"), keyv.has("k")]), [true, 1, true, false]);
for (const store of [keyv, new Keyv(new KeyvHoldfast("./cache-5"), { namespace: "plain" })]) {
  const cache = createCache({ stores: [store] });
  for (const answer of [42, 43]) assert.equal(await cache.wrap("answer", () => answer, 60_000), 42);
}
assert.deepEqual(await Array.fromAsync(keyv.iterator()), [["answer", 42]]);
`;

/** Installs Keyv 6 and cache-manager, and uses both with four workers under kills. Then it tries Keyv 5. Holdfast is installed already. */
export async function useKeyv6(machine: NewMachine): Promise<void> {
  await machine.run("npm", "install", ...PACKAGES);
  machine.write("keyv-6.mjs", PROGRAM);
  const output = await machine.run(process.execPath, "keyv-6.mjs");
  if (output !== "ok\n") throw new Error(`the program for Keyv 6 prints ${JSON.stringify(output)}`);
  await machine.run("npm", "install", "keyv@5.6.0");
  machine.write("keyv-5.mjs", PROGRAM_5);
  await machine.run(process.execPath, "keyv-5.mjs");
}
