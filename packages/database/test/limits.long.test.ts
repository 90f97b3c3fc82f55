/*
 * The limits of the manual, each passed ten times over in a process with a heap of 256 MiB. The call gets its refusal, stores nothing, and the
 * database works afterwards. The process gets each call as text, so a call uses only its argument.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Child, startModule } from "@holdfast/processes";
import type { httpOrigin, openVolume, Volume } from "@holdfast/volume-node";
import { HOLDFAST } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import type { Server } from "socket.io";
import { afterAll, describe, test } from "vitest";
import type { Collection, connect, Database, Queue, RemoteVolume } from "../src/index.ts";

/** What `limits-crowd.mjs` gives to a call in the crowd's process. */
interface CrowdStage {
  /** Opens the volume as a further member that does not vote. */
  readonly join: () => Promise<Volume>;
  /** Connects a further client with the key of this number, from 0 to 39. Each key has the default limit of sessions. */
  readonly connect: (key: number) => Promise<RemoteVolume>;
  /** Calls `call` ten times `limit` times, in groups, and keeps the results. Rejects with the first refusal after `limit` results. */
  readonly tenfold: (limit: number, call: (number: number) => Promise<unknown>) => Promise<void>;
  /** Counts up to `count`. */
  readonly numbers: (count: number) => number[];
  readonly MIB: number;
}

/** A volume that the process with the small heap serves, and a process with a heap of 2 GiB for its other members and clients. */
interface Crowd {
  /** Runs `call` in the other process. */
  readonly run: (call: (stage: CrowdStage) => Promise<unknown>) => Promise<void>;
  /** Connects this process to a member in the other one. */
  readonly clientOfOther: () => Promise<RemoteVolume>;
  readonly volume: Volume;
  /** Throws if the server has more members or sessions. */
  readonly hasAtMost: (most: { readonly members?: number; readonly sessions?: number }) => Promise<void>;
}

/** What `beyond-limits.mjs` gives to each call. */
interface Stage {
  readonly db: Database;
  /** A collection with indexes on `name` and on each of `tags`. */
  readonly posts: Collection;
  readonly mail: Queue;
  readonly files: Awaited<ReturnType<Database["objects"]>>;
  readonly level: {
    put(key: string, value: string): Promise<void>;
    batch(operations: readonly object[]): Promise<void>;
    batch(): { put(key: string, value: string): unknown; write(): Promise<void> };
  };
  readonly volume: Volume;
  readonly client: RemoteVolume;
  /** Opens a database of its own, for a call that fills a table before it is refused. */
  readonly fresh: (options?: { readonly maxSizeBytes: number }) => Promise<Database>;
  readonly freshVolume: (sizeBytes: number, options?: Parameters<typeof openVolume>[1]) => Promise<Volume>;
  readonly crowd: () => Promise<Crowd>;
  /** Connects a further client. The key "rare" may have 4 sessions. */
  readonly otherClient: (key?: "rare") => Promise<RemoteVolume>;
  /** Makes a folder with the file "a", which takes no space. */
  readonly sparseOrigin: (sizeBytes: number) => Promise<string>;
  readonly httpOrigin: typeof httpOrigin;
  readonly connect: typeof connect;
  readonly openVolume: typeof openVolume;
  /** An HTTPS address of this process, for an origin that is refused before it connects. */
  readonly unusedAddress: string;
  /** Calls `emit` with a server of Socket.IO, and rejects with the adapter's first warning. */
  readonly emitting: (emit: (io: Server) => unknown) => Promise<never>;
  readonly MIB: number;
  readonly text: (length: number) => string;
  /** Lists what `make` gives for each of `count` different keys. */
  readonly many: <T>(count: number, make: (key: string) => T) => T[];
  /** Calls `call` with each of `count` different keys, and waits for nothing. */
  readonly loop: (count: number, call: (key: string) => unknown) => void;
  /** Like `loop`, but waits for each call. */
  readonly inTurn: (count: number, call: (key: string) => unknown) => Promise<void>;
  /** Like `loop`, but lets the event loop turn after each 1,000 calls. Rejects with the first error. */
  readonly inWaves: (count: number, call: (key: string) => Promise<unknown>) => Promise<void>;
}

type Row = readonly [limit: string, refusal: RegExp, call: (stage: Stage) => unknown];

