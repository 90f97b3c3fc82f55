import { afterAll, expect, test } from "vitest";
import { removeMemoryDevice } from "@holdfast/block-device";
import * as holdfast from "holdfast";
import { argument, callsOf, optionsOf, type PublicCall, testRefusals } from "./wrong-arguments.ts";

const URL = "memory:public-calls?size=64M";
await holdfast.makeVolume(URL);
const volume = await holdfast.openVolume(URL);
const dataset = await volume.dataset();
await dataset.snapshot("monday");
const monday = dataset.at("monday");
const store = await volume.objects("store");
const stored = await store.put("name", "bytes");
const object = await store.open("name");
const db = await holdfast.open(":memory:");
const queue = await db.queue("queue");

afterAll(async () => {
  await db.close();
  await volume.close();
  removeMemoryDevice("public-calls");
});

const key = argument("key", "key", "text", "bytes");
const value = argument("value", "value", "text", "bytes");
const signal = argument("signal", undefined, "undefined", "signal");
const url = argument("url", "memory:another?size=64M", "text");
const name = argument("name", "name", "text", "undefined");

const lockName = argument("name", "name", "text");
const options = argument("options", {}, "undefined", "object");

const snapshotName = argument("snapshot", "monday", "text");
const tag = argument("tag", "job", "text");
const span = argument("options", { to: "monday" }, "object");

/** What users get from other calls, and do not make. */
const NOT_CALLED = {
  isHoldfastError: "it takes anything",
  Volume: "openVolume makes it",
  Dataset: "Volume.dataset makes it",
};

