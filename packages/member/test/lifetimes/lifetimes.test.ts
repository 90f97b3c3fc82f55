import { MIB } from "@holdfast/environment/internal";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume";
import { expect, test } from "vitest";
import type { Dataset } from "@holdfast/datasets/internal";
import { VolumeAtRest } from "../../src/internal.ts";
import { listed, sleep, withPast } from "../snapshots/past-rig.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";
import { PROMPT_MS, storedKeys } from "./scenarios.ts";

async function everyRead(items: Dataset, key: string): Promise<ReadonlySet<string | undefined>> {
  const values = [
    await items.get(key),
    ...(await items.getMany([key])),
    await items.transaction((transaction) => transaction.get(key)),
    (await items.scan({ prefix: key }).next()).value?.value,
    (items.tryGet(key) ?? { value: await items.get(key) }).value,
    ...(items.tryGetMany([key]) ?? []),
  ];
  return new Set([...values.map(textOf), await items.view(key, textOf)]);
}

test("every read returns an item until its time, and none afterwards", () =>
  withPast(async ({ world, here, there }) => {
    await here.transaction(async (transaction) => transaction.put("k", "1", { expiresMs: 100 }));
    expect(await everyRead(there, "k")).toEqual(new Set(["1"]));

    await sleep(world, (await there.lifetime("k"))?.expiresMs ?? 0);

    expect(await everyRead(there, "k")).toEqual(new Set([undefined]));
    expect(await there.lifetime("k")).toBeUndefined();
    expect(await there.compareAndSet("k", undefined, "2")).toBe(true);
  }));

test("an ephemeral item is absent as soon as its member has closed, unless another has written the key", () =>
  withPast(async ({ world, server, other, here, there }) => {
    for (const key of ["k", "taken"]) await there.compareAndSet(key, undefined, "1", { ephemeral: true });
    await here.put("taken", "1", { ephemeral: true });
    expect(await everyRead(here, "k")).toEqual(new Set(["1"]));
    expect(await here.lifetime("k")).toEqual({ ephemeral: true });

    await other.member.close();

    expect(await everyRead(here, "k")).toEqual(new Set([undefined]));
    await sleep(world, PROMPT_MS);
    expect(await storedKeys(server.member)).toEqual(["taken"]);
  }));

test("a plain put of equal bytes makes an item permanent, and a new time renews it", () =>
  withPast(async ({ world, other, here, there }) => {
    await here.batch(["ends", "kept", "renewed"].map((key) => ({ key, value: "1", expiresMs: 100 })));

    await there.put("kept", "1");
    await there.put("renewed", "1", { expiresAtMs: 60_000 });
    await sleep(world, 100 + PROMPT_MS);

    expect(await storedKeys(other.member)).toEqual(["kept", "renewed"]);
    expect(await here.lifetime("kept")).toEqual({ ephemeral: false });
    expect(await here.lifetime("renewed")).toMatchObject({ expiresAtMs: 60_000 });
  }));

test("an owner ends its items, also a write under way; its member lives on and gets courtesy again", () =>
  withPast(async ({ world, server, other, here, there }) => {
    const owner = other.member.itemOwner();
    await there.put("a", "1", { ephemeral: owner });
    expect(await here.count()).toBe(1);

    await Promise.all([there.put("b", "1", { ephemeral: owner }), owner.close()]);

    expect(await here.count()).toBe(0);
    await expect(there.put("c", "1", { ephemeral: owner })).rejects.toThrow("not closed");
    await sleep(world, PROMPT_MS);
    expect(await storedKeys(server.member)).toEqual([]);
    other.host.kill();
    await sleep(world, 2100);
    expect(server.host.events).toContain("member.away");
  }));

test("a scan fills its limit with items that have not ended, in both directions", () =>
  withPast(async ({ here }) => {
    await here.batch(
      Array.from({ length: 300 }, (_, n) => ({
        key: `k${100 + n}`,
        value: "",
        expiresAtMs: n % 100 === 0 ? undefined : 0,
      })),
    );

    expect(await listed(here.scan({ limit: 2 }))).toEqual(["k100=", "k200="]);
    expect(await listed(here.scan({ limit: 5, reverse: true }))).toEqual(["k300=", "k200=", "k100="]);
  }));

test("two reads of one transaction agree although the item ends between them", () =>
  withPast(async ({ world, here }) => {
    await here.put("k", "1", { expiresMs: 50 });

    const seen = await here.as("text").transaction(async (transaction) => {
      const first = await transaction.get("k");
      await sleep(world, 60);
      return [first, await transaction.get("k")];
    });

    expect(seen).toEqual(["1", "1"]);
  }));

test("at rest no ended item is read, and a short opening deletes them", () =>
  withPast(async ({ world, server, other, here }) => {
    await here.batch([
      { key: "a", value: "1", ephemeral: true },
      { key: "b", value: "1", expiresMs: 1000 },
    ]);
    for (const { member } of [other, server]) await member.close();
    const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
    const resting = await (await VolumeAtRest.find(superBlock, world))?.dataset();

    expect(await listed(resting?.scan() ?? [])).toEqual(["b=1"]);
    await sleep(world, 1000);
    expect(await resting?.getMany(["a", "b"])).toEqual([undefined, undefined]);
    const short = await world.begin().opening;
    await (await short.dataset()).put("c", "1");
    await short.close();
    expect(await storedKeys(await world.begin().opening)).toEqual(["c"]);
  }));

