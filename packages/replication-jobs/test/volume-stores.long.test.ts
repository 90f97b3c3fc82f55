/* What a replica has beside its snapshots: settings, stores, and the objects that no item names. */
import { objectReference } from "@holdfast/object-store";
import { makeVolume, type Volume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { expect, test } from "vitest";
import { type Adapt, volumePair } from "./volume-pair.ts";

const FAR = "http://127.0.0.1:9/";

test("objects that no item names arrive once, follow their source, and outlast every pruning", async () => {
  const { source, target, run } = await volumePair();
  const files = await source.objects("files");
  for (const name of ["kept", "log", "deleted"])
    await files.put(name, name, { sha256: true, contentType: "a/b" });
  await putNamed(source, "main", "once named");
  expect((await run()).volume).toMatchObject({ objectsCount: 3, lacks: [], leftOutObjects: [] });
  await files.append("log", "!");
  await files.delete("deleted");
  await (await source.dataset()).delete("photo");

  const { volume } = await run();
  expect(volume?.notes).toEqual([expect.stringContaining('has deleted 1 object ("deleted"')]);
  expect(await textsOf(target)).toHaveProperty("deleted");
  expect((await run({ keep: "last:1" })).volume?.objectsCount).toBe(0);

  expect(await textsOf(target)).toEqual({ kept: "kept", log: "log!", photo: "once named" });
  expect(await (await target.objects("files")).stat("kept")).toEqual(await files.stat("kept"));
  await run({ source: "a.hf#main", keep: "last:1" });
  expect(await textsOf(target)).toMatchObject({ kept: "kept", log: "log!" });
});

test("an object that came with its store stays while a kept snapshot names it", async () => {
  const { source, target, run } = await volumePair();
  const [files, main] = [await source.objects("files"), await source.dataset()];
  const photo = await files.put("photo", "old");
  await run();
  await main.put("photo", objectReference("files", photo));
  await run();
  await main.delete("photo");
  await files.delete("photo");

  await run({ keep: "last:2" });
  expect(await textsOf(target)).toEqual({ photo: "old" });
  await run({ keep: "last:2" });
  expect(await textsOf(target)).toEqual({});
});

test("changed flags, limits and origins arrive without a new snapshot, and what the source removes is named", async () => {
  const { source, target, run } = await volumePair();
  const users = await source.createDataset("users", { properties: { readOnly: true, user: { old: "1" } } });
  await source.createDataset("gone");
  for (const name of ["files", "dropped"]) await source.objects(name, { limitBytes: 100 });
  await source.objects("web", { origin: `${FAR}a/` });
  await run();
  await users.setProperties({ readOnly: false, user: { old: undefined, owner: "ada" } });
  await source.destroyDataset("gone", { recursive: true });
  await source.objects("files", { limitBytes: Infinity });
  for (const name of ["web", "dropped"]) await source.dropObjectStore(name);
  await source.objects("web", { origin: `${FAR}b/` });

  const { volume } = await run({ snapshot: false });

  expect(await (await target.dataset("users")).info()).toMatchObject({
    isReadOnly: false,
    user: { owner: "ada" },
  });
  expect((await target.objectStores()).map(({ limitBytes, origin }) => limitBytes ?? origin)).toEqual([
    100,
    undefined,
    `${FAR}b/`,
  ]);
  expect(volume?.notes).toEqual([
    'b.hf keeps replicas that this source lacks: "gone"',
    'b.hf#users keeps properties that its source lacks: "old"',
    'b.hf keeps stores that its source lacks: "dropped"',
  ]);
});

test("more stores than a page has arrive", async () => {
  const { source, target, run } = await volumePair();
  await Promise.all(Array.from({ length: 66 }, (_, index) => source.objects(`s${index}`)));

  await run();

  expect(await target.objectStores()).toHaveLength(66);
});

test("a copied limit does not stop a replica that keeps the objects of older nights", async () => {
  const { source, target, run } = await volumePair();
  const files = await source.objects("files", { limitBytes: 10 });
  await files.put("monday", "12345678");
  await run();
  await files.delete("monday");
  await putNamed(source, "main", "12345");
  await files.put("tuesday", "12345");

  expect((await run()).isGood).toBe(true);

  expect(await target.objectStores()).toMatchObject([{ limitBytes: 10, filledBytes: 18 }]);
});

test("a run into a volume that is in use changes none of its stores", async () => {
  const { source, target, run } = await volumePair();
  await (await source.objects("files", { limitBytes: 10 })).put("a", "1");
  await (await source.dataset()).setProperties({ readOnly: true });
  await (await target.dataset()).put("own", "data");
  await target.objects("files", { limitBytes: 99 });

  expect((await run()).isGood).toBe(false);
  expect(await target.objectStores()).toMatchObject([{ limitBytes: 99, objectsCount: 0 }]);
  expect((await run({ target: "b.hf#copy" })).warnings).toEqual([
    expect.stringContaining('lacks the settings of the store "files" (a limit of 10 bytes)'),
  ]);

  expect(await target.objectStores()).toMatchObject([{ limitBytes: 99, objectsCount: 1 }]);
  expect(await (await target.dataset()).info()).toMatchObject({ isReadOnly: false });
});

test("volumes that share a backup keep each other's objects, and get only their own back", async () => {
  const { source, target, run } = await volumePair();
  const files = await source.objects("files", { limitBytes: 99 });
  await files.put("of alpha", "1");
  await run({ target: "b.hf#alpha" });
  await files.delete("of alpha");
  await files.put("of beta", "2");
  for (let count = 0; count < 2; count += 1) await run({ keep: "last:1" });
  await source.dropObjectStore("files");

  await run({ source: "b.hf#alpha", target: "a.hf#back" });

  expect(await textsOf(target)).toEqual({ "of alpha": "1", "of beta": "2" });
  expect(await textsOf(source)).toEqual({ "of alpha": "1" });
  expect(await source.objectStores()).toMatchObject([{ limitBytes: 99 }]);
});

test("a restored source replaces an object that came for another of its datasets", async () => {
  const { source, target, run } = await volumePair();
  await source.createDataset("users");
  await putNamed(source, "users", "old");
  await run();
  await makeVolume("memory:replica-restored?size=16M", { force: true });
  await using restored = await openPatientVolume("memory:replica-restored?size=16M");
  const asSource: Adapt = (endpoint) => (endpoint.nameOf("") === "a.hf" ? restored.endpoint() : endpoint);
  await run({ source: "b.hf", target: "a.hf" }, asSource);
  for (const name of ["main", "users"]) await (await restored.dataset(name)).promote();
  await (await restored.objects("files")).put("photo", "new");

  expect((await run({}, asSource)).isGood).toBe(true);

  expect(await textsOf(target)).toEqual({ photo: "new" });
});

test("an object that changed after the snapshot does not replace the version that the replica's items name", async () => {
  const { source, target, run } = await volumePair();
  await putNamed(source, "main", "old");
  await run();
  const createdMs = (await (await source.dataset()).snapshots())[0]?.createdMs ?? Infinity;
  await expect.poll(() => Date.now()).toBeGreaterThan(createdMs + 1);
  await putNamed(source, "main", "new");

  expect((await run({ snapshot: false })).warnings).toEqual([
    expect.stringContaining("keeps an earlier version"),
  ]);
  expect(await textsOf(target)).toEqual({ photo: "old" });
  expect((await run()).warnings).toEqual([]);
  expect(await textsOf(target)).toEqual({ photo: "new" });
});

test("an object that grows during the run arrives, and one that cannot be read stops no other", async () => {
  const { source, target, run } = await volumePair();
  const files = await source.objects("files");
  for (const name of ["bad", "good", "log"]) await files.put(name, name);
  const troubled: Adapt = (endpoint) => {
    const send = endpoint.send.bind(endpoint);
    endpoint.send = async function* (path, step, signal) {
      if (step.objects?.some(({ name }) => name === "bad") === true) throw new Error("it is damaged");
      if (step.objects?.[0]?.name === "log") await files.append("log", "!");
      yield* send(path, step, signal);
    };
    return endpoint;
  };

  const { isGood, volume } = await run({}, troubled);

  expect([isGood, volume?.lacks]).toEqual([
    false,
    ['b.hf lacks 1 object ("bad" in the store "files"): it is damaged'],
  ]);
  expect(await textsOf(target)).toEqual({ good: "good", log: "log!" });
});

test("a listing of the source that breaks deletes nothing at the target", async () => {
  const { source, target, run } = await volumePair();
  await (await source.objects("files")).put("a", "1");
  await run();
  const broken: Adapt = (endpoint) => {
    endpoint.volume.storedObjects = () => Promise.reject(new Error("no answer"));
    return endpoint;
  };

  const { volume } = await run({ keep: "last:1" }, broken);

  expect(volume?.lacks).toEqual(["b.hf may lack settings and objects: no answer"]);
  expect(await textsOf(target)).toEqual({ a: "1" });
});

test("a full target is incomplete, and says which objects it lacks", async () => {
  const { source, target, run } = await volumePair();
  const bytes = new Uint8Array(22 << 20);
  await (await target.objects("own")).put("ballast", bytes);
  await (await source.objects("files")).put("film", bytes);

  expect(await run({ attempts: 1 })).toMatchObject({
    isGood: false,
    volume: {
      lacks: [expect.stringContaining("b.hf is full")],
      leftOutObjects: [{ store: "files", count: 1, first: "film" }],
    },
  });
});

test("a confined client changes no limit, exceeds none, makes no cache, and is told so", async () => {
  const { source, target, run } = await volumePair();
  await (await source.objects("files", { limitBytes: 99 })).put("large", "12345");
  await (await source.objects("payroll")).put("may", "1");
  await source.objects("web", { origin: FAR });
  await target.objects("files", { limitBytes: 3 });
  const confined: Adapt = (endpoint) =>
    endpoint.nameOf("") === "b.hf" ? target.endpoint({ url: "b.hf", stores: ["files", "web"] }) : endpoint;

  const { volume } = await run({}, confined);

  expect(await target.objectStores()).toMatchObject([{ name: "files", limitBytes: 3, objectsCount: 0 }]);
  expect(volume).toMatchObject({
    warnings: ['store "files"', 'cache "web"'].map((name) =>
      expect.stringContaining(`settings of the ${name}`),
    ),
    lacks: ["--skip-store payroll", '"may"', '"large"'].map((text) => expect.stringContaining(text)),
  });
});

test("a store of another kind at the target stays, and is named", async () => {
  const { source, target, run } = await volumePair();
  await source.objects("files", { origin: FAR });
  await (await target.objects("files")).put("own", "1");

  expect((await run()).volume?.lacks).toEqual([expect.stringContaining("holdfast object destroy")]);

  expect(await textsOf(target)).toEqual({ own: "1" });
});

async function putNamed(volume: Volume, dataset: string, content: string): Promise<void> {
  const stored = await (await volume.objects("files")).put("photo", content);
  await (await volume.dataset(dataset)).put("photo", objectReference("files", stored));
}

async function textsOf(volume: Volume): Promise<Record<string, string>> {
  const files = await volume.objects("files");
  const texts: Record<string, string> = {};
  for await (const { name } of files.list()) texts[name] = Buffer.from(await files.read(name)).toString();
  return texts;
}
