import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { BLOCK_BYTES, MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { collect, failure, noise, pause, PIECE, SMALL, withStore } from "./store-rig.ts";

const LARGE = noise(8 * MIB);
const MEDIUM = LARGE.subarray(0, 7 * PIECE + 5);

test("any range is read and streamed, and ends with the object", () =>
  withStore(SMALL, async ({ store }) => {
    await store.put("a", MEDIUM);
    const edges = [0, 1, PIECE, 3 * PIECE - 1, 3 * PIECE + 1, MEDIUM.length, 2 ** 50];

    for (const start of edges)
      for (const end of edges.filter((edge) => edge >= start)) {
        const read = await store.read("a", { start, end: BigInt(end) });
        const streamed = Buffer.concat(await collect(store.stream("a", { start, end })));

        expect(MEDIUM.subarray(start, end).equals(read) && streamed.equals(read), `${start}..${end}`).toBe(
          true,
        );
      }
    await expect(store.read("a", { start: 2, end: 1 })).rejects.toThrow(RangeError);
    expect(await failure(store.read("b"))).toBe("OBJECT_UNKNOWN");
    expect(await failure(store.read("a", { version: "other" }))).toBe("OBJECT_VERSION");
  }));

test("a short read fetches one piece, a stalled stream a few MiB, and streams side by side share their reads", () =>
  withStore({}, async ({ store, counts, world }) => {
    await store.put("a", LARGE);

    await store.read("a", { start: MIB + 5, end: MIB + 10 });
    expect(counts.readBytes).toBe(PIECE);

    const stalled = store.stream("a");
    await stalled.next();
    await pause(world, 50);
    expect(counts.readBytes).toBe(PIECE + 5 * MIB);

    const copies = await Promise.all([collect(store.stream("a")), collect(store.stream("a"))]);
    expect(copies.map((chunks) => LARGE.equals(Buffer.concat(chunks)))).toEqual([true, true]);
    expect(counts.readBytes).toBe(PIECE + 8 * MIB);
    await stalled.return?.();
  }));

test("damage names its range, and everything around it stays readable", () =>
  withStore({}, async ({ store, world, blockOf }) => {
    await store.put("a", MEDIUM);
    const block = blockOf(MEDIUM.subarray(2 * PIECE));
    world.device.damage(block + 3n);

    const stream = store.stream("a");

    for (const at of [0, PIECE])
      expect(MEDIUM.subarray(at, at + PIECE).equals((await stream.next()).value)).toBe(true);
    await expect(stream.next()).rejects.toMatchObject({
      code: "ERR_HOLDFAST_OBJECT_DAMAGED",
      facts: { store: "things", name: "a", start: 2 * PIECE, end: 3 * PIECE, block },
    });
    expect(MEDIUM.subarray(3 * PIECE).equals(await store.read("a", { start: 3 * PIECE }))).toBe(true);
  }));

test.each([PIECE, 5 * MIB])("the intact extent of another object does not pass for one of %i bytes", (size) =>
  withStore({}, async ({ store, world, blockOf }) => {
    const [a, b] = [LARGE.subarray(0, size), LARGE.subarray(1, size + 1)];
    await store.put("a", a);
    const { usedBytes } = await store.usage();
    await store.put("b", b);
    const from = Number(blockOf(b)) * BLOCK_BYTES;

    world.device.bytes.copyWithin(Number(blockOf(a)) * BLOCK_BYTES, from, from + usedBytes);

    expect(await failure(store.read("a", { end: 1 }))).toBe("OBJECT_DAMAGED");
  }),
);

test("one damaged copy of a checksum table costs no data", () =>
  withStore({}, async ({ store, world, blockOf }) => {
    await store.put("a", LARGE);
    const table = blockOf(LARGE) + BigInt(LARGE.length / BLOCK_BYTES);

    world.device.damage(table);
    expect(await failure(store.read("a", { end: 1 }))).toBe("none");

    world.device.damage(table + 1n);
    await expect(store.read("a", { end: 1 })).rejects.toMatchObject({
      facts: { start: 0, end: LARGE.length, block: table },
    });
  }));

test("an error of the device reaches the reader after the sound pieces, and is not remembered", () =>
  withStore({}, async ({ store, world, blockOf }) => {
    await store.put("a", MEDIUM);
    const object = await store.open("a");
    const bad = blockOf(MEDIUM.subarray(2 * PIECE));
    world.device.onRead = (block, count) => {
      if (block <= bad && bad < Number(block) + count) throw new Error("EIO");
    };

    expect(MEDIUM.subarray(0, PIECE).equals((await object.stream().next()).value ?? Buffer.of())).toBe(true);
    expect(await failure(collect(object.stream()))).toBe("DEVICE_READ");
    world.device.onRead = () => {};
    expect(MEDIUM.equals(Buffer.concat(await collect(object.stream())))).toBe(true);
    await object.close();
  }));

test("a cancelled read returns while the device hangs, and leaves the buffer alone afterwards", () =>
  withStore({}, async ({ store, world, calls }) => {
    await store.put("a", MEDIUM);
    const object = await store.open("a");
    const [thawed, aborter, into] = [Promise.withResolvers<void>(), new AbortController(), new Uint8Array(4)];
    calls.read = (offset, buffer) => thawed.promise.then(() => world.device.read(offset, buffer));
    const reading = failure(object.read(0, into, { signal: aborter.signal }));
    await pause(world, 10);

    aborter.abort();

    expect(await reading).toBe("CANCELLED");
    thawed.resolve();
    await pause(world, 10);
    expect([...into]).toEqual([0, 0, 0, 0]);
    await object.close();
    expect(await failure(object.read(0, into))).toBe("OBJECT_CLOSED");
  }));

test("a deleted object stays readable under a new server until it is closed", () =>
  withStore({ ...SMALL, listenAddress: "memory:user" }, async ({ store, server, heldBlocks }) => {
    await store.put("a", MEDIUM);
    const object = await store.open("a");
    await store.delete("a");

    await server.member.close();
    server.host.kill();

    expect(await heldBlocks()).toBe(113);
    expect(MEDIUM.equals(Buffer.concat(await collect(object.stream())))).toBe(true);
    await object.close();
    expect(await heldBlocks()).toBe(0);
  }));

test("a cancelled opening, a stream that was left and a forgotten handle hold no space", () =>
  withStore(SMALL, async ({ store, user, world, heldBlocks }) => {
    await store.put("a", MEDIUM);
    const aborter = new AbortController();
    const opening = failure(store.open("a", { signal: aborter.signal }));
    aborter.abort();
    for await (const _ of store.stream("a")) break;
    await store.open("a").then(() => {});
    await store.delete("a");
    await pause(world, 10);

    setFlagsFromString("--expose-gc");
    runInNewContext("gc")();
    setFlagsFromString("--no-expose-gc");

    expect(await opening).toBe("CANCELLED");
    expect(await heldBlocks()).toBe(0);
    expect(user.host.events.filter((event) => event === "object.not-closed")).toHaveLength(1);
  }));
