import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { collect, failure, noise, pause, PIECE, SMALL, withStore } from "./store-rig.ts";

async function* hangingAfter(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
  await Promise.withResolvers().promise;
}

test("objects of every size arrive at another member, whether or not the size was announced", () =>
  withStore(SMALL, async ({ store, server, heldBlocks }) => {
    const other = await server.member.objects("things");

    for (const size of [
      0,
      1,
      512,
      513,
      4096,
      PIECE - 1,
      PIECE,
      2 * PIECE,
      2 * PIECE + 1,
      3 * PIECE,
      10 * PIECE + 7,
    ])
      for (const announced of [size, undefined]) {
        const bytes = noise(size, announced === undefined ? 1 : 2);
        const info = await store.put("a", [bytes.subarray(0, 100), "", bytes.subarray(100)], {
          size: announced,
        });

        expect(await other.stat("a")).toEqual({ ...info, size, filledBytes: size });
        expect(bytes.equals(await other.read("a")), `${size} bytes`).toBe(true);
      }
    expect(await heldBlocks()).toBe(161);
  }));

test("the caller may change its bytes after the call, and a source may reuse its buffer", () =>
  withStore({}, async ({ store }) => {
    const bytes = Buffer.from("aa");
    function* reusing(): Generator<Uint8Array> {
      for (const letter of "xyz") yield bytes.fill(letter);
    }

    await Promise.all([store.put("whole", bytes), store.put("parts", reusing())]);
    const object = await store.open("whole");
    for await (const chunk of object.stream()) chunk.fill(0);

    expect(textOf(await store.read("whole"))).toBe("aa");
    expect(textOf(await store.read("parts"))).toBe("xxyyzz");
    await object.close();
  }));

test("text may be cut within a surrogate pair, but may not end there", () =>
  withStore({}, async ({ store }) => {
    await store.put("a", "a😀b".split(""));

    expect(textOf(await store.read("a"))).toBe("a😀b");
    await expect(store.put("a", ["\ud83d"])).rejects.toThrow(RangeError);
  }));

test("a put that fails leaves the former object and no blocks", () =>
  withStore(SMALL, async ({ store, heldBlocks }) => {
    const bytes = noise(9 * PIECE);
    const before = await store.put("a", "old");
    function* breaking(): Generator<Uint8Array> {
      yield bytes;
      throw new Error("broken source");
    }

    expect(await failure(store.put("a", breaking()))).toBe("broken source");
    expect(await failure(store.put("a", bytes, { size: bytes.length + 1 }))).toBe("OBJECT_SIZE");
    expect(await failure(store.put("a", bytes, { size: 8 * PIECE }))).toBe("OBJECT_SIZE");
    expect(await failure(store.put("a", bytes, { size: 0 }))).toBe("OBJECT_SIZE");
    expect(await failure(store.put("a", "", { size: 1n }))).toBe("OBJECT_SIZE");
    expect(await failure(store.put("a", bytes, { sha256: "0".repeat(64) }))).toBe("OBJECT_DIGEST");
    expect(await failure(store.put("a", bytes, { ifAbsent: true }))).toBe("OBJECT_EXISTS");
    expect(await failure(store.put("a", bytes, { ifVersion: "other" }))).toBe("OBJECT_VERSION");
    expect(await store.stat("a")).toEqual(before);
    expect(await heldBlocks()).toBe(0);
  }));

test("a digest is checked or computed, and progress counts up to the size", () =>
  withStore(SMALL, async ({ store }) => {
    const bytes = noise(3 * PIECE);
    const sha256 = createHash("sha256").update(bytes).digest("hex");
    const done: number[] = [];

    const computed = await store.put("a", bytes, {
      sha256: true,
      onProgress: ({ doneBytes }) => done.push(doneBytes),
    });
    const checked = await store.put("a", bytes, {
      sha256: sha256.toUpperCase(),
      ifVersion: computed.version,
    });

    expect([computed.sha256, checked.sha256]).toEqual([sha256, sha256]);
    expect(done).toEqual([2 * PIECE, 3 * PIECE]);
  }));

test("a long put that cannot succeed is refused before it is written, and its stream is closed", () =>
  withStore({}, async ({ store, user }) => {
    const limited = await user.member.objects("limited", { limitBytes: MIB });
    const endless = new Readable({ read: () => endless.push("x") });
    await store.put("a", "old");

    expect(await failure(store.put("a", endless, { ifAbsent: true }))).toBe("OBJECT_EXISTS");
    expect(await failure(store.put("a", hangingAfter(noise(1)), { size: 2 ** 40 }))).toBe("NO_SPACE");
    expect(await failure(limited.put("a", hangingAfter(noise(1)), { size: 2 * MIB }))).toBe(
      "OBJECT_STORE_FULL",
    );
    expect(endless.destroyed).toBe(true);
  }));

test("a stream that fails at once fails the put and not the process", () =>
  withStore({}, async ({ store }) => {
    const stream = new Readable().destroy(new Error("no such file"));

    expect(await failure(store.put("a", stream, { ifAbsent: true }))).toBe("no such file");
  }));