const calls: Readonly<Record<string, PublicCall>> = {
  openVolume: { call: holdfast.openVolume, arguments: [url, options] },
  open: { call: holdfast.open, arguments: [argument("location", URL, "text"), options] },
  makeVolume: { call: holdfast.makeVolume, arguments: [url, options] },
  restoreVolume: {
    call: holdfast.restoreVolume,
    arguments: [argument("source", volume.backup()), url, options],
  },
  verifyBackup: { call: holdfast.verifyBackup, arguments: [argument("source", volume.backup()), options] },
  "Volume.backup": {
    call: (given?: holdfast.BackupOptions) => volume.backup(given).next(),
    arguments: [options],
  },
  checkVolume: { call: holdfast.checkVolume, arguments: [url, options] },
  renewTerms: { call: holdfast.renewTerms, arguments: [url, options] },
  httpOrigin: {
    call: holdfast.httpOrigin,
    arguments: [argument("url", "http://127.0.0.1/", "text"), options],
  },
  s3Origin: { call: holdfast.s3Origin, arguments: [argument("url", "s3://bucket", "text"), options] },
  directoryOrigin: {
    call: holdfast.directoryOrigin,
    arguments: [argument("path", "files", "text"), options],
  },
  volumeOrigin: {
    call: (...given: [string, string]) => holdfast.volumeOrigin(...given),
    arguments: [url, argument("store", "store", "text")],
  },
  openOrigin: { call: holdfast.openOrigin, arguments: [argument("address", "files", "text"), options] },
  createStatusHandler: {
    call: holdfast.createStatusHandler,
    arguments: [argument("volume", volume, "function"), options],
  },
  createObjectHandler: {
    call: holdfast.createObjectHandler,
    arguments: [argument("volume", volume), options],
  },
  connect: {
    call: holdfast.connect,
    arguments: [
      argument("address", "tls://127.0.0.1:0", "text"),
      argument("options", { key: holdfast.makeClientKey("a") }),
    ],
  },
  makeClientKey: { call: holdfast.makeClientKey, arguments: [argument("name", "a", "text")] },
  "Volume.serveClients": {
    call: volume.serveClients.bind(volume),
    arguments: [argument("options", { listen: "tls://127.0.0.1:0", clients: [] })],
  },
  connectToMember: {
    call: holdfast.connectToMember,
    arguments: [url, argument("socket", "unix:/nowhere", "text"), options],
  },
  "Volume.dataset": { call: volume.dataset.bind(volume), arguments: [name, options] },
  "Volume.createDataset": {
    call: volume.createDataset.bind(volume),
    arguments: [argument("name", "other", "text"), options],
  },
  "Volume.datasetInfos": { call: volume.datasetInfos.bind(volume), arguments: [options] },
  "Volume.statfs": { call: volume.statfs.bind(volume), arguments: [options] },
  "Dataset.info": { call: dataset.info.bind(dataset), arguments: [options] },
  "Dataset.setProperties": {
    call: dataset.setProperties.bind(dataset),
    arguments: [argument("properties", {}, "object"), options],
  },
  "Dataset.promote": { call: dataset.promote.bind(dataset), arguments: [options] },
  "Dataset.allocateIds": {
    call: dataset.allocateIds.bind(dataset),
    arguments: [argument("count", 1, "count"), options],
  },
  "Volume.renameDataset": {
    call: volume.renameDataset.bind(volume),
    arguments: [argument("name", "other", "text"), argument("newName", "new", "text"), options],
  },
  "Volume.destroyDataset": {
    call: volume.destroyDataset.bind(volume),
    arguments: [argument("name", "other", "text"), options],
  },
  "Volume.transaction": {
    call: volume.transaction.bind(volume),
    arguments: [argument("run", () => Promise.resolve(), "function"), options],
  },
  "Volume.batch": {
    call: volume.batch.bind(volume),
    arguments: [argument("changes", [], "array"), options],
  },
  "Volume.datasets": { call: volume.datasets.bind(volume), arguments: [options] },
  "Volume.status": { call: volume.status.bind(volume), arguments: [options] },
  "Volume.overview": { call: volume.overview.bind(volume), arguments: [options] },
  "Volume.space": { call: volume.space.bind(volume), arguments: [options] },
  "Volume.check": { call: volume.check.bind(volume), arguments: [options] },
  "Volume.repair": { call: volume.repair.bind(volume), arguments: [options] },
  "Volume.grow": { call: volume.grow.bind(volume), arguments: [options] },
  "Volume.fence": {
    call: volume.fence.bind(volume),
    arguments: [argument("rid", 1n, "bigint"), argument("options", { operator: "test" }, "object")],
  },
  "Volume.tune": {
    call: volume.tune.bind(volume),
    arguments: [argument("change", { votes: 1, force: true }, "object"), options],
  },
  "Volume.lock": { call: volume.lock.bind(volume), arguments: [lockName, options] },
  "Volume.tryLock": { call: volume.tryLock.bind(volume), arguments: [lockName, options] },
  "Volume.leader": { call: volume.leader.bind(volume), arguments: [lockName, options] },
  "Volume.locks": { call: volume.locks.bind(volume), arguments: [options] },
  "Volume.objects": { call: volume.objects.bind(volume), arguments: [lockName, options] },
  "Volume.objectStores": { call: volume.objectStores.bind(volume), arguments: [options] },
  "Volume.endpoint": { call: volume.endpoint.bind(volume), arguments: [options] },
  "Volume.dropObjectStore": { call: volume.dropObjectStore.bind(volume), arguments: [lockName, options] },
  objectReference: {
    call: holdfast.objectReference,
    arguments: [argument("store", "store", "text"), argument("object", stored)],
  },
  parseObjectReference: {
    call: holdfast.parseObjectReference,
    arguments: [argument("value", new Uint8Array(1), "bytes")],
  },
  "Volume.close": { call: volume.close.bind(volume), arguments: [options] },
  "Dataset.get": { call: dataset.get.bind(dataset), arguments: [key, options] },
  "Dataset.getMany": {
    call: dataset.getMany.bind(dataset),
    arguments: [argument("keys", [], "array"), options],
  },
  "Dataset.view": {
    call: dataset.view.bind(dataset),
    arguments: [key, argument("read", () => undefined, "function"), options],
  },
  "Volume.snapshot": {
    call: volume.snapshot.bind(volume),
    arguments: [argument("datasets", ["main"]), lockName, options],
  },
  "Dataset.snapshot": { call: dataset.snapshot.bind(dataset), arguments: [lockName, options] },
  "Dataset.snapshots": { call: dataset.snapshots.bind(dataset), arguments: [options] },
  "Dataset.destroySnapshot": { call: dataset.destroySnapshot.bind(dataset), arguments: [lockName, options] },
  "Dataset.bookmark": { call: dataset.bookmark.bind(dataset), arguments: [snapshotName, lockName, options] },
  "Dataset.bookmarks": { call: dataset.bookmarks.bind(dataset), arguments: [options] },
  "Dataset.destroyBookmark": { call: dataset.destroyBookmark.bind(dataset), arguments: [lockName, options] },
  "Dataset.hold": { call: dataset.hold.bind(dataset), arguments: [snapshotName, tag, options] },
  "Dataset.release": { call: dataset.release.bind(dataset), arguments: [snapshotName, tag, options] },
  "Dataset.at": { call: dataset.at.bind(dataset), arguments: [snapshotName, options] },
  "Dataset.changes": { call: dataset.changes.bind(dataset), arguments: [span] },
  "Dataset.changePages": { call: dataset.changePages.bind(dataset), arguments: [span] },
  "Dataset.watch": {
    call: (given?: holdfast.WatchOptions) => dataset.watch(given).ready,
    arguments: [options],
  },
  "Dataset.estimateChanges": { call: dataset.estimateChanges.bind(dataset), arguments: [span] },
  "Snapshot.get": { call: monday.get.bind(monday), arguments: [key, options] },
  "Snapshot.getMany": {
    call: monday.getMany.bind(monday),
    arguments: [argument("keys", [], "array"), options],
  },
  "Snapshot.scan": { call: monday.scan.bind(monday), arguments: [options] },
  "Snapshot.pages": { call: monday.pages.bind(monday), arguments: [options] },
  "Snapshot.info": { call: monday.info.bind(monday), arguments: [options] },
  "Dataset.rollback": {
    call: dataset.rollback.bind(dataset),
    arguments: [argument("snapshot", "monday", "text"), options],
  },
  "Dataset.clone": {
    call: dataset.clone.bind(dataset),
    arguments: [argument("snapshot", "monday", "text"), argument("newName", "twin", "text"), options],
  },
  "Dataset.tryGet": { call: dataset.tryGet.bind(dataset), arguments: [key] },
  "Dataset.tryGetMany": {
    call: dataset.tryGetMany.bind(dataset),
    arguments: [argument("keys", [], "array")],
  },
  "Dataset.put": { call: dataset.put.bind(dataset), arguments: [key, value, options] },
  "Dataset.as": {
    call: dataset.as.bind(dataset),
    arguments: [argument("encoding", "json", "text", "undefined")],
  },
  "Dataset.lifetime": { call: dataset.lifetime.bind(dataset), arguments: [key, options] },
  "Dataset.increment": {
    // The step may be negative, which no kind here allows: the tests of counters give it wrong values.
    call: (counter: string, given: object) => dataset.increment(counter, 1, given),
    arguments: [key, options],
  },
  "Dataset.compareAndSet": {
    call: dataset.compareAndSet.bind(dataset),
    arguments: [
      key,
      argument("expected", "old", "text", "bytes", "undefined"),
      argument("value", "new", "text", "bytes", "undefined"),
      options,
    ],
  },
  "Dataset.count": { call: dataset.count.bind(dataset), arguments: [options] },
  "Dataset.deleteRange": {
    call: dataset.deleteRange.bind(dataset),
    arguments: [argument("options", { prefix: "none" })],
  },
  "Dataset.delete": { call: dataset.delete.bind(dataset), arguments: [key, options] },
  "Dataset.batch": {
    call: dataset.batch.bind(dataset),
    arguments: [argument("changes", [], "array"), options],
  },
  "Dataset.transaction": {
    call: dataset.transaction.bind(dataset),
    arguments: [argument("run", () => Promise.resolve(), "function"), options],
  },
  "Dataset.scan": { call: dataset.scan.bind(dataset), arguments: [options] },
  "Dataset.pages": { call: dataset.pages.bind(dataset), arguments: [options] },
};

