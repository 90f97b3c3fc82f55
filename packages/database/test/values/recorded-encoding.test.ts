/* A dataset knows its encoding, so that no handle misreads it. Each opening here has a membership and handles of its own. */
import { EventEmitter, once } from "node:events";
import { join } from "node:path";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { HANDLES } from "@holdfast/datasets/internal";
import { describe, expect, onTestFinished, test } from "vitest";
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
    await expect(dataset.as("json").get("version")).rejects.toMatchObject(REFUSED);
    await expect(dataset.as("json").put("a", 1)).rejects.toMatchObject(REFUSED);
  },
);

test("text of 0.6 is not read as a number, nor is its clone or its export", async () => {
  const folder = await newFolder();
  const file = `${folder}.jsonl`;
  await place.succeed(["init", folder]);
  await place.succeed(["dataset", "set", folder, "main", "--property", "holdfast:encoding=text"]);
  await place.succeed(["put", folder, "version", "1.10"]);
  const db = await openHere(folder);
  await db.dataset("imported");
  await place.succeed(["snapshot", "create", folder, "main@now"]);
  await place.succeed(["clone", folder, "main@now", "cloned"]);
  await place.succeed(["export", folder, file]);
  await place.succeed(["import", folder, file, "--dataset", "imported"]);

  for (const name of ["main", "cloned", "imported"])
    expect([name, await (await db.dataset(name)).get("version")]).toEqual([name, "1.10"]);
  await expect((await db.dataset("main", { encoding: "json" })).get("version")).rejects.toMatchObject(
    REFUSED,
  );
});

test("the sessions of an earlier release are still read as objects", async () => {
  const folder = await newFolder();
  await place.succeed(["init", folder]);
  await place.succeed([
    "dataset",
    "create",
    folder,
    "express-session",
    "--property",
    "holdfast:encoding=text",
  ]);
  await place.succeed(["put", folder, "id", '{"user":"ada"}', "--dataset", "express-session"]);

  expect(await (await (await openHere(folder)).dataset("express-session")).get("id")).toEqual({
    user: "ada",
  });
});

test("a scan as text does not turn the numbers of a dataset into text", async () => {
  const folder = await newFolder();
  await place.succeed(["init", folder]);
  await place.succeed(["put", folder, "count", "5"]);
  const reader = await openHere(folder, { encoding: "text" });

  await all(reader.scan());
  await reader.close();

  expect(await (await openHere(folder)).get("count")).toBe(5);
});

test("a first write by increment records the encoding, through each kind of handle", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const client = await clientHere(volume);
  const openings = [
    (name: string) => db.dataset(name, { encoding: "text" }),
    (name: string) => db.dataset(name, { encoding: "text", limitBytes: 1_000_000 }),
    async (name: string) => (await volume.createDataset(name)).as("text"),
    async (name: string) => (await client.createDataset(name)).as("text"),
  ];

  for (const [index, opening] of openings.entries()) {
    await (await opening(`plain-${index}`)).increment("visits");
    await (await opening(`within-${index}`)).transaction(async (tx) => await tx.increment("visits"));

    for (const name of [`plain-${index}`, `within-${index}`])
      expect([name, await (await db.dataset(name)).get("visits")]).toEqual([name, "1"]);
  }
});

test("a first increment that finds another record is refused only if its handle has named an encoding", async () => {
  const db = await openHere(":memory:");
  const json = await db.dataset("main", { encoding: "json" });
  await (await db.dataset("main", { encoding: "text" })).put("version", "1.10");

  const outcomes = await Promise.allSettled([db.increment("a"), json.increment("a"), db.increment("a")]);

  expect(outcomes).toMatchObject([{ value: 1 }, { reason: REFUSED }, { value: 2 }]);
});

test("one write of text into a dataset of an earlier release does not turn its numbers into text", async () => {
  const folder = await newFolder();
  await place.succeed(["init", folder]);
  await place.succeed(["put", folder, "count", "5"]);
  await place.succeed(["dataset", "set", folder, "main", "--property", "holdfast:encoding=json"]);

  await (await openHere(folder, { encoding: "text" })).put("note", "hello");

  expect(await (await openHere(folder)).get("count")).toBe(5);
});

test.each([undefined, 1_000_000])(
  "a default handle whose first writes lose to another encoding goes on in that one (limit: %s)",
  async (limitBytes) => {
    const db = await openHere(":memory:");
    const late = await db.dataset("notes", { limitBytes });
    await (await db.dataset("notes", { encoding: "text", limitBytes })).put("version", "1.10");

    const early = await Promise.allSettled([
      late.put("a", "1"),
      late.put("a", "2"),
      late.compareAndSet("b", undefined, "3"),
      late.delete("c"),
    ]);
    await late.put("d", "1.20");
    await late.compareAndSet("e", undefined, "1.30");
    await late.transaction((tx) => tx.put("f", "1.40"));

    const refused = { reason: REFUSED };
    expect(early).toMatchObject([refused, refused, refused, { status: "fulfilled" }]);
    expect((await all(late.scan())).map(({ value }) => value)).toEqual(["1.20", "1.30", "1.40", "1.10"]);
  },
);

