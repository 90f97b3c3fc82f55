import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import type { Clock } from "@holdfast/environment";
import { Dataset } from "@holdfast/datasets";
import { ScanExpiredError } from "@holdfast/item-store";
import { objectReference } from "@holdfast/object-store";
import { nodeClock } from "@holdfast/platform-node";
import { replicate } from "@holdfast/replication";
import { type Volume, volumeOrigin } from "@holdfast/volume-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { volumePair } from "./volume-pair.ts";

/** A stream of objects brings no snapshot, so any will do. */
const STEP = {
  through: [],
  to: { kind: "snapshot", name: "one", guid: "1", order: 1n, createdMs: 0 },
} as const;

test("an object is sent once, with its version, however many items, datasets and runs name it", async () => {
  const { source, target, run } = await volumePair();
  const bytes = randomBytes(1_500_000);
  const stored = await (
    await source.objects("files")
  ).put("film", bytes, { sha256: true, contentType: "video/mp4" });
  const value = objectReference("files", stored);
  const main = await source.dataset();
  for (const dataset of [main, await source.createDataset("other")])
    await dataset.batch(["a", "b"].map((key) => ({ key, value })));

  const first = await run();
  await main.put("c", value);
  const second = await run();

  expect(first.bytes + second.bytes).toBeLessThan(bytes.length + 2000);
  expect([...first.warnings, ...second.warnings]).toEqual([]);
  const files = await target.objects("files");
  expect(await files.stat("film")).toEqual(stored);
  expect(bytes.equals(await files.read("film"))).toBe(true);
});

test("a large object resumes after each break, more often than a run has attempts, and replaces the old one only when whole", async () => {
  const { source, target, run } = await volumePair();
  await putNamed(source, "film", "old");
  await run();
  const bytes = randomBytes(5_000_000);
  await putNamed(source, "film", bytes);
  await (await source.dataset()).snapshot("new");
  const files = await target.objects("files");
  const sender = await source.endpoint();
  const send = sender.send.bind(sender);
  const sizesAtBreaks: number[] = [];
  sender.send = async function* (...call) {
    let sentBytes = 0;
    for await (const piece of send(...call)) {
      if (sentBytes > 1_100_000) {
        sizesAtBreaks.push((await files.read("film")).length);
        return;
      }
      sentBytes += piece.length;
      yield piece;
    }
  };
  // It passes over the pauses between attempts.
  const clock: Clock = { ...nodeClock, at: (atMs, call) => nodeClock.at(atMs - 2000, call) };
  const receiver = await target.endpoint({ objectPartBytes: 1_048_577 });

  const { outcomes } = await replicate({ source: sender, target: receiver, job: "job", clock, attempts: 2 })
    .result;

  expect(outcomes).toMatchObject([{ state: "replicated" }]);
  expect(sizesAtBreaks.slice(0, 2)).toEqual([3, 3]);
  expect(bytes.equals(await files.read("film"))).toBe(true);
  expect(await target.objectStores()).toMatchObject([{ objectsCount: 1 }]);
});

test("parts that a user has changed are not resumed, and parts that no transfer needs go with the next pruning", async () => {
  const { source, target, run } = await volumePair();
  const [sender, receiver] = [await source.endpoint(), await target.endpoint({ objectPartBytes: 1 << 20 })];
  const bytes = randomBytes(2_500_000);
  const begin = async (name: string): Promise<string> => {
    const { version } = await (await source.objects("files")).put(name, bytes);
    const step = { ...STEP, objects: [{ store: "files", name, version }] };
    const pieces: Buffer[] = [];
    for await (const piece of sender.send("main", step)) pieces.push(Buffer.from(piece));
    await expect(receiver.receive("main", step, Readable.from(pieces.slice(0, -2)))).rejects.toThrow(
      "ends too early",
    );
    return version;
  };
  const [version, unneeded] = [await begin("film"), await begin("unneeded")];
  const files = await target.objects("files");
  await files.append(`.receiving/${version}`, "mine");
  await (await source.objects("files")).delete("unneeded");
  await (await source.dataset()).put("film", objectReference("files", { name: "film", version }));

  await run();
  expect(await files.stat(`.receiving/${unneeded}`)).toBeDefined();
  await run({ keep: "last:1" });

  expect(bytes.equals(await files.read("film"))).toBe(true);
  expect(await files.stat(`.receiving/${unneeded}`)).toBeUndefined();
  expect(await files.stat(`.receiving/${version}`)).toBeDefined();
});