testRefusals(calls);

const open = (given: object): unknown => holdfast.openVolume(URL, given);
const replaces = argument("replaces", "name", "text", "undefined");
const make = (given: object): unknown => holdfast.makeVolume("memory:another?size=64M", given);
const renew = (given: object): unknown => holdfast.renewTerms(URL, given);
const fence = (given: object): unknown => volume.fence(1n, { operator: "test", ...given });
const tune = (given: object): unknown => volume.tune({ votes: 1, force: true, ...given });
const scan = (given: object): unknown => dataset.scan(given);
const change = (given: object): unknown => dataset.batch([{ key: "first" }, { key: "key", ...given }]);
const write = (...given: [string, string]): unknown =>
  dataset.transaction((transaction) => Promise.resolve(transaction.put(...given)));

testRefusals({
  ...optionsOf("openVolume", open, [
    argument("listen", false, "text", "undefined"),
    argument("log", undefined, "undefined"),
    argument("fsid", 1n, "bigint", "undefined"),
    argument("name", "name", "text", "undefined"),
    argument("timing", { courtesyMs: 0 }, "object", "undefined"),
    argument("lockLeaseMs", 5000, "undefined"),
    argument("votes", 1, "count", "undefined"),
    argument("fence", "none", "text", "undefined"),
    argument("fenceAgent", "/bin/true", "text", "undefined"),
    argument("cacheBytes", 1 << 20, "count", "undefined"),
    argument("longValues", true, "boolean", "undefined"),
    argument("usesPageCache", true, "boolean", "undefined"),
    argument("oneHost", true, "boolean", "undefined"),
    argument("keepsAlive", true, "boolean", "undefined"),
    argument("usesServerThread", true, "boolean", "undefined"),
    argument("usesTelemetry", true, "boolean", "undefined"),
    argument("readOnly", false, "boolean", "undefined"),
    argument("isReadOnly", false, "boolean", "undefined"),
    argument("pollMaxUs", 0, "count", "fraction", "undefined"),
    argument("openTimeoutMs", 60_000, "count", "fraction", "undefined"),
    argument("onLost", () => undefined, "function", "undefined"),
    signal,
  ]),
  ...optionsOf("Queue.work", (given) => queue.work(() => {}, given), [replaces]),
  ...optionsOf("Database.watch", (given) => db.watch(given), [replaces]),
  ...optionsOf("Database.leader", (given) => db.leader("name", given), [replaces]),
  ...optionsOf("makeVolume", make, [
    argument("sizeBytes", 1n, "count", "bigint", "undefined"),
    argument("label", "", "text", "undefined"),
    argument("votes", 1, "count", "undefined"),
    argument("force", true, "boolean", "undefined"),
    argument("isForced", true, "boolean", "undefined"),
    argument("onProgress", () => undefined, "function", "undefined"),
  ]),
  ...optionsOf("renewTerms", renew, [
    argument("fenced", new Set(), "undefined"),
    argument("fenceAgent", undefined, "undefined"),
    signal,
  ]),
  ...optionsOf("Volume.fence", fence, [
    argument("operator", "test", "text"),
    argument("force", true, "boolean", "undefined"),
    argument("isForced", true, "boolean", "undefined"),
    signal,
  ]),
  ...optionsOf("Volume.lock", (given) => volume.lock("name", given), [
    argument("mode", "shared", "undefined"),
    argument("timeoutMs", 1, "count", "fraction", "undefined"),
    argument("holding", [], "undefined"),
    signal,
  ]),
  ...optionsOf("Volume.locks", (given) => volume.locks(given), [
    argument("prefix", "", "text", "undefined"),
    signal,
  ]),
  ...optionsOf("Volume.tune", tune, [
    argument("votes", 1, "count"),
    argument("isForced", true, "boolean", "undefined"),
    argument("force", true, "boolean", "undefined"),
  ]),
  ...optionsOf("Dataset.put", (given) => dataset.put("key", "value", given), [
    argument("expiresMs", 1, "count", "fraction", "undefined"),
    argument("expiresAtMs", 1, "count", "fraction", "undefined"),
    argument("ephemeral", true, "boolean", "undefined"),
    signal,
  ]),
  ...optionsOf("Dataset.scan", scan, [
    argument("from", "a", "text", "bytes", "undefined"),
    argument("to", "b", "text", "bytes", "undefined"),
    argument("prefix", "c", "text", "bytes", "undefined"),
    argument("limit", 1, "count", "undefined"),
    argument("reverse", true, "boolean", "undefined"),
    argument("isReverse", true, "boolean", "undefined"),
    signal,
  ]),
  ...optionsOf("Dataset.changes", (given) => dataset.changes({ to: "monday", ...given }), [
    argument("from", "monday", "text", "undefined"),
    argument("to", "monday", "text"),
    argument("after", "b", "text", "bytes", "undefined"),
    argument("prefix", "c", "text", "bytes", "undefined"),
    argument("limit", 1, "count", "undefined"),
    signal,
  ]),
  ...optionsOf("Volume.grow", (given) => volume.grow(given), [
    argument("sizeBytes", 1, "count", "bigint", "undefined"),
    signal,
  ]),
  ...optionsOf("Volume.space", (given) => volume.space(given), [
    argument("exact", true, "boolean", "undefined"),
    argument("isExact", true, "boolean", "undefined"),
    signal,
  ]),
  ...optionsOf("Dataset.batch", change, [
    argument("key", "key", "text", "bytes"),
    argument("value", "value", "text", "bytes", "undefined"),
  ]),
  "DatasetTransaction.put": { call: write, arguments: [key, value] },
});

