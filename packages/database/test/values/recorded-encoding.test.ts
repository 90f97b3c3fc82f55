/* A dataset knows its encoding, so that no handle misreads it. Each opening here has a membership and handles of its own. */
import { join } from "node:path";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { OpenOptions } from "../../src/index.ts";
import { all, clientHere, openHere, rawText } from "../stage.ts";

const place = useWorkplace();

const REFUSED = { code: "mistake.encoding" };

const REVERSED = {
  encode: (value: unknown) => Buffer.from(String(value)).toReversed(),
  decode: (bytes: Uint8Array): unknown => Buffer.from(bytes.toReversed()).toString(),
};

async function written(encoding: OpenOptions["encoding"], value: unknown): Promise<string> {
  const folder = await newFolder();
  const db = await openHere(folder, { encoding });
  await db.put("version", value);
  await db.close();
  return folder;
}

test.each([
  ["text", "1.10"],
  ["bytes", Uint8Array.of(0x31)],
] as const)(
  "a value in %s is not read as a number by a program that names no encoding",
  async (encoding, value) => {
    const folder = await written(encoding, value);
    await using volume = await openPatientVolume(join(folder, "volume.hf"));
    const client = await clientHere(volume);

    for (const items of [
      await openHere(folder),
      (await volume.dataset()).as(),
      (await client.dataset()).as(),
    ])
      expect(await items.get("version")).toEqual(value);
  },
);

test("a handle that was opened before the first write does not misread it", async () => {
  const db = await openHere(":memory:");
  const [byGet, byMany, byScan, inTransaction] = await Promise.all(
    [1, 2, 3, 4].map(() => db.dataset("main")),
  );

  await (await db.dataset("main", { encoding: "text" })).put("version", "1.10");

  expect(await byGet?.get("version")).toBe("1.10");
  expect(await byMany?.getMany(["version"])).toEqual(["1.10"]);
  expect(byScan && (await all(byScan.scan()))).toEqual([{ key: "version", value: "1.10" }]);
  expect(await inTransaction?.transaction((tx) => tx.get("version"))).toBe("1.10");
});

test("another encoding is refused at the first call on items, and the command in the message lifts that", async () => {
  const folder = await written("text", "1.10");
  const db = await openHere(folder, { encoding: "json" });

  await (await db.lock("report")).release();
  for (const call of [
    () => db.get("missing"),
    () => db.put("a", 1),
    () => db.increment("a"),
    () => all(db.scan()),
  ])
    await expect(call()).rejects.toMatchObject(REFUSED);
  await expect(db.get("version")).rejects.toThrow(
    /holdfast dataset set \S+ main --property holdfast:values=json$/,
  );

  await place.succeed(["dataset", "set", folder, "main", "--property", "holdfast:values=json"]);
  expect(await (await db.dataset("main", { encoding: "json" })).get("version")).toBe(1.1);
});

test("the values of a codec are read only by a codec or as bytes, and no clear text is written beside them", async () => {
  const folder = await written(REVERSED, "12");
  const db = await openHere(folder);
  const bytes = await db.dataset("main", { encoding: "bytes" });

  for (const call of [() => db.get("version"), () => db.put("a", 1), () => bytes.put("a", Uint8Array.of(1))])
    await expect(call()).rejects.toMatchObject(REFUSED);
  expect(await bytes.get("version")).toEqual(Uint8Array.of(0x32, 0x31));
  expect(await (await db.dataset("main", { encoding: REVERSED })).get("version")).toBe("12");
});

test("of two first writes in different encodings, one is refused and not stored", async () => {
  const db = await openHere(":memory:", { encoding: "json" });
  const text = await db.dataset("main", { encoding: "text" });

  const outcomes = await Promise.allSettled([db.put("number", 1), text.put("text", "1.10")]);

  expect(outcomes.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
  expect(await db.count()).toBe(1);
});

test("neither a read, nor a default handle in a dataset with items, shuts out the program that owns them", async () => {
  const db = await openHere(":memory:");
  await (await rawText(db)).put("version", "1.10");

  await (await db.dataset("main", { encoding: "json" })).get("version");
  await db.put("visits", 1);

  const owner = await db.dataset("main", { encoding: "text" });
  await owner.put("name", "ada");
  expect(await owner.get("version")).toBe("1.10");
});

test.each(["openVolume", "a client"])(
  "the first write of a view of %s records its encoding",
  async (kind) => {
    const folder = await newFolder();
    const db = await openHere(folder);
    await using volume = await openPatientVolume(join(folder, "volume.hf"));
    const owner = kind === "openVolume" ? volume : await clientHere(volume);
    const dataset = await owner.dataset();

    await dataset.as("text").put("version", "1.10");

    expect(await db.get("version")).toBe("1.10");
    await expect(dataset.as("json").get("version")).rejects.toMatchObject({ cause: REFUSED });
    await expect(dataset.as("json").put("a", 1)).rejects.toMatchObject(REFUSED);
  },
);

test("one write of text into a dataset of an earlier release does not turn its numbers into text", async () => {
  const folder = await newFolder();
  await place.succeed(["init", folder]);
  await place.succeed(["put", folder, "count", "5"]);
  await place.succeed(["dataset", "set", folder, "main", "--property", "holdfast:encoding=json"]);

  await (await openHere(folder, { encoding: "text" })).put("note", "hello");

  expect(await (await openHere(folder)).get("count")).toBe(5);
});

test("a view that learns of another encoding too late says so, and fails no write to another dataset", async () => {
  const folder = await newFolder();
  const db = await openHere(folder, { encoding: "text" });
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const [late, other] = [(await volume.dataset()).as("json"), (await volume.createDataset("other")).as()];
  await db.put("version", "1.10");

  expect(await Promise.allSettled([late.put("a", 1), other.put("a", 1)])).toMatchObject([
    { reason: { message: expect.stringContaining("may be stored in the wrong encoding") } },
    { status: "fulfilled" },
  ]);
});
