import { objectReference } from "@holdfast/object-store";
import { expect, test } from "vitest";
import { setDatasetAside } from "../src/jobs/resolve-conflict.ts";
import { volumePair } from "./volume-pair.ts";

test("pruning keeps the objects of datasets that were promoted and then set aside", async () => {
  const { source, target, run } = await volumePair();
  const files = await source.objects("files");
  const names = ["main", "users"];
  await source.createDataset("users");
  await files.put("unnamed", "pixels");
  for (const name of names)
    await (
      await source.dataset(name)
    ).put("photo", objectReference("files", await files.put(name, "pixels")));
  await run();
  for (const name of names) await (await source.dataset(name)).delete("photo");
  await run({ keep: "last:1" });
  for (const name of names) {
    await (await target.dataset(name)).promote();
    await setDatasetAside(target, name, new AbortController().signal);
  }
  for (const name of [...names, "unnamed"]) await files.delete(name);

  for (const { isGood } of [await run(), await run({ keep: "last:1" })]) expect(isGood).toBe(true);

  const kept = await target.objects("files");
  for (const name of [...names, "unnamed"])
    expect(Buffer.from(await kept.read(name)).toString()).toBe("pixels");
});

test("a run into a promoted main that was emptied by hand deletes none of its objects", async () => {
  const { source, target, run } = await volumePair();
  const files = await source.objects("files");
  await files.put("photo", "pixels");
  await (await source.dataset("main")).put("key", "value");
  await run();
  const main = await target.dataset("main");
  await main.promote();
  await main.delete("key");
  for (const { name } of await main.snapshots()) await main.destroySnapshot(name);
  await files.delete("photo");

  for (const { isGood } of [await run(), await run({ keep: "last:1" })]) expect(isGood).toBe(true);

  expect(Buffer.from(await (await target.objects("files")).read("photo")).toString()).toBe("pixels");
});

test("the encoding of a main that was set aside goes with its values, and a replica gets that of its source", async () => {
  const { source, target, run } = await volumePair();
  const encodingOf = async (name: string): Promise<string | undefined> =>
    (await (await target.dataset(name)).info()).user["holdfast:values"];
  await (await target.dataset("main")).setProperties({ user: { "holdfast:values": "text" } });

  await setDatasetAside(target, "main", new AbortController().signal);

  expect([await encodingOf("main.old"), await encodingOf("main")]).toEqual(["text", undefined]);
  await (await source.dataset("main")).setProperties({ user: { "holdfast:values": "json" } });
  await run();
  expect(await encodingOf("main")).toBe("json");
});