const jobId = argument("id", "id", "text");
const rate = { max: 1, durationMs: 1000 };
const keepRules = [
  argument("keepCompleted", { count: 1 }, "undefined"),
  argument("keepFailed", { count: 1 }, "undefined", "boolean"),
];

testRefusals({
  "Queue.waitUntilFinished": { call: queue.waitUntilFinished.bind(queue), arguments: [jobId, options] },
  "Queue.clean": { call: queue.clean.bind(queue), arguments: [argument("state", "failed"), options] },
  "Queue.cancel": { call: queue.cancel.bind(queue), arguments: [jobId, options] },
  "Queue.promote": { call: queue.promote.bind(queue), arguments: [jobId, options] },
  "Queue.updateData": {
    call: (id: string, given: object) => queue.updateData(id, 1, given),
    arguments: [jobId, options],
  },
  "Queue.events": { call: queue.events.bind(queue), arguments: [options] },
  "Queue.limits": { call: queue.limits.bind(queue), arguments: [options] },
  "Queue.setGlobalConcurrency": {
    call: queue.setGlobalConcurrency.bind(queue),
    arguments: [argument("concurrency", 1, "count"), options],
  },
  "Queue.setGlobalRateLimit": {
    call: queue.setGlobalRateLimit.bind(queue),
    arguments: [argument("limit", rate, "object"), options],
  },
  "Queue.removeGlobalConcurrency": { call: queue.removeGlobalConcurrency.bind(queue), arguments: [options] },
  "Queue.removeGlobalRateLimit": { call: queue.removeGlobalRateLimit.bind(queue), arguments: [options] },
  ...optionsOf("Queue.setGlobalRateLimit", (given) => queue.setGlobalRateLimit({ ...rate, ...given }), [
    argument("max", 1, "count"),
    argument("durationMs", 1, "count", "fraction"),
  ]),
  ...optionsOf("Queue.events", (given) => queue.events(given), [
    argument("id", "id", "text", "undefined"),
    signal,
  ]),
  ...optionsOf("Database.queue", (given) => db.queue("queue", given), [
    ...keepRules,
    argument("encoding", "json", "text", "undefined"),
  ]),
  ...optionsOf("Queue.add", (given) => queue.add(1, given), keepRules),
  ...optionsOf("keepCompleted", (given) => queue.add(1, { keepCompleted: given }), [
    argument("count", 1, "count"),
    argument("ageMs", 1, "count", "fraction"),
  ]),
  ...optionsOf("Queue.schedule", (given) => queue.schedule("name", { everyMs: 1000, ...given }), [
    argument("skipIfUnfinished", true, "boolean", "undefined"),
    ...keepRules,
  ]),
  ...optionsOf("DelayedError", (given) => new holdfast.DelayedError({ delayMs: 1, ...given }), [
    argument("delayMs", 1, "count", "fraction"),
  ]),
  ...optionsOf("RateLimitError", (given) => new holdfast.RateLimitError({ delayMs: 1, ...given }), [
    argument("delayMs", 1, "count", "fraction"),
  ]),
});