describe.each(["openVolume", "a client"])("a view of %s", (kind) => {
  /** A volume or client, and another member that opens "main" as text. */
  async function newStage() {
    const folder = await newFolder();
    const db = await openHere(folder, { encoding: "text" });
    const volume = await openPatientVolume(join(folder, "volume.hf"));
    onTestFinished(() => volume.close());
    return { db, volume, owner: kind === "openVolume" ? volume : await clientHere(volume) };
  }

  test("does not misread a value whose encoding was recorded after its opening", async () => {
    const { db, owner } = await newStage();
    const open = async () => await owner.dataset();
    const view = async () => (await open()).as();
    const [byGet, byMany, byScan, bySnapshot] = [await view(), await view(), await view(), await open()];
    const [getting, scanning, across, json] = [await view(), await view(), await view(), await open()];
    await using byEvent = (await view()).watch();
    await using byPage = (await view()).watch();
    await Promise.all([byEvent.ready, byPage.ready]);

    await db.put("version", "1.10");
    await bySnapshot.snapshot("now");

    const entries = [{ key: "version", value: "1.10" }];
    expect(await byGet.get("version")).toBe("1.10");
    expect(await byMany.getMany(["missing", "version"])).toEqual([undefined, "1.10"]);
    expect(await all(byScan.scan())).toEqual(entries);
    expect(await bySnapshot.at("now").as().get("version")).toBe("1.10");
    expect(await getting.transaction((tx) => tx.get("version"))).toBe("1.10");
    expect(await scanning.transaction((tx) => all(tx.scan()))).toEqual(entries);
    expect(await owner.transaction((tx) => tx.in(across).getMany(["version"]))).toEqual(["1.10"]);
    expect((await byEvent.next()).value).toMatchObject({ value: "1.10" });
    expect((await byPage.pages()[Symbol.asyncIterator]().next()).value).toMatchObject(entries);
    await expect(json.as("json").get("version")).rejects.toMatchObject(REFUSED);
  });

  test("stores no write in another encoding than was recorded after its opening, and fails no other write", async () => {
    const { db, owner } = await newStage();
    const view = async () => (await owner.dataset()).as("json");
    const [a, b, c, d, e] = [await view(), await view(), await view(), await view(), await view()];
    const [f, plain] = [await view(), (await owner.dataset()).as()];
    const other = (await owner.createDataset("other")).as();
    await db.put("version", "1.10");

    const outcomes = await Promise.allSettled([
      a.put("a", 1),
      a.put("a", 2),
      b.batch([{ key: "b", value: 1 }]),
      c.compareAndSet("c", undefined, 1),
      d.transaction(async (tx) => tx.put("d", 1)),
      owner.transaction(async (tx) => tx.in(e).put("e", 1)),
      owner.batch([{ dataset: f, key: "f", value: 1 }]),
      plain.put("g", "1"),
      other.put("a", 1),
    ]);
    await plain.put("h", "1.20");

    const refusals = Array.from({ length: 8 }, () => ({ reason: REFUSED }));
    expect(outcomes).toMatchObject([...refusals, { status: "fulfilled" }]);
    expect(await all(db.scan())).toEqual([
      { key: "h", value: "1.20" },
      { key: "version", value: "1.10" },
    ]);
  });

  test("keeps the order and the arguments of the calls behind its first write", async () => {
    const { db, owner } = await newStage();
    const [view, bytes] = [(await owner.dataset()).as("text"), await owner.dataset()];
    const reused = Buffer.from("bytes");

    const calls = [
      view.put("a", "first"),
      view.put("b", "first"),
      view.put("c", "first"),
      view.put("d", "first"),
      bytes.put("a", reused),
      owner.batch([{ dataset: bytes, key: "b", value: reused }]),
      view.delete("c"),
      // Only a client promises to finish the writes that were begun.
      kind === "a client" ? owner.close() : Promise.resolve(),
    ];
    reused.fill(0x78);
    await Promise.all(calls);

    expect(await db.getMany(["a", "b", "c", "d"])).toEqual(["bytes", "bytes", undefined, "first"]);
  });

  test("cancels a write that waits for the record, and goes on", async () => {
    const { db, owner } = await newStage();
    const [view, cancelling] = [(await owner.dataset()).as("text"), new AbortController()];

    const calls = [view.put("a", "1"), view.put("b", "2", { signal: cancelling.signal }), view.put("c", "3")];
    cancelling.abort();

    expect(await Promise.allSettled(calls)).toMatchObject([
      { status: "fulfilled" },
      { reason: { code: "ERR_HOLDFAST_CANCELLED" } },
      { status: "fulfilled" },
    ]);
    expect(await db.getMany(["a", "b", "c"])).toEqual(["1", undefined, "3"]);
  });

  test("is refused if another process records its encoding between its check and its record", async () => {
    const { db, owner } = await newStage();
    const dataset = await owner.dataset();
    const port = HANDLES.get(dataset)?.port;
    if (port === undefined) throw new Error("the dataset has no port");
    const [gate, info] = [new EventEmitter(), port.info.bind(port)];
    const [checked, mayRecord] = [once(gate, "checked"), once(gate, "record")];
    port.info = async (signal) => {
      const found = await info(signal);
      gate.emit("checked");
      await mayRecord;
      return found;
    };

    const written = Promise.allSettled([dataset.as("json").put("a", 1)]);
    await checked;
    await db.put("version", "1.10");
    gate.emit("record");

    expect(await written).toMatchObject([{ reason: REFUSED }]);
    expect([await db.count(), (await info(undefined)).user["holdfast:values"]]).toEqual([1, "text"]);
  });
});