test("more objects than a page has arrive, and those that no item names are counted if they stay behind", async () => {
  const { source, target, run } = await volumePair();
  await Promise.all(
    Array.from({ length: 66 }, (_, index) =>
      putNamed(source, `n/${index}`.padEnd(1000, "."), "x".repeat(index)),
    ),
  );
  for (const name of ["a", "z"]) await (await source.objects("files")).put(name, "unnamed");

  await source.createDataset("users");

  await run({ "skip-store": "files" });
  const { warnings } = await run({ filter: { users: true } });

  expect(await target.objectStores()).toMatchObject([{ objectsCount: 66 }]);
  expect(warnings).toEqual([
    'b.hf lacks 2 objects (first "a" in the store "files"): stores go along only with the dataset main of a whole volume',
  ]);
});

test("a page has at most 256 objects, and the next one goes on behind it", async () => {
  const { source } = await volumePair();
  await source.objects("files");
  const names = Array.from({ length: 260 }, (_, index) => `n/${1000 + index}`);
  const main = await source.dataset();
  await main.batch(
    names.map((name) => ({ key: name, value: objectReference("files", { name, version: "1" }) })),
  );
  const step = { ...STEP, to: { ...STEP.to, guid: (await main.snapshot("one")).guid } };
  const { volume } = await source.endpoint();

  const first = await volume.namedObjects("main", step, undefined);
  const second = await volume.namedObjects("main", step, first.next);

  expect([first, second].map(({ objects }) => objects.map(({ name }) => name))).toEqual([
    names.slice(0, 256),
    names.slice(256),
  ]);
});

test("items whose objects are deleted, replaced or cached arrive with a warning", async () => {
  const { source, run } = await volumePair();
  const files = await source.objects("files");
  for (const name of ["deleted", "replaced"]) await putNamed(source, name, "old");
  await files.delete("deleted");
  await files.put("replaced", "new");
  const cache = await source.objects("cache", { origin: volumeOrigin(files) });
  await (await source.dataset()).put("web", objectReference("cache", await cache.warm("replaced")));

  const { datasets, warnings } = await run();

  expect(datasets).toMatchObject([{ state: "replicated", omittedObjects: [{ reason: "absent", count: 3 }] }]);
  expect(warnings[0]).toContain(
    'a.hf#main names 3 objects (first "deleted" in the store "files") that could not be sent',
  );
});

test("a received object is replaced, but not one that the target's users wrote or promoted", async () => {
  const { source, target, run } = await volumePair();
  const files = await target.objects("files");
  const text = async (name: string): Promise<string> => Buffer.from(await files.read(name)).toString();
  await putNamed(source, "other", "one");
  for (const content of ["one", "two"]) {
    await putNamed(source, "note", content);
    await run();
  }
  await files.append("note", " and mine");
  await putNamed(source, "note", "three");

  expect((await run()).datasets).toMatchObject([
    { state: "failed", snapshotsCount: 0, reason: expect.stringContaining("--skip-taken-objects") },
  ]);
  expect((await run({ "skip-taken-objects": true })).datasets).toMatchObject([
    { state: "replicated", omittedObjects: [{ reason: "taken", count: 1 }] },
  ]);
  await (await target.dataset()).promote();
  await putNamed(source, "other", "two");
  expect((await run()).isGood).toBe(false);
  await run({ target: "b.hf#beside", "skip-taken-objects": true });

  expect([await text("note"), await text("other")]).toEqual(["two and mine", "one"]);
});

test("pruning deletes a received object once nothing names it, and not during a transfer", async () => {
  const { source, target, run } = await volumePair();
  const files = await target.objects("files");
  const night = async (): Promise<readonly string[]> => {
    await run({ keep: "last:2" });
    const names: string[] = [];
    for await (const { name } of files.list()) names.push(name);
    return names;
  };
  await files.put("own", "mine");
  await putNamed(source, "old", "x");
  await (await target.createDataset("local")).put("link", await putNamed(source, "linked", "x"));
  await night();
  await night();
  for (const key of ["old", "linked"]) {
    await (await source.dataset()).delete(key);
    await (await source.objects("files")).delete(key);
  }

  expect(await night()).toEqual(["linked", "old", "own"]);
  const transfer = await target.endpoint();
  await transfer.volume.lackingObjects("next", { sender: "", objects: [] });
  expect(await night()).toEqual(["linked", "old", "own"]);
  await transfer.close();
  expect(await night()).toEqual(["linked", "own"]);
});