const KEY = /^ERR_HOLDFAST_KEY_TOO_LONG: a key must have 1 to 1024 bytes/;
const VALUE = /^ERR_HOLDFAST_VALUE_TOO_LONG: a value has at most 16777216 bytes/;
const SHORT_VALUE = /^ERR_HOLDFAST_VALUE_TOO_LONG: a value has at most 1048576 bytes/;
const WRITES = /^ERR_HOLDFAST_TRANSACTION_TOO_LARGE: a transaction takes at most 33554368 bytes/;
const READS = /^RangeError: a transaction can read at most 65536 keys and ranges/;
const PENDING = /^ERR_HOLDFAST_COMMIT_QUEUE_FULL: at most 103424 calls may be pending/;
const SESSIONS = /^ERR_HOLDFAST_CLIENT_LIMIT: .* no more clients with the key .* limit of sessions/;
const LOCKS = /^ERR_HOLDFAST_LOCK_TABLE_FULL: the server's lock table is full/;
const CHANGES = /^RangeError: a client can make at most 8192 changes/;

// oxfmt-ignore
const ROWS: readonly Row[] = [
  ["a key", KEY, ({ db, text }) => db.put(text(10_240), 1)],
  ["a key that is read", KEY, ({ db, text }) => db.getMany(["a", text(10_240)])],
  ["a value of text", VALUE, ({ db, text, MIB }) => db.put("a", text(160 * MIB))],
  ["a value that repeats a text", VALUE, ({ db, many, text, MIB }) => db.put("a", many(160, () => text(MIB)))],
  ["a value that repeats an object", VALUE, ({ db, many }) => db.put("a", Array(4000).fill(many(4000, (key) => ({ key }))))],
  ["a value of escaped characters", VALUE, ({ db, MIB }) => db.put("a", "\0".repeat(15 * MIB))],
  ['a value in "json"', VALUE, async ({ db, text, MIB }) => (await db.dataset("json", { encoding: "json" })).put("a", text(160 * MIB))],
  ['a value in "text"', VALUE, async ({ db, text, MIB }) => (await db.dataset("text", { encoding: "text" })).put("a", text(160 * MIB))],
  ["a value to swap in", VALUE, ({ db, text, MIB }) => db.compareAndSet("a", undefined, text(160 * MIB))],
  ["levels of nesting", /^TypeError: .* nested deeper than 64/, ({ db, many }) => db.put("a", many(640, String).reduce<unknown>((inner) => [inner], new Date()))],
  ["a counter", /^RangeError: by must be .* to 9007199254740991/, ({ db }) => db.increment("a", 10 * 2 ** 53)],
  ["a batch that repeats a text", WRITES, ({ db, many, text, MIB }) => db.batch(many(320, (key) => ({ key, value: text(MIB) })))],
  ["a batch that repeats a deletion", WRITES, ({ db }) => db.batch(Array(7_700_000).fill(Object.freeze({ key: "a" })))],
  ["a transaction of long values", WRITES, ({ db, loop, text, MIB }) => db.transaction((tx) => loop(320, (key) => tx.put(key, text(MIB))))],
  ["a transaction behind a pending write", WRITES, ({ db, loop, text }) => db.transaction((tx) => { void tx.increment("a"); loop(320_000, (key) => tx.put(key, text(1000))); })],
  ["a transaction that catches its refusal", WRITES, ({ db, loop, text, MIB }) => db.transaction(async (tx) => { try { loop(320, (key) => tx.put(key, text(MIB))); } catch { await tx.get("key0"); } })],
  ["keys that a transaction reads", READS, ({ db, inTurn }) => db.transaction((tx) => inTurn(655_360, (key) => tx.get(key)))],
  ["keys that a transaction reads at once", READS, ({ db, many }) => db.transaction((tx) => tx.getMany(many(200_000, String)))],
  ["texts that wait to be written", /^ERR_HOLDFAST_COMMIT_QUEUE_FULL: /, async ({ db, inTurn, text, MIB }) => { const stop = new AbortController(); await inTurn(2560, () => { stop.signal.throwIfAborted(); db.put("a", text(4 * MIB), { signal: stop.signal }).catch((error: unknown) => stop.abort(error)); }).finally(() => db.delete("a")); }],
  ["the size of a database", /^ERR_HOLDFAST_NO_SPACE: /, async ({ fresh, inTurn, MIB }) => { const db = await fresh({ maxSizeBytes: 32 * MIB }); await inTurn(1280, (key) => db.put(key, new Uint8Array(MIB / 4))); }],
  ["a value in a small database", VALUE, async ({ fresh, MIB }) => (await fresh({ maxSizeBytes: 32 * MIB })).put("a", new Uint8Array(40 * MIB))],
  ["a batch in a small database", WRITES, async ({ fresh, many, text, MIB }) => (await fresh({ maxSizeBytes: 32 * MIB })).batch(many(40, (key) => ({ key, value: text(MIB) })))],
  ["ids of one call", /^RangeError: .* to 4294967296/, ({ db }) => db.allocateIds(10 * 2 ** 32)],
  ["a dataset's name", /^RangeError: .* 1024/, ({ db, many, text }) => db.dataset(many(32, () => text(255)).join("/").padEnd(10_240, "/x"))],
  ["the limit of a dataset", /^ERR_HOLDFAST_DATASET_FULL: .* limit of 10000/, async ({ db, text }) => (await db.dataset("small", { limitBytes: 10_000 })).put("a", text(100_000))],
  ["a part of a dataset's name", /^RangeError: .* 255/, ({ db, text }) => db.dataset(text(2550))],
  ["parts of a dataset's name", /^RangeError: .* 32/, ({ db, many }) => db.dataset(many(320, () => "a").join("/"))],
  ["a snapshot's name", /^RangeError: name must be 1 to 160/, ({ posts, text }) => posts.snapshot(text(1600))],
  ["snapshots", /^ERR_HOLDFAST_SNAPSHOT_LIMIT: .* at most 256 snapshots/, async ({ fresh, inTurn }) => { const db = await fresh(); await inTurn(2560, (name) => db.snapshot(name)); }],
  ["a lock's name", /^RangeError: .* 1 to 1024 bytes/, ({ db, text }) => db.lock(text(10_240))],
  ["calls that wait for a lock", /^ERR_HOLDFAST_LOCK_TABLE_FULL: .* wait for 10000/, async ({ fresh, inWaves }) => { const db = await fresh(); await db.lock("a"); await inWaves(100_000, () => db.lock("a")); }],
  ["locks that a process holds", /^ERR_HOLDFAST_LOCK_TABLE_FULL: .* hold 100000/, async ({ fresh, inTurn, many }) => { const db = await fresh(); await inTurn(1000, (prefix) => Promise.all(many(1000, (name) => db.lock(prefix + name)))); }],
  ["watched datasets", /^ERR_HOLDFAST_DATASET_LIMIT: .* 256/, async ({ fresh, inTurn }) => { const db = await fresh(); await inTurn(2560, async (name) => (await db.dataset(name)).watch().ready); }],

  ["a record's key", /^ERR_HOLDFAST_KEY_TOO_LONG: .* 1 to 1023 bytes/, ({ posts, text }) => posts.put(text(10_230), {})],
  ["a record", VALUE, ({ posts, text, MIB }) => posts.put("a", { body: text(160 * MIB) })],
  ["an indexed value", /^ERR_HOLDFAST_NOT_INDEXABLE: .* too long/, ({ posts, text }) => posts.put("a", { name: text(10_000) })],
  ["indexed elements", /^ERR_HOLDFAST_NOT_INDEXABLE: .* more than 1000 distinct/, ({ posts, many }) => posts.put("a", { tags: many(10_000, String) })],
  ["elements that have moved and lost unknown fields", /^ERR_HOLDFAST_RECORD_INVALID: .* too many/, async ({ fresh, many }) => { const db = await fresh(); await (await db.collection("a")).put("a", { list: many(10_000, (key) => ({ kept: key, lost: key, other: 1 })) }); const validate = () => ({ value: { list: many(10_000, () => ({})) } }); const older = await db.collection("a", { validator: { "~standard": { version: 1, validate } } }); await older.put("a", { list: many(10_000, (key) => (key.length % 2 === 0 ? { kept: key } : { lost: key })).toReversed() }); }],
  ["indexes", /^RangeError: .* at most 32 indexes/, ({ db, many }) => db.collection("other", { indexes: Object.fromEntries(many(320, (name) => [name, { fields: [name] }])) })],
  ["fields of an index", /^RangeError: .* from 1 to 16/, ({ db, many }) => db.collection("other", { indexes: { a: { fields: many(160, String) } } })],
  ["fields with each", /^RangeError: .* only one may have it/, ({ db, many }) => db.collection("other", { indexes: { a: { fields: many(10, (path) => ({ path, each: true })) } } })],
  ["paths of where", /^RangeError: .* from 0 to 16/, ({ db, many }) => db.collection("other", { indexes: { a: { fields: ["a"], where: Object.fromEntries(many(160, (path) => [path, 1])) } } })],
  ["migrations", /^RangeError: .* from 0 to 4096/, ({ db, many }) => db.collection("other", { migrations: many(40_960, (name) => ({ name, change: (record) => record })) })],
  ["records in a page", /^RangeError: .* from 1 to 10000/, ({ posts }) => posts.page({ limit: 100_000 })],
  ["records in a batch", /^RangeError: .* at most 10000/, ({ posts, many }) => posts.batch(many(100_000, (key) => ({ key, value: {} })))],
  ["bytes in a batch of records", WRITES, ({ posts, many, text, MIB }) => posts.batch(many(320, (key) => ({ key, value: { body: text(MIB) } })))],
  ["records that a transaction does not await", WRITES, ({ db, posts, loop, text }) => db.transaction((tx) => loop(32_000, (key) => tx.in(posts).put(key, { body: text(10_000) })))],

  ["a queue's name", /^RangeError: .* followed by up to 199/, ({ db, text }) => db.queue(text(2000))],
  ["a job's id", /^RangeError: .* 1 to 256 characters/, ({ mail, text }) => mail.add(1, { id: text(2560) })],
  ["a job's data", VALUE, ({ mail, text, MIB }) => mail.add({ body: text(160 * MIB) })],
  ["a job's priority", /^RangeError: .* from -100 to 100/, ({ mail }) => mail.add(1, { priority: 1000 })],
  ["jobs that a transaction does not await", WRITES, ({ db, mail, loop, text }) => db.transaction((tx) => loop(32_000, () => tx.in(mail).add(text(10_000))))],
  ["jobs whose refusal a transaction catches", WRITES, ({ db, mail, loop, text, MIB }) => db.transaction(async (tx) => { try { loop(320, () => tx.in(mail).add(text(MIB))); } catch { await tx.get("a"); } })],
  ["jobs in a page", /^RangeError: .* from 1 to 10000/, ({ mail }) => mail.list("waiting", { limit: 100_000 })],
  ["a worker's concurrency", /^RangeError: .* from 1 to 1000,/, ({ mail }) => mail.work(() => {}, { concurrency: 10_000 })],
  ["a schedule's name", /^RangeError: .* 1 to 200 characters/, ({ mail, text }) => mail.schedule(text(2000), { everyMs: 1000 })],
  ["a job's result", /^ERR_HOLDFAST_JOB_FAILED: .* at most 1048576 bytes/, async ({ fresh, text, MIB }) => { const queue = await (await fresh()).queue("a", { keepCompleted: { count: 1 } }); queue.work(() => text(10 * MIB)); await queue.waitUntilFinished((await queue.add(1)).id); }],
  ["a job's progress", /^ERR_HOLDFAST_JOB_FAILED: .* at most 8192 bytes/, async ({ fresh, text }) => { const queue = await (await fresh()).queue("a", { attempts: 1, keepCompleted: { count: 1 } }); queue.work((job) => job.updateProgress(text(81_920))); await queue.waitUntilFinished((await queue.add(1)).id); }],

  ["an object's name", /^RangeError: .* 1 to 1024 bytes/, ({ files, text }) => files.put(text(10_240), "a")],
  ["an object's content type", /^RangeError: .* 1 to 255 bytes/, ({ files, text }) => files.put("a", "a", { contentType: text(10_240) })],
  ["a store's name", /^RangeError: .* 1 to 128 bytes/, ({ db, text }) => db.objects(text(1280))],
  ["stores", /^ERR_HOLDFAST_OBJECT_LIMIT: .* at most 512 stores/, async ({ fresh, inTurn }) => { const db = await fresh(); await inTurn(5120, (name) => db.objects(name)); }],
  ["the limit of a store", /^ERR_HOLDFAST_OBJECT_STORE_FULL: .* exceed the store's limit/, async ({ db, MIB }) => (await db.objects("small", { limitBytes: MIB })).put("a", new Uint8Array(10 * MIB))],
  ["an object that is read whole", /^ERR_HOLDFAST_OBJECT_LIMIT: .* more than 2 GiB/, async ({ volume, sparseOrigin, MIB }) => (await volume.objects("cache", { origin: await sparseOrigin(20_480 * MIB) })).read("a")],
  ["an object that is fetched in advance", /^ERR_HOLDFAST_OBJECT_STORE_FULL: .* the cache's limit is 16777216/, async ({ volume, sparseOrigin, MIB }) => (await volume.objects("small-cache", { origin: await sparseOrigin(160 * MIB), limitBytes: 16 * MIB })).warm("a")],
  ["the certificates of an origin", /^ERR_HOLDFAST_ORIGIN_DENIED: .* more than 4 MiB/, async ({ volume, sparseOrigin, httpOrigin, unusedAddress, MIB }) => (await volume.objects("trusting", { origin: httpOrigin(unusedAddress, { caFile: `${await sparseOrigin(40 * MIB)}/a` }) })).read("a")],
  ["open objects", /^ERR_HOLDFAST_OBJECT_LIMIT: .* 32768 open objects/, async ({ fresh, inTurn, many }) => { const files = await (await fresh()).objects("a"); await files.put("a", new Uint8Array(1000)); const kept: unknown[] = []; await inTurn(1280, async () => kept.push(await Promise.all(many(256, () => files.open("a"))))); }],

  ["a text for Socket.IO", VALUE, ({ emitting, text, MIB }) => emitting((io) => io.serverSideEmit("a", text(160 * MIB)))],
  ["bytes for Socket.IO", VALUE, ({ emitting, MIB }) => emitting((io) => io.emit("a", new Uint8Array(160 * MIB)))],
  ["messages of Socket.IO that wait", PENDING, ({ emitting, loop, text, MIB }) => emitting((io) => loop(880, () => io.serverSideEmit("a", text(MIB))))],

  ["a key of Level", KEY, ({ level, text }) => level.put(text(10_240), "a")],
  ["a value of Level", VALUE, ({ level, text, MIB }) => level.put("a", text(160 * MIB))],
  ["a chained batch of Level", WRITES, ({ level, loop, text, MIB }) => { const batch = level.batch(); loop(320, (key) => batch.put(key, text(MIB))); return batch.write(); }],

  ["a value of a volume", SHORT_VALUE, async ({ volume, MIB }) => (await volume.dataset()).put("a", new Uint8Array(10 * MIB))],
  ["a value of a small volume", /^ERR_HOLDFAST_VALUE_TOO_LONG: a value has at most 102400 bytes/, async ({ freshVolume, MIB }) => (await (await freshVolume(16 * MIB)).dataset()).put("a", new Uint8Array(MIB))],
  ["a batch of a small volume", /^ERR_HOLDFAST_TRANSACTION_TOO_LARGE: a transaction takes at most \d{6,7} bytes/, async ({ freshVolume, many, text, MIB }) => (await (await freshVolume(16 * MIB)).dataset()).batch(many(11_000, (key) => ({ key, value: text(1000) })))],
  ["a batch of a volume's dataset", WRITES, async ({ volume, many, text }) => (await volume.dataset()).batch(many(32_000, (key) => ({ key, value: text(10_000) })))],
  ["a batch of a volume", WRITES, async ({ volume, many, text }) => { const dataset = (await volume.dataset()).as(); await volume.batch(many(32_000, (key) => ({ dataset, key, value: text(10_000) }))); }],
  ["a transaction of a volume", WRITES, async ({ volume, loop, text }) => (await volume.dataset()).transaction(async (tx) => loop(320_000, (key) => tx.put(key, text(1000))))],
  ["waiting writes of a volume", /^ERR_HOLDFAST_COMMIT_QUEUE_FULL: .* 67108864/, async ({ volume, many, MIB }) => { const [items, value] = [await volume.createDataset("flooded"), new Uint8Array(MIB / 2)]; await Promise.all(many(1280, () => items.put("a", value))); }],
  ["holds of a snapshot", /^ERR_HOLDFAST_SNAPSHOT_LIMIT: .* 16 holds/, async ({ volume, inTurn }) => { const items = await volume.createDataset("held"); await items.snapshot("a"); await inTurn(160, (tag) => items.hold("a", tag)); }],
  ["temporary snapshots", /^ERR_HOLDFAST_SNAPSHOT_LIMIT: .* at most 256 snapshots/, async ({ freshVolume, inTurn, MIB }) => { const volume = await freshVolume(64 * MIB); const items = await volume.dataset(); await inTurn(256, (name) => items.snapshot(name)); const backups = new AsyncDisposableStack(); await inTurn(160, () => backups.adopt(volume.backup()[Symbol.asyncIterator](), async (chunks) => void (await chunks.return?.())).next()).finally(() => backups.disposeAsync()); }],
  ["datasets in a backup", /^RangeError: a backup covers at most 10000 datasets/, async ({ freshVolume, inTurn, many, MIB }) => { const volume = await freshVolume(64 * MIB); await inTurn(10, async (round) => { await inTurn(100, (wave) => Promise.all(many(100, (name) => volume.createDataset(round + wave + name)))); for await (const chunk of volume.backup()) void chunk; }); }],
  ["a hold's tag", /^RangeError: .* 1 to 160/, async ({ volume, text }) => (await volume.dataset()).hold("a", text(1600))],
  ["bookmarks", /^ERR_HOLDFAST_SNAPSHOT_LIMIT: .* 1024 bookmarks/, async ({ volume, inTurn }) => { const items = await volume.createDataset("marked"); await items.snapshot("a"); await inTurn(10_240, (name) => items.bookmark("a", name)); }],
  ["properties of a dataset", /^RangeError: .* at most 32 are allowed/, async ({ volume, many }) => (await volume.dataset()).setProperties({ user: Object.fromEntries(many(320, (name) => [name, "a"])) })],
  ["a property's text", /^RangeError: .* more than 1024 bytes/, async ({ volume, text }) => (await volume.dataset()).setProperties({ user: { a: text(10_240) } })],
  ["a property's name", /^RangeError: .* 1 to 128 letters/, async ({ volume, text }) => (await volume.dataset()).setProperties({ user: { [text(1280)]: "a" } })],
  ["datasets in one snapshot", /^RangeError: .* at most 10000 names/, ({ volume, many }) => volume.snapshot(many(100_000, String), "a")],
  ["locks that a caller holds", /^RangeError: .* at most 1024 locks/, ({ volume, many }) => volume.lock("a", { holding: many(10_240, () => 1n) })],
  ["the path of a socket", /^ERR_HOLDFAST_ADDRESS_INVALID: .* a path of 1 to 107 bytes/, async ({ freshVolume, sparseOrigin, text, MIB }) => freshVolume(16 * MIB, { listen: `unix:${await sparseOrigin(0)}/${text(1070)}` })],
  ["the drain of a fence", /^ERR_HOLDFAST_FENCE_SETUP: .* from 1 to 120/, ({ freshVolume, MIB }) => freshVolume(16 * MIB, { fence: "reservations?drain=1200" })],
  ["connections to an NBD server", /^ERR_HOLDFAST_DEVICE_OPEN: .* connections must be 1 to 16/, async ({ openVolume, sparseOrigin }) => openVolume(`nbd+unix:///a?socket=${await sparseOrigin(0)}/socket&connections=160`)],
  ["a key file for NBD", /^ERR_HOLDFAST_DEVICE_OPEN: .* 1 MiB/, async ({ openVolume, sparseOrigin, MIB }) => { const folder = await sparseOrigin(10 * MIB); await openVolume(`nbds+unix://a@/a?socket=${folder}/socket&tls-psk-file=${folder}/a`); }],

  ["a client's key", KEY, async ({ client, text }) => (await client.dataset()).put(text(10_240), "a")],
  ["a client's value", SHORT_VALUE, async ({ client, text, MIB }) => (await client.dataset()).put("a", text(10 * MIB))],
  ["changes in a client's batch", CHANGES, async ({ client, many }) => (await client.dataset()).batch(many(81_920, (key) => ({ key, value: "a" })))],
  ["bytes in a client's batch", WRITES, async ({ client, many, text, MIB }) => (await client.dataset()).as().batch(many(320, (key) => ({ key, value: text(MIB / 2) })))],
  ["changes in a client's transaction", CHANGES, async ({ client, loop }) => (await client.dataset()).transaction(async (tx) => loop(81_920, (key) => tx.put(key, "a")))],
  ["an endless transaction of a client", CHANGES, async ({ client, loop }) => (await client.dataset()).transaction(async (tx) => loop(Infinity, (key) => tx.put(key, "a")))],
  ["a client's transaction that catches its refusal", CHANGES, async ({ client, loop }) => (await client.dataset()).transaction(async (tx) => { try { loop(81_920, (key) => tx.put(key, "a")); } catch { await tx.get("key0"); } })],
  ["bytes in a client's transaction", WRITES, async ({ client, loop, text, MIB }) => (await client.dataset()).transaction(async (tx) => loop(320, (key) => tx.put(key, text(MIB / 2))))],
  ["bytes that a client's transaction reads", /^ERR_HOLDFAST_CLIENT_LIMIT: .* 16777216 bytes in the .* of one client/, async ({ client, volume, inTurn, MIB }) => { const own = await volume.createDataset("read"); await inTurn(20, (key) => own.put(key, new Uint8Array(MIB))); await (await client.dataset("read")).transaction((tx) => inTurn(160, (key) => tx.get(key))); }],
  ["bytes that the transactions of all clients read", /^ERR_HOLDFAST_CLIENT_LIMIT: .* 134217728 bytes in the .* of all clients/, async ({ otherClient, volume, inTurn, MIB }) => { const own = await volume.createDataset("read-by-all"); await inTurn(15, (key) => own.put(key, new Uint8Array(MIB))); const end = Promise.withResolvers<void>(); await inTurn(86, async () => { const items = await (await otherClient()).dataset("read-by-all"); await new Promise((resolve, reject) => items.transaction(async (tx) => { resolve(await inTurn(15, (key) => tx.get(key))); await end.promise; }).catch(reject)); }).finally(end.resolve); }],
  ["sessions of a key", SESSIONS, ({ otherClient, inTurn }) => inTurn(40, () => otherClient("rare"))],
  ["open scans of all clients", /^ERR_HOLDFAST_CLIENT_LIMIT: .* 176 open scans/, async ({ client, volume, many }) => { await (await volume.createDataset("scanned")).batch(many(2000, (key) => ({ key, value: "a" }))); const items = await client.dataset("scanned"); const scans = many(2560, () => items.scan()); await Promise.all(scans.map((scan) => scan.next())).finally(() => scans.map((scan) => scan.return())); }],
  ["uploads of all clients", /^ERR_HOLDFAST_CLIENT_LIMIT: .* 64 uploads/, async ({ otherClient, inTurn, loop, MIB }) => { const end = Promise.withResolvers<void>(); const stop = new AbortController(); async function* source() { yield new Uint8Array(MIB / 2); await end.promise; } await inTurn(160, async (client) => { stop.signal.throwIfAborted(); const files = await (await otherClient()).objects("uploads"); loop(4, (name) => files.put(client + name, source(), { signal: stop.signal }).catch((error: unknown) => stop.abort(error))); }).finally(end.resolve); }],
  ["a client's watches", /^ERR_HOLDFAST_CLIENT_LIMIT: .* 32 watches/, async ({ client, many }) => { const items = await client.dataset(); await Promise.all(many(320, () => items.watch().ready)); }],
  ["a client's locks", /^ERR_HOLDFAST_LOCK_TABLE_FULL: .* table is full/, ({ client, many }) => Promise.all(many(2560, (name) => client.lock(name)))],
  ["a client's open objects", /^ERR_HOLDFAST_CLIENT_LIMIT: .* 256/, async ({ client, many }) => { const files = await client.objects("a"); await files.put("a", new Uint8Array(1000)); await Promise.all(many(2560, () => files.open("a"))); }],
  // Each client stays below its own limit of 256.
  ["locks that all clients request", /^ERR_HOLDFAST_LOCK_TABLE_FULL: .* table is full/, async ({ volume, otherClient, many }) => { const held = await volume.lock("wanted"); const clients = await Promise.all(many(128, () => otherClient())); const stop = new AbortController(); await Promise.all(clients.flatMap((client) => many(240, () => client.lock("wanted", { signal: stop.signal })))).finally(() => { stop.abort(); return held.release(); }); }],
  ["a client's lease", /^RangeError: .* from 100 to 60000/, ({ connect, unusedAddress, text }) => connect(unusedAddress.replace("https:", "tls:"), { key: `a:${text(32)}`, lockLeaseMs: 600_000 })],

  // The server is the first member.
  ["members", /^ERR_HOLDFAST_OPERATION_REFUSED: the volume has 1024 members/, async ({ crowd }) => { const { run, hasAtMost } = await crowd(); await run(({ tenfold, join }) => tenfold(1024, async (number) => number === 0 || join())).finally(() => hasAtMost({ members: 1024 })); }],
  ["sessions of a member", SESSIONS, async ({ crowd }) => { const { run, hasAtMost } = await crowd(); await run(({ tenfold, connect }) => tenfold(4096, (number) => connect(number % 40))).finally(() => hasAtMost({ sessions: 4096 })); }],
  // Each member stays within its own limit of 100,000. The server's heap is full long before 1,048,576.
  ["locks of all processes", LOCKS, async ({ crowd }) => (await crowd()).run(async ({ join, numbers }) => { for (const member of numbers(105)) { const volume = await join(); for (const wave of numbers(100)) await Promise.all(numbers(1000).map((name) => volume.lock(`${member}/${wave}/${name}`))); } })],
  // A member with a small heap reaches its limit for all clients first. So here the client has the small heap.
  ["a client's open scans", /^ERR_HOLDFAST_CLIENT_LIMIT: .* 256 open scans of one client/, async ({ crowd, many }) => { const { volume, clientOfOther } = await crowd(); await (await volume.createDataset("scanned")).batch(many(2000, (key) => ({ key, value: "a" }))); const items = await (await clientOfOther()).dataset("scanned"); const scans = many(2560, () => items.scan()); await Promise.all(scans.map((scan) => scan.next())).finally(() => scans.map((scan) => scan.return())); }],
  // Batches that the member has taken may pass its limit of waiting writes, which has its own row.
  ["bytes in the unanswered calls of all clients", /^ERR_HOLDFAST_CLIENT_LIMIT: .* 134217728 bytes in the requests of all clients/, async ({ crowd }) => (await crowd()).run(async ({ connect, numbers, MIB }) => { const [value, witness, stop] = [new Uint8Array(MIB), await (await connect(0)).dataset(), new AbortController()]; const batches: Promise<void>[] = []; for (const group of numbers(8)) { if (stop.signal.aborted) break; const datasets = await Promise.all(numbers(11).map(async () => (await connect(0)).dataset())); batches.push(...datasets.map((items, client) => items.batch(numbers(15).map((key) => ({ key: `${group}/${client}/${key}`, value })), { signal: stop.signal }).catch((error: { code?: string }) => { if (error.code !== "ERR_HOLDFAST_COMMIT_QUEUE_FULL") stop.abort({ error, prefix: `${group}/${client}/` }); }))); } await Promise.all(batches); const { error, prefix } = stop.signal.reason; if ((await witness.count({ prefix })) === 0) throw error; })],

  ["owners of ephemeral items", /^RangeError: .* fewer than 65536 owners/, async ({ volume, inTurn, many }) => { const items = await volume.createDataset("owned"); const owners: AsyncDisposable[] = []; await inTurn(2560, (prefix) => { const wave = many(256, () => volume.itemOwner()); owners.push(...wave); return Promise.all(wave.map((ephemeral, index) => items.put(`${prefix}/${index}`, "a", { ephemeral }))); }).finally(() => Promise.all(owners.map((owner) => owner[Symbol.asyncDispose]()))); }],
];

/** Thousands of members or sessions take minutes to arrive on a busy machine. */
const ROW_MS = 900_000;

describe.concurrent.each([0, 1])("process %i", (part) => {
  let folder: string | undefined;
  let child: Child<string, string> | undefined;

  afterAll(async () => {
    await child?.stop("SIGKILL");
    if (folder !== undefined) await rm(folder, { recursive: true });
  });

  const rows = ROWS.filter((_, index) => index % 2 === part);
  test.for(rows)(
    "%s",
    { concurrent: false, timeout: ROW_MS },
    async ([_limit, refusal, call], { expect }) => {
      folder ??= await mkdtemp(join(tmpdir(), "holdfast-limits-"));
      // The process serves the next row too, unless this one ends it.
      child ??= startModule(
        new URL("beyond-limits.mjs", import.meta.url),
        [HOLDFAST, await mkdtemp(join(folder, "stage-")), JSON.stringify(timeOptions())],
        { flags: ["--max-old-space-size=256", "--no-warnings"] },
      );
      const answer = await child.ask(String(call)).catch((error: unknown) => {
        child = undefined;
        throw error;
      });

      expect(answer).toMatch(refusal);
    },
  );
});
