// Runs the calls that `limits.long.test.ts` sends, and answers with their errors. Ends if a call has stored something, or a write fails after it.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtemp, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { Server } from "socket.io";

const [module, folder, times] = process.argv.slice(2);
const { connect, httpOrigin, makeClientKey, makeVolume, open, openVolume } = await import(module);
const { HoldfastLevel } = await import(new URL("level.js", module).href);
const { createAdapter } = await import(new URL("socket.io.js", module).href);
const MIB = 1024 * 1024;
const options = { volume: JSON.parse(times) };

const db = await open(join(folder, "data"), options);
const indexes = { name: { fields: ["name"] }, tag: { fields: [{ path: "tags", each: true }] } };
const posts = await db.collection("posts", { indexes });
const [mail, files] = [await db.queue("mail"), await db.objects("files")];
const level = new HoldfastLevel(join(folder, "data"), { ...options, dataset: "level" });
await level.open();

await makeVolume(join(folder, "volume.hf"), { sizeBytes: 320 * MIB });
const volume = await openVolume(join(folder, "volume.hf"), options.volume);
const [key, rareKey] = [makeClientKey("shop"), makeClientKey("rare")];
const service = await volume.serveClients({
  listen: "tls://127.0.0.1:0",
  clients: [
    { key, write: ["*", "lock:*", "store:*"] },
    { key: rareKey, connections: 4, read: ["*"] },
  ],
});

const numberedKey = (number) => `key${number}`;

async function refusalOf(call) {
  const client = await connect(service.address, { key });
  const [opened, texts] = [[client], new Map()];
  const stage = {
    db,
    posts,
    mail,
    files,
    level,
    volume,
    client,
    MIB,
    httpOrigin,
    connect,
    openVolume,
    unusedAddress: service.address.replace("tls:", "https:"),
    async fresh(more) {
      opened.push(await open(":memory:", { ...options, ...more }));
      return opened.at(-1);
    },
    async freshVolume(sizeBytes, more) {
      const path = join(await mkdtemp(join(folder, "volume-")), "volume.hf");
      await makeVolume(path, { sizeBytes });
      opened.push(await openVolume(path, { ...options.volume, ...more }));
      return opened.at(-1);
    },
    async crowd() {
      const { startCrowd } = await import("./limits-crowd.mjs");
      opened.push(await startCrowd(await mkdtemp(join(folder, "crowd-"))));
      return opened.at(-1);
    },
    async otherClient(name = "shop") {
      const other = await connect(service.address, { key: name === "shop" ? key : rareKey });
      opened.push(other);
      return other;
    },
    async sparseOrigin(sizeBytes) {
      const origin = await mkdtemp(join(folder, "origin-"));
      await writeFile(join(origin, "a"), "");
      await truncate(join(origin, "a"), sizeBytes);
      return origin;
    },
    async emitting(emit) {
      const source = await stage.fresh();
      const io = new Server({ adapter: createAdapter(source) });
      const warned = once(process, "warning");
      emit(io);
      const [warning] = await warned;
      await source.close();
      await io.of("/").adapter.close();
      throw warning;
    },
    // Texts of one length are one string, so that the input itself fits the heap.
    text: (length) => texts.get(length) ?? texts.set(length, "x".repeat(length)).get(length),
    many: (count, make) => Array.from({ length: count }, (_, number) => make(numberedKey(number))),
    loop(count, each) {
      for (let number = 0; number < count; number += 1) each(numberedKey(number));
    },
    async inTurn(count, each) {
      for (let number = 0; number < count; number += 1) await each(numberedKey(number));
    },
    async inWaves(count, each) {
      let refusal;
      for (let number = 0; number < count; number += 1) {
        each(numberedKey(number)).catch((error) => (refusal ??= error));
        if (number % 1000 === 999) await setImmediate();
      }
      if (refusal !== undefined) throw refusal;
    },
  };
  try {
    await call(stage);
    return "no error";
  } catch (error) {
    return `${error.code ?? error.name}: ${error.message}`;
  } finally {
    for (const handle of opened) await handle.close();
  }
}

async function checkEmptyAndWorking() {
  const others = [];
  for (const name of ["json", "text", "small"]) others.push(await db.dataset(name, { encoding: "bytes" }));
  for (const items of [posts, ...others]) assert.equal(await items.count(), 0);
  assert.equal((await mail.counts()).waiting, 0);
  assert.equal(await files.stat("a"), undefined);
  assert.deepEqual(await level.keys().all(), []);
  for (const items of [db, (await volume.dataset()).as()]) {
    await items.put("after", 1);
    assert.equal(await items.deleteRange({ prefix: "" }), 1);
  }
}

process.on("message", async (source) => {
  const { default: call } = await import(`data:text/javascript,export default ${encodeURIComponent(source)}`);
  const refusal = await refusalOf(call);
  await checkEmptyAndWorking();
  process.send(refusal);
});
