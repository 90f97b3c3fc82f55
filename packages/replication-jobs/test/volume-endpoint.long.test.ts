import { datasetEndpointSuite, settleByWaiting } from "@holdfast/conformance";
import type { TransferStep } from "@holdfast/environment";
import type { VolumeEndpoint } from "@holdfast/volume-endpoint";
import { expect, test } from "vitest";
import { contentOf, volumePair } from "./volume-pair.ts";

const PART_LENGTH = 100_000;
const below = (root: string, path: string): string => (path === "" ? root : `${root}/${path}`);

datasetEndpointSuite("a volume", async () => {
  const { source, target } = await volumePair();
  await source.createDataset("data");
  return {
    source: await source.endpoint({ dataset: "data" }),
    target: await target.endpoint({ dataset: "copy" }),
    oddPath: "my-files-1.0_x",
    create: async (path) => {
      await source.createDataset(below("data", path));
    },
    write: async (path, text) => {
      const dataset = await source.dataset(below("data", path));
      for (let at = 0; at < text.length; at += PART_LENGTH)
        await dataset.put(`part-${1e9 + at}`, text.slice(at, at + PART_LENGTH));
    },
    read: async (path, name) =>
      Object.values(await contentOf((await target.dataset(below("copy", path))).at(name))).join(""),
    settle: settleByWaiting,
    dispose: async () => {},
  };
});

test("a stream that is damaged, short or out of order brings no snapshot, and the next one resumes", async () => {
  const { source, target } = await volumePair();
  const main = await source.dataset();
  await main.batch(["a", "b", "c", "d"].map((key) => ({ key, value: key.repeat(20) })));
  const [sender, receiver] = [await source.endpoint({ frameBytes: 1 }), await target.endpoint()];
  const step = await firstStep(sender);
  const pieces = await piecesOf(sender, step);
  const whole = Buffer.concat(pieces);
  const flipped = (at: number): Uint8Array[] => [
    whole.map((byte, index) => (index === at ? byte ^ 2 : byte)),
  ];
  const receive = (stream: readonly Uint8Array[], given = step): Promise<void> =>
    receiver.receive("main", given, streamOf(stream));

  await expect(receive(flipped(0))).rejects.toThrow("does not come from a Holdfast volume");
  await expect(receive(flipped(8))).rejects.toThrow("has version 3, and this release reads version 1");
  await expect(receive(flipped(27))).rejects.toThrow(/has a frame of \d+ bytes/);
  await expect(receive(pieces, { ...step, to: { ...step.to, guid: "0".repeat(32) } })).rejects.toThrow(
    "is not the one for",
  );
  await expect(receive(pieces.slice(0, -1))).rejects.toThrow("ends too early");
  await expect(receive([whole, whole])).rejects.toThrow("continues after its end");
  await receiver.discardPartial("main");
  await expect(receive(pieces.toSpliced(3, 1))).rejects.toThrow("out of order");
  await expect(receive(flipped(whole.indexOf("c".repeat(20))))).rejects.toThrow("fails its checksum");

  const partial = { toGuid: step.to.guid, position: ">62" };
  expect(await receiver.dataset("main")).toMatchObject({ versions: [], partial });
  await expect(
    receive(await piecesOf(sender, { ...step, partial: { ...partial, position: ">63" } })),
  ).rejects.toThrow("that was discarded");
  const rest = Buffer.concat(await piecesOf(sender, { ...step, partial }));
  expect(rest.includes("b".repeat(20))).toBe(false);
  await receive(Array.from(rest, (byte) => Uint8Array.of(byte)));
  expect(await contentOf(await target.dataset())).toEqual(await contentOf(main));
});

