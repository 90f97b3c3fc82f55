import { DeviceError, MIB } from "@holdfast/environment/internal";
import { OperationRefusedError } from "@holdfast/volume";
import { expect, test } from "vitest";
import type { MemberWorld } from "../world/member-world.ts";
import { begun, expired, join, lines, logBytes, stage, take } from "./stage.ts";

const VALUE = new Uint8Array(50_000);

/** Sets the calendar forward, without the heartbeats of that time. */
function skipMinutes({ clock }: MemberWorld, count: number): void {
  const wallMs = clock.wallMs.bind(clock);
  clock.wallMs = () => wallMs() + count * 60_000;
}

test("a log keeps its share of the volume; a stalled watcher is told, and one that keeps up misses nothing (J5, J7)", async () => {
  const { world, server, user } = await stage(32 * MIB);
  const stalled = await begun(world, server.items.watch());
  const quiet = await begun(world, user.items.watch({ prefix: "quiet" }));
  const [seen, unseen] = [take(await begun(world, user.items.watch()), 60), take(quiet, 1)];

  for (let count = 0; count < 60; count += 1) await world.finish(user.items.put("k", VALUE));

  const last = (await world.finish(seen)).at(-1);
  quiet.close();
  expect([await unseen, quiet.position]).toEqual([[], last?.position]);
  await expect(world.finish(take(stalled, 1))).rejects.toMatchObject(expired("trimmed"));
  expect((await world.finish(logBytes(server))) / MIB).toSatisfy((mib: number) => mib > 0.95 && mib < 1.3);
  server.host.kill();
  const { items } = await join(world);
  await expect(world.finish(items.watch({ from: stalled.position }).ready)).rejects.toMatchObject(
    expired("trimmed"),
  );
});

test("a log without watchers goes, even if only a short program opens the volume, and writes are logged no more", async () => {
  const { world, server, user } = await stage();
  const from = await world.finish(user.items.watch().ready);
  await world.finish(user.items.put("k", "1"));
  await world.close(user, server);
  skipMinutes(world, 15);

  const short = await world.finish(
    world
      .begin()
      .opening.then((member) => member.close())
      .then(() => "closed"),
  );

  const late = await join(world);
  await world.finish(late.items.put("k", short));
  expect(await world.finish(logBytes(late))).toBe(0);
  expect(late.host.events).not.toContain("watch.log-removed");
  await expect(world.finish(late.items.watch({ from }).ready)).rejects.toMatchObject(expired("ended"));
});

test("old changes go while an idle watcher stays, also when the clock leaps", async () => {
  const { world, server, user } = await stage();
  await world.close(user);
  const seen = lines(await begun(world, server.items.watch()), 2);
  await world.finish(server.items.put("k", "1"));
  await world.clock.advance(100);

  skipMinutes(world, 600);
  await world.clock.advance(61_000);

  expect(await world.finish(logBytes(server))).toBe(0);
  await world.finish(server.items.put("k", "2"));
  expect(await world.finish(seen)).toEqual(["k=1", "k=2"]);
});

test("a full volume is emptied under the eyes of a watcher, and takes values again (J8)", async () => {
  const { world, server, user } = await stage(16 * MIB);
  await begun(world, server.items.watch());
  const keys: string[] = [];
  const fill = async (): Promise<never> => {
    for (;;) {
      await user.items.put(`k${keys.length}`, VALUE);
      keys.push(`k${keys.length}`);
    }
  };
  await expect(world.finish(fill())).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
  const seen = lines(await begun(world, user.items.watch()), keys.length);

  for (const key of keys) await world.finish(user.items.delete(key));

  expect(await world.finish(seen)).toEqual(keys.map((key) => `-${key}`));
  for (const key of keys.slice(0, keys.length / 2)) await world.finish(user.items.put(key, VALUE));
});

test("deleting many long keys on a full volume does not hang, and its watcher begins anew (J8)", async () => {
  const { world, user } = await stage(16 * MIB);
  let count = 0;
  const fill = async (): Promise<never> => {
    for (; ; count += 200)
      await world.finish(
        user.items.batch(
          Array.from({ length: 200 }, (_, index) => ({
            key: `k${count + index}`.padEnd(1000, "x"),
            value: "",
          })),
        ),
      );
  };
  await expect(fill()).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
  const watch = await begun(world, user.items.watch());
  const seen = Promise.allSettled([take(watch, count)]);

  expect(await world.finish(user.items.deleteRange({ prefix: "" }))).toBe(count);

  expect(await world.finish(seen)).toMatchObject([{ reason: expired("too-large") }]);
});

test("the 257th watched dataset is refused, until one of the others is gone", async () => {
  const { world, server } = await stage();
  const names = Array.from({ length: 256 }, (_, index) => `d${index}`);
  await world.finish(
    Promise.all(names.map(async (name) => (await server.member.createDataset(name)).watch().ready)),
  );

  await expect(world.finish(server.items.watch().ready)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DATASET_LIMIT",
  });

  await world.finish(server.member.destroyDataset("d0"));
  await world.until(() => server.host.events.includes("watch.log-removed"));
  await expect(world.finish(server.items.watch().ready)).resolves.toBeTypeOf("string");
});

test("a log that the server cannot read fails its watchers in the end, and costs no fail-over", async () => {
  const { world, server, user } = await stage();
  const from = await world.finish(user.items.watch().ready);
  await world.finish(user.items.put("k", "unreadable"));
  await world.finish(server.member.store.flush());
  const { device } = server.host;
  const read = device.read.bind(device);
  Object.assign(device, {
    read: async (offsetBytes: bigint, into: Uint8Array) => {
      await read(offsetBytes, into);
      if (Buffer.from(into).includes("unreadable"))
        throw new DeviceError("ERR_HOLDFAST_DEVICE_READ", "bad sector", {
          device: "memory",
          offsetBytes,
          lengthBytes: into.length,
        });
    },
  });

  await expect(world.finish(take(user.items.watch({ from }), 1))).rejects.toBeInstanceOf(
    OperationRefusedError,
  );

  expect(server.host.events).toContain("watch.log-failed");
  expect((await world.finish(user.member.status())).server).toBe(server.member.rid);
});