test("an item keeps its end in a snapshot, a list of changes, a clone and a rollback (Z8)", () =>
  withPast(async ({ world, server, here }) => {
    const expiresAtMs = Math.floor(world.clock.wallMs()) + 1000;
    await here.snapshot("empty");
    await here.put("k", "1", { expiresAtMs });
    await here.snapshot("full");
    await here.put("k", "1");
    const twin = await here.clone("full", "twin");
    await here.rollback("full");
    const all = (): Promise<string[][]> =>
      Promise.all(
        [here.scan(), twin.scan(), here.at("full").scan(), here.changes({ from: "empty", to: "full" })].map(
          listed,
        ),
      );

    expect(await all()).toEqual([["k=1"], ["k=1"], ["k=1"], ["k=1"]]);
    expect((await here.changes({ to: "full" }).next()).value).toMatchObject({ expiresAtMs });
    await sleep(world, 1000 + PROMPT_MS);
    expect(await all()).toEqual([[], [], [], ["k"]]);
    expect(await storedKeys(server.member, (await twin.info()).id)).toEqual([]);
    expect(await storedKeys(server.member)).toEqual([]);
  }));

test("a read-only or destroyed dataset holds up no other; the first is reaped once it is writable", () =>
  withPast(async ({ world, server, here }) => {
    const { member } = server;
    const [doomed, open] = [await member.createDataset("doomed"), await member.createDataset("open")];
    await member.batch(
      [here, doomed, open].map((dataset) => ({ dataset, key: "k", value: "1", expiresMs: 100 })),
    );
    await here.setProperties({ readOnly: true });
    await member.destroyDataset("doomed");
    await sleep(world, PROMPT_MS);
    expect([
      await here.count(),
      await storedKeys(member),
      await storedKeys(member, (await open.info()).id),
    ]).toEqual([0, ["k"], []]);

    await here.setProperties({ readOnly: false });
    await sleep(world, 5000 + PROMPT_MS);

    expect(await storedKeys(member)).toEqual([]);
    expect(server.host.events).not.toContain("item.reap-failed");
  }));

test("a segment with more ends than the reaper remembers is reaped in time, and no earlier", () =>
  withPast(async ({ world, server, here }) => {
    await here.batch(
      Array.from({ length: 4400 }, (_, n) => ({ key: `k${n}`, value: "", expiresMs: n < 100 ? 100 : 1000 })),
    );
    await server.member.store.flush();

    await sleep(world, 900);
    expect(await storedKeys(server.member)).toHaveLength(4300);
    await sleep(world, PROMPT_MS);
    expect(await storedKeys(server.member)).toEqual([]);
  }));

test("a mistaken lifetime is refused, and the limit of a value counts the user's bytes", async () => {
  const world = await MemberWorld.format({ sizeBytes: 256 * MIB });
  const items = await (await world.open()).member.dataset();

  await expect(items.put("k", "1", { ttl: 5 } as object)).rejects.toThrow('did you mean "expiresMs"');
  await expect(items.put("k", "1", { expiresMs: 0 })).rejects.toThrow(RangeError);
  await expect(items.batch([{ key: "k", value: "1", expiresMs: 1, expiresAtMs: 1 }])).rejects.toThrow(
    "not both",
  );
  await expect(items.put("k", new Uint8Array(MIB), { expiresMs: 1 })).rejects.toThrow(
    /1048544 bytes, this one has 1048576$/,
  );
});

test("a batch does not keep an item for ever because its lifetime is misnamed", () =>
  withPast(async ({ here }) => {
    const meanings = { ttl: "expiresMs", expiresAt: "expiresAtMs", isEphemeral: "ephemeral" };

    for (const [field, meant] of Object.entries(meanings))
      await expect(here.batch([{ key: "k", value: "1", [field]: 5 }])).rejects.toThrow(
        `changes[0] has no "${field}": did you mean "${meant}"`,
      );

    expect(await here.get("k")).toBeUndefined();
  }));

test("a watcher sees each kind of end as one deletion, promptly, also when the server dies", () =>
  withPast(async ({ world, server, here, there }) => {
    const [watcher, owner] = [there.as("text").watch(), server.member.itemOwner()];
    await watcher.ready;
    const next = async (withinMs: number): Promise<unknown> =>
      await Promise.race([
        watcher.next().then(({ value }) => [value?.key, value?.value]),
        sleep(world, withinMs),
      ]);

    await here.batch([
      { key: "a", value: "1", expiresMs: 100 },
      { key: "b", value: "1", ephemeral: owner },
      { key: "c", value: "1", ephemeral: true },
    ]);

    for (const key of ["a", "b", "c"]) expect(await next(PROMPT_MS)).toEqual([key, "1"]);
    expect(await next(PROMPT_MS)).toEqual(["a", undefined]);
    await owner.close();
    expect(await next(PROMPT_MS)).toEqual(["b", undefined]);
    server.host.kill();
    expect(await next(1000 + PROMPT_MS)).toEqual(["c", undefined]);
    expect(await next(PROMPT_MS)).toBeUndefined();
  }));

test("a volume that is full of expiring items takes as many again after their end", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const items = await (await world.open()).member.dataset();
  const fill = async (prefix: string): Promise<number> => {
    for (let count = 0; ; count += 1) {
      const put = items.put(`${prefix}${count}`, new Uint8Array(60_000), { expiresMs: 5000 });
      if ((await Promise.allSettled([put]))[0].status === "fulfilled") continue;
      await expect(put).rejects.toMatchObject({ code: "ERR_HOLDFAST_NO_SPACE" });
      return count;
    }
  };
  const firstCount = await world.finish(fill("a"));

  await world.clock.advance(5000 + PROMPT_MS);

  expect(await world.finish(fill("b"))).toBeGreaterThan(0.8 * firstCount);
});