test("a replica has the end of an expiring item, and no ephemeral item nor what that has replaced (Z8)", async () => {
  const { source, target, run } = await volumePair();
  const [main, expiresAtMs] = [await source.dataset(), Date.now() + 3_600_000];
  await main.batch([
    { key: "session", value: "1", expiresAtMs },
    { key: "ended", value: "1", expiresAtMs: 0 },
    { key: "service", value: "1", ephemeral: true },
    { key: "replaced", value: "1" },
  ]);
  await main.snapshot("first");
  await run();
  await main.put("replaced", "2", { ephemeral: true });
  await main.snapshot("second");

  await run();

  const copy = await target.dataset();
  expect(await contentOf(copy)).toEqual({ session: "1" });
  expect(await copy.lifetime("session")).toMatchObject({ expiresAtMs });
});

test("a run resumes an interrupted first transfer", async () => {
  const { source, target, run } = await volumePair();
  const main = await source.dataset();
  await main.batch(["a", "b", "c"].map((key) => ({ key, value: key.repeat(1000) })));
  const sender = await source.endpoint({ frameBytes: 1 });
  const step = await firstStep(sender);
  const beginning = streamOf((await piecesOf(sender, step)).slice(0, -2));
  await expect((await target.endpoint()).receive("main", step, beginning)).rejects.toThrow("ends too early");

  const { bytes } = await run({ snapshot: false });

  expect(bytes).toBeLessThan(2000);
  expect(await contentOf(await target.dataset())).toEqual(await contentOf(main));
});

test("deletions, empty and large values, ids and properties arrive, with the job's bookmark as the only base", async () => {
  const { source, target, run } = await volumePair();
  const users = await source.createDataset("users", { properties: { user: { owner: "ada" } } });
  await users.put("gone", "soon");
  const { snapshot = "" } = await run();
  await users.destroySnapshot(snapshot);
  await users.delete("gone");
  await users.put("empty", "");
  await users.put("k".repeat(1024), "v".repeat(200_000));
  const id = await users.allocateIds(1);

  await run();

  const copy = await target.dataset("users");
  expect(await contentOf(copy)).toEqual(await contentOf(users));
  expect(await users.bookmarks()).toHaveLength(1);
  expect(await users.snapshots()).toMatchObject([{ holds: [] }]);
  expect((await copy.info()).user).toEqual({ owner: "ada", "holdfast:copy": expect.any(String) });
  expect((await copy.info()).nextId).toBeGreaterThan(id);
  await expect(copy.put("a", "b")).rejects.toMatchObject({ code: "ERR_HOLDFAST_DATASET_READ_ONLY" });
});

test("sides and rules choose datasets and their places", async () => {
  const { source, target, run } = await volumePair();
  await source.createDataset("shop/orders", { parents: true });
  const places = async (values: object): Promise<readonly string[]> =>
    (await run(values)).datasets
      .filter(({ state }) => state === "replicated")
      .map((dataset) => dataset.target);

  expect(await places({ source: "a.hf#shop/orders" })).toEqual(["b.hf#shop/orders"]);
  expect(await places({ target: "b.hf#alpha", filter: { "<": true, "a.hf#shop<": false } })).toEqual([
    "b.hf#alpha/main",
  ]);
  expect(await places({ mapping: { shop: "store" } })).toEqual(["b.hf#store"]);
  expect(await places({ source: "b.hf#alpha", target: "b.hf" })).toEqual(["b.hf#main"]);
  expect(await (await target.dataset("alpha/main")).snapshots()).toHaveLength(1);
  await run({ target: "a.hf#copy" });
  expect(await places({ target: "a.hf#copy" })).toEqual([
    "a.hf#copy/main",
    "a.hf#copy/shop",
    "a.hf#copy/shop/orders",
  ]);
});

async function firstStep(sender: VolumeEndpoint): Promise<TransferStep> {
  await sender.createSnapshots(["main"], "one");
  const to = (await sender.dataset("main"))?.versions[0];
  if (to === undefined) throw new Error("the snapshot is not listed");
  return { to, through: [] };
}

async function piecesOf(sender: VolumeEndpoint, step: TransferStep): Promise<readonly Buffer[]> {
  const pieces: Buffer[] = [];
  for await (const piece of sender.send("main", step)) pieces.push(Buffer.from(piece));
  return pieces;
}

async function* streamOf(pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* pieces;
}
