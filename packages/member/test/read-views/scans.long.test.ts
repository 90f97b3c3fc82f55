import { MIB } from "@holdfast/environment/internal";
import { importMutant } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { gather } from "../served/crowd.ts";
import { listed, sleep, withPast, write } from "../snapshots/past-rig.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";
import { generationsOf, KEYS, rewrite, scanThroughFailOvers, UNCACHED } from "./generations.ts";
import { gatherIn, numbered, STATES } from "./ranges.ts";

test.each(STATES)(
  "a count never misses an item that moves between first bytes, in a %s range (W6)",
  async (state) => {
    const { crowd, server, one, other } = await gatherIn(state);
    await crowd.finish(write(one.items, ["s/1=", "s/2="]));
    const total = await crowd.finish(one.items.count());
    const movers = [server, other].map(({ items }, index) =>
      crowd.repeat(300, (step) => {
        const [from, to] = step % 2 === 0 ? ["s", "d"] : ["d", "s"];
        return write(items, [`${from}/${index + 1}`, `${to}/${index + 1}=`]);
      }),
    );
    const counts = new Set<number>();

    const counting = crowd.repeat(
      300,
      async (step) =>
        counts.add(await one.items.count({ reverse: step % 2 === 0, limit: step % 3 === 0 ? 99 : Infinity })),
      1,
    );
    await crowd.finish(Promise.all([counting, ...movers]));

    expect(counts).toEqual(new Set([total]));
  },
);

test("a slow scan keeps its moment while writers use the whole volume several times (W8)", async () => {
  const world = await MemberWorld.format({ sizeBytes: 64 * MIB });
  const [writer, reader] = [await world.open(), await world.open(UNCACHED)];
  const [written, read] = await world.finish(Promise.all([writer.member.dataset(), reader.member.dataset()]));
  await world.finish(rewrite(written, 0));
  const scan = read.scan();
  await world.finish(scan.next());

  for (let generation = 1; generation <= 120; generation += 1)
    await world.finish(rewrite(written, generation).then(() => writer.member.store.flush()));

  expect(await world.finish(generationsOf(scan))).toEqual({ 0: KEYS.length - 1 });
});

test("a slow scan keeps its moment through fail-overs (W9)", async () => {
  expect(await scanThroughFailOvers()).toEqual({ 0: KEYS.length - 1 });
});

test("that scan expires unless its member names its blocks to each new server (W9)", async () => {
  const mutant = await importMutant<{ scanThroughFailOvers: typeof scanThroughFailOvers }>(
    new URL("generations.ts", import.meta.url),
    ["spared-is-reported"],
  );

  await expect(mutant.scanThroughFailOvers()).rejects.toMatchObject({ code: "ERR_HOLDFAST_SCAN_EXPIRED" });
});

test("when the volume needs the space of a scan's moment, the writers get it and the scan says so (W7)", async () => {
  const world = await MemberWorld.format({ sizeBytes: 32 * MIB });
  const { member } = await world.open(UNCACHED);
  const items = await member.dataset();
  const fill = async (generation: number): Promise<void> => {
    for (let part = 0; part < 100; part += 1) await rewrite(items, generation, numbered(`k${part}/`, 250));
    await member.store.flush();
  };
  await world.finish(fill(0));
  const scan = items.scan();
  await world.finish(scan.next());

  for (const generation of [1, 2, 3]) await world.finish(fill(generation));

  const seen = new Set<string | undefined>();
  const rest = async (): Promise<void> => {
    for await (const { value } of scan) seen.add(textOf(value)?.charAt(0));
  };
  await expect(world.finish(rest())).rejects.toMatchObject({ code: "ERR_HOLDFAST_SCAN_EXPIRED" });
  expect(seen).toEqual(new Set(["0"]));
  expect(await world.finish(generationsOf(items.scan()))).toEqual({ 3: 25_000 });
});

test("a short scan with cached locks needs no server", async () => {
  const { crowd, server, one } = await gather();
  await crowd.finish(rewrite(one.items, 0).then(() => one.member.store.flush()));
  const scanShortly = (): Promise<string[]> => listed(one.items.scan({ from: "a00690", limit: 20 }));
  await crowd.finish(scanShortly());
  server.loop.block();
  const sinceMs = crowd.world.clock.now();

  expect(await crowd.finish(scanShortly())).toHaveLength(20);
  expect(crowd.world.clock.now() - sinceMs).toBeLessThan(20);
});

test("a scan that waits for a paused writer keeps no other writer waiting", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.finish(Promise.all([server.items.put("a", "0"), other.items.put("z", "0")]));
  other.loop.block();
  const counting = one.items.count();
  await crowd.finish(crowd.sleep(100));
  const sinceMs = crowd.world.clock.now();

  await crowd.finish(server.items.put("a", "1"));

  expect(crowd.world.clock.now() - sinceMs).toBeLessThan(100);
  expect(await crowd.finish(counting)).toBe(2);
});

test("a slow scan shows the items that lived at its moment, and only those (Z11)", () =>
  withPast(async ({ world, server, here, there }) => {
    const [early, late] = [server.member.itemOwner(), server.member.itemOwner()];
    await here.batch([
      ...numbered("a", 1100).map((key) => ({ key, value: "" })),
      { key: "z ended before", value: "", expiresMs: 1 },
      { key: "z ends later", value: "", expiresMs: 2000 },
      { key: "z owner closed before", value: "", ephemeral: early },
      { key: "z owner closes later", value: "", ephemeral: late },
    ]);
    await here.setProperties({ readOnly: true });
    await Promise.all([early.close(), sleep(world, 5)]);
    const scans = [here.scan(), there.scan()];
    for (const scan of scans) await scan.next();

    await Promise.all([late.close(), sleep(world, 2000)]);

    for (const scan of scans)
      expect((await listed(scan)).slice(1099)).toEqual(["z ends later=", "z owner closes later="]);
    expect(await there.count({ prefix: "z" })).toBe(0);
  }));

test("counts of many datasets at once do not overload the member's session", async () => {
  const world = await MemberWorld.format();
  const { member } = await world.open();
  const datasets = [];
  for (const name of numbered("d", 70)) datasets.push(await world.finish(member.createDataset(name)));

  const counts = await world.finish(Promise.all(datasets.map((items) => items.count())));

  expect(counts).toEqual(datasets.map(() => 0));
});