const source = argument("source", "bytes", "text", "bytes");
const offset = (option: string) => argument(option, 0, "count", "bigint", "undefined");
const text = (option: string) => argument(option, "text", "text", "undefined");

testRefusals({
  "ObjectStore.put": { call: store.put.bind(store), arguments: [lockName, source, options] },
  "ObjectStore.append": { call: store.append.bind(store), arguments: [lockName, source, options] },
  "ObjectStore.stat": { call: store.stat.bind(store), arguments: [lockName, options] },
  "ObjectStore.open": { call: store.open.bind(store), arguments: [lockName, options] },
  "ObjectStore.read": { call: store.read.bind(store), arguments: [lockName, options] },
  "ObjectStore.stream": { call: store.stream.bind(store), arguments: [lockName, options] },
  "ObjectStore.delete": { call: store.delete.bind(store), arguments: [lockName, options] },
  "ObjectStore.warm": { call: store.warm.bind(store), arguments: [lockName, options] },
  "ObjectStore.listFolder": {
    call: store.listFolder.bind(store),
    arguments: [argument("prefix", "", "text"), options],
  },
  "ObjectStore.list": { call: store.list.bind(store), arguments: [options] },
  "ObjectStore.usage": { call: store.usage.bind(store), arguments: [options] },
  "ObjectStore.fill": { call: store.fill.bind(store), arguments: [options] },
  "ObjectStore.cacheStatus": { call: store.cacheStatus.bind(store), arguments: [options] },
  "OpenObject.read": {
    call: object.read.bind(object),
    arguments: [
      argument("offset", 0, "count", "bigint"),
      argument("into", new Uint8Array(1), "bytes"),
      options,
    ],
  },
  ...optionsOf("OpenObject.stream", (given) => object.stream(given), [
    offset("start"),
    offset("end"),
    signal,
  ]),
  ...optionsOf("Volume.objects", (given) => volume.objects("store", given), [
    offset("limitBytes"),
    text("origin"),
    argument("create", true, "boolean", "undefined"),
  ]),
  ...optionsOf("ObjectStore.put", (given) => store.put("name", "", given), [
    offset("size"),
    text("contentType"),
    text("ifVersion"),
    argument("sha256", true, "boolean", "undefined"),
    argument("ifAbsent", true, "boolean", "undefined"),
  ]),
  ...optionsOf("ObjectStore.list", (given) => store.list(given), [
    text("prefix"),
    text("after"),
    argument("limit", 1, "count", "undefined"),
  ]),
});

test("no public call is missing in the lists above", () => {
  const known = new Set([...Object.keys(calls), ...Object.keys(NOT_CALLED)]);

  expect(callsOf({ ...holdfast, Dataset: holdfast.Dataset }).filter((call) => !known.has(call))).toEqual([]);
});