test("a run does not fail when another job destroys a snapshot that its sweep is about to read", async () => {
  const { source, target, run } = await volumePair();
  await putNamed(source, "old", "x");
  await run();
  await (await source.dataset()).delete("old");
  const other = await target.createDataset("other");
  await other.snapshot("monday");
  const changePages = Reflect.get(Dataset.prototype, "changePages");
  const reading = vi.spyOn(Dataset.prototype, "changePages").mockImplementation(async function* (
    this: Dataset,
    options,
  ) {
    if (options.to === "monday") await other.destroySnapshot("monday");
    yield* changePages.call(this, options);
  });
  onTestFinished(() => reading.mockRestore());
  const job = { source: "a.hf#main", target: "b.hf#main", keep: "last:1" };

  expect((await run(job)).isGood).toBe(true);
  expect(await target.objectStores()).toMatchObject([{ objectsCount: 1 }]);
  await run(job);
  expect(await target.objectStores()).toMatchObject([{ objectsCount: 0 }]);
});

test.each([
  { expiredCount: 1, objectsCount: 0 },
  { expiredCount: Infinity, objectsCount: 1 },
])(
  "a run does not fail when $expiredCount scans of its sweep expire",
  async ({ expiredCount, objectsCount }) => {
    const { source, target, run } = await volumePair();
    await putNamed(source, "old", "x");
    await run();
    await (await source.dataset()).delete("old");
    await target.createDataset("other");
    const pages = Reflect.get(Dataset.prototype, "pages");
    let leftCount = expiredCount;
    const reading = vi.spyOn(Dataset.prototype, "pages").mockImplementation(async function* (
      this: Dataset,
      options,
    ) {
      if (this.name === "other" && leftCount-- > 0) throw new ScanExpiredError();
      yield* pages.call(this, options);
    });
    onTestFinished(() => reading.mockRestore());

    expect((await run({ source: "a.hf#main", target: "b.hf#main", keep: "last:1" })).isGood).toBe(true);
    expect(await target.objectStores()).toMatchObject([{ objectsCount }]);
  },
);

test("a full target is named, and takes the transfer once it has room", async () => {
  const { source, target, run } = await volumePair();
  const [own, bytes] = [await target.objects("own"), new Uint8Array(22 << 20)];
  await own.put("ballast", bytes);
  await putNamed(source, "film", bytes);

  expect((await run({ attempts: 1 })).datasets).toMatchObject([
    { reason: expect.stringContaining("b.hf is full") },
  ]);
  await own.delete("ballast");
  expect((await run()).isGood).toBe(true);
});

test("a confined side neither reads, lists, compares nor writes the objects of other stores", async () => {
  const { source, target } = await volumePair();
  const { version } = await (await source.objects("payroll")).put("may", "secret");
  const objects = [{ store: "payroll", name: "may", version }];
  const [page, step] = [
    { sender: "", objects },
    { ...STEP, objects },
  ];
  const [sender, receiver] = [
    await source.endpoint({ stores: ["files"] }),
    await target.endpoint({ stores: [] }),
  ];
  const refusal = { code: "ERR_HOLDFAST_REPLICA_STORE" };

  await expect(sender.send("main", step)[Symbol.asyncIterator]().next()).rejects.toMatchObject(refusal);
  await expect(receiver.volume.lackingObjects("main", page)).rejects.toMatchObject(refusal);
  await expect(
    receiver.receive("main", step, (await source.endpoint()).send("main", step)),
  ).rejects.toMatchObject(refusal);

  expect((await sender.volume.storedObjects(undefined)).objects).toEqual([]);
  expect(await sender.volume.lackingObjects(undefined, page)).toEqual({ wanted: objects, taken: [] });
  expect(await target.objectStores()).toEqual([]);
});

async function putNamed(volume: Volume, name: string, content: string | Uint8Array): Promise<Uint8Array> {
  const reference = objectReference("files", await (await volume.objects("files")).put(name, content));
  await (await volume.dataset()).put(name, reference);
  return reference;
}