test("a put is cancelled while its source hangs, and its stream is destroyed", () =>
  withStore(SMALL, async ({ store, world, heldBlocks }) => {
    const aborter = new AbortController();
    const stalled = new Readable({ read: () => {} });
    stalled.push(noise(9 * PIECE));
    const putting = failure(store.put("a", stalled, { signal: aborter.signal }));
    await pause(world, 100);

    aborter.abort();

    expect(await putting).toBe("CANCELLED");
    expect(await heldBlocks()).toBe(0);
    expect(stalled.destroyed).toBe(true);
  }));

test("closing the volume ends puts and reads, and quarantines nothing", () =>
  withStore(SMALL, async ({ store, world, user, server, heldBlocks }) => {
    await store.put("b", "text");
    const object = await store.open("b");
    const putting = failure(store.put("a", hangingAfter(noise(9 * PIECE))));
    await pause(world, 100);

    await user.member.close();

    const later = [
      object.read(0, noise(1)),
      store.put("c", "x"),
      store.stat("b"),
      user.member.objects("more"),
    ];
    expect(new Set(await Promise.all([putting, ...later.map(failure)]))).toEqual(new Set(["CLOSED"]));
    expect(await heldBlocks()).toBe(0);
    expect((await server.member.status()).quarantinedBlocks).toBe(0n);
  }));

test("an endless source waits for the device, fills the volume, and leaves it as it was", () =>
  withStore({}, async ({ store, world, calls, heldBlocks }) => {
    const thawed = Promise.withResolvers<void>();
    calls.write = () => thawed.promise;
    let takenMiB = 0;
    function* endless(chunk: Uint8Array): Generator<Uint8Array> {
      for (; ; takenMiB += 1) yield chunk;
    }

    const putting = failure(store.put("a", endless(new Uint8Array(MIB))));
    await pause(world, 200);
    expect(takenMiB).toBe(5);
    thawed.resolve();

    expect(await putting).toBe("NO_SPACE");
    expect(takenMiB).toBeGreaterThan(25);
    expect(await heldBlocks()).toBe(0);
  }));

test("a failed write that lands late damages no later object", () =>
  withStore(SMALL, async ({ store, world }) => {
    const bytes = noise(8 * PIECE, 1);
    world.device.onWrite = (write) => (write.bytes.length === 2 * PIECE ? "part" : undefined);
    expect(await failure(store.put("a", noise(8 * PIECE)))).toBe("DEVICE_WRITE");
    world.device.onWrite = () => {};

    await store.put("b", bytes);

    expect(world.device.landLate()).toBeGreaterThan(0);
    expect(await store.stat("a")).toBeUndefined();
    expect(bytes.equals(await store.read("b"))).toBe(true);
  }));

test("appends of two members both arrive whole, and an open object keeps its size", () =>
  withStore(SMALL, async ({ store, server }) => {
    const other = await server.member.objects("things");
    const long = "x".repeat(7 * PIECE);
    await store.append("log", "first;", { contentType: "text/plain" });
    const before = await store.open("log");

    await Promise.all([store.append("log", long), other.append("log", "short;")]);

    expect(
      [`first;${long}short;`, `first;short;${long}`].includes(textOf(await store.read("log")) ?? ""),
    ).toBe(true);
    expect(await store.stat("log")).toMatchObject({ contentType: "text/plain" });
    expect(await before.read(0, noise(100))).toBe(6);
    await before.close();
  }));

test("hundreds of puts at once are listed in order, over several pages and by folder", () =>
  withStore({}, async ({ store }) => {
    const names = Array.from({ length: 270 }, (_, index) => `a/${1000 + index}`);

    await Promise.all([...names, "b"].map((name) => store.put(name, "")));

    const listed = await collect(store.list({ prefix: "a/", after: "a/1001", limit: 260 }));
    expect(listed.map(({ name }) => name)).toEqual(names.slice(2, 262));
    expect(await collect(store.listFolder(""))).toMatchObject([
      { type: "folder", name: "a/" },
      { type: "object", name: "b" },
    ]);
  }));

test("a store keeps its limit until it is changed, and a handle does not follow its name to a new store", () =>
  withStore({}, async ({ store, user: { member } }) => {
    await member.objects("things", { limitBytes: 10 });
    await member.objects("things");
    await store.put("a", "1234");
    expect(await store.usage()).toMatchObject({
      objectsCount: 1,
      limitBytes: 10,
      freeBytes: 6,
      isCache: false,
    });
    await member.objects("things", { limitBytes: Infinity });
    expect((await member.objectStores())[0]).not.toHaveProperty("limitBytes");

    expect([await member.dropObjectStore("things"), await member.dropObjectStore("things")]).toEqual([
      true,
      false,
    ]);

    expect(await failure(member.objects("things", { create: false }))).toBe("OBJECT_STORE_UNKNOWN");
    await member.objects("things");
    expect(await failure(store.put("a", "x"))).toBe("OBJECT_STORE_UNKNOWN");
  }));
