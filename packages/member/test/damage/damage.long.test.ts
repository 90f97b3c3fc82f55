import { sleep, utf8 } from "@holdfast/environment";
import { SeededRandom } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import type { DatasetLoss, Member } from "../../src/index.ts";
import {
  changesOf,
  DAMAGED,
  DamagedVolume,
  type Harm,
  numberedKey,
  numbersTo,
  outcomeOf,
  repairAll,
  roundsIn,
} from "./damaged-volume.ts";

const ALL = numbersTo(100);
const HARMS: readonly Harm[] = ["flipped", "wiped", "unreadable"];

async function backUp(member: Member): Promise<void> {
  for await (const chunk of member.backup({ onProgress: () => {} })) void chunk;
}

test.each(HARMS)(
  "a %s block whose keys are all replaced harms no read, and is written anew",
  async (harm) => {
    const volume = await DamagedVolume.format();
    await volume.write("old", ALL);
    volume.damage("old", 50, harm);
    await volume.write("new", ALL);

    await volume.run(async (items, { member, host }) => {
      expect(await items.count()).toBe(100);
      expect((await roundsIn(items.scan({ reverse: true }))).size).toBe(100);
      for (const number of numbersTo(500))
        expect(await items.get(`${numberedKey(50)}/${number}`)).toBeUndefined();
      await backUp(member);
      await sleep(volume.world.clock, 6000);

      expect(host.events).toContain("segment.repaired");
      expect((await member.status()).damage).toBeUndefined();
      expect(await repairAll(member)).toEqual([]);
    });
  },
);

test("deletions and writes that are still in memory replace lost keys too", async () => {
  const volume = await DamagedVolume.format();
  await volume.write("old", ALL);
  const lost = volume.damage("old", 50, "wiped");

  await volume.run(async (items) => {
    await items.batch(changesOf("new", lost.slice(1)));
    await items.delete(numberedKey(lost[0] ?? 0));

    expect(await items.count()).toBe(99);
  });
});

test("an error and a warning name the lost keys, at the next server too, until they are written again", async () => {
  const volume = await DamagedVolume.format();
  await volume.write("old", ALL);
  const lost = volume.damage("old", 50, "flipped");
  const { world } = volume;
  const [server, reader] = [await world.open(), await world.open()];
  const items = await world.finish(reader.member.dataset());
  const named = `the keys "${numberedKey(lost[0] ?? 0)}", `;

  await expect(world.finish(items.get(numberedKey(50)))).rejects.toThrow(named);
  await world.close(server);
  await world.clock.advance(5000);

  expect((await world.finish(reader.member.status())).damage).toEqual({
    segmentsCount: 1,
    objectsCount: 0,
    lostItemsCount: lost.length,
    summaries: [expect.not.stringContaining("page/")],
    messages: [expect.stringContaining(`Lost in main: ${named}`)],
  });
  await world.finish(items.batch(changesOf("new", lost)));
  await world.finish(sleep(world.clock, 50_000));
  await world.finish(sleep(world.clock, 30_000));
  expect((await world.finish(reader.member.status())).damage).toBeUndefined();
});

test.each([1, 2])(
  "a segment loses nothing with block %d from its end, the footer or the index",
  async (fromEnd) => {
    const volume = await DamagedVolume.format();
    await volume.write("old", ALL);
    const [last = 0] = volume.dataBlocksWith("old", 99);
    volume.world.device.block(BigInt(last + 3 - fromEnd)).fill(0);

    await volume.run(async (items, { host }) => {
      expect(await items.count()).toBe(100);
      await sleep(volume.world.clock, 1000);
      expect(host.events).toContain("segment.repaired");
    });
    expect(await volume.run((items) => items.count())).toBe(100);
  },
);

test("the warning comes back after all members have ended, as soon as a read meets the damage", async () => {
  const volume = await DamagedVolume.format();
  await volume.write("old", ALL);
  volume.damage("old", 50, "flipped");
  const warned = (): Promise<number | undefined> =>
    volume.run(async (items, { member }) => {
      await outcomeOf(items.get(numberedKey(50)));
      return (await member.status()).damage?.segmentsCount;
    });

  expect([await warned(), await warned()]).toEqual([1, 1]);
});

test("with an index and a data block damaged, skipping lists each key that it leaves out, and saves what a repair does", async () => {
  const volume = await DamagedVolume.format();
  const even = ALL.filter((number) => number % 2 === 0);
  await volume.write("old", ALL);
  await volume.write("new", even);
  const [last = 0] = volume.dataBlocksWith("new", 98);
  volume.damage("new", 50, "wiped");
  volume.world.device.block(BigInt(last + 1)).fill(0);
  const listed: string[] = [];

  const { saved, kept } = await volume.run(async (items, { member }) => {
    await items.snapshot("now");
    const changes = items.changes({
      to: "now",
      onDamage: ({ keys }) => void listed.push(...keys.map((key) => utf8.decode(key))),
    });
    const rounds = await roundsIn(changes);
    await repairAll(member);
    return { saved: rounds, kept: await roundsIn(items.scan()) };
  });

  expect(listed).toEqual(even.map(numberedKey));
  expect([...saved.keys(), ...listed].sort()).toEqual(ALL.map(numberedKey));
  expect(saved).toEqual(kept);
});

test("merges fail once at a lost key, level 0 stays short, and they go on after the repair", async () => {
  const volume = await DamagedVolume.format();
  await volume.write("old", ALL);
  volume.damage("old", 50, "wiped");
  const { world } = volume;
  const { member, host } = await world.open({ storeLimits: { memtableBytesMax: 16 * 1024 } });
  const items = await world.finish(member.dataset());

  for (const round of numbersTo(40)) {
    await world.finish(items.batch(changesOf(`r${round}`, [0, ...ALL.map((number) => 100 + number)])));
    await world.clock.advance(1000);
  }

  expect(host.events.filter((event) => event === "compaction.failed")).toHaveLength(1);
  expect((await world.finish(member.status())).damage?.segmentsCount).toBe(1);
  expect((await world.finish(member.status())).levels[0]).toBeLessThanOrEqual(12);
  await world.finish(repairAll(member));
  for (const round of numbersTo(8))
    await world.finish(items.batch(changesOf(`s${round}`, [0, ...ALL.map((number) => 100 + number)])));
  await world.clock.advance(6000);
  expect((await world.finish(member.status())).levels.length).toBeGreaterThan(1);
});

test("a damaged object raises a warning until it is put again", async () => {
  const volume = await DamagedVolume.format();
  await volume.run(async (_, { member }) => {
    const files = await member.objects("files");
    await files.put("a.tar", "<rot>".padEnd(9000));
    for (const block of volume.blocksWith("<rot>")) volume.world.device.damage(BigInt(block));

    expect(await outcomeOf(files.read("a.tar"))).toBe("ERR_HOLDFAST_OBJECT_DAMAGED");
    expect((await member.status()).damage?.messages).toEqual([
      expect.stringContaining('"a.tar" in store files'),
    ]);
    await files.put("a.tar", "sound");
    expect((await member.status()).damage).toBeUndefined();
  });
});

function covers({ keys, unknownCount, from, to }: DatasetLoss, key: string): boolean {
  const isInRange = (!from || utf8.decode(from) <= key) && (!to || key <= utf8.decode(to));
  return keys.some((lost) => utf8.decode(lost) === key) || (unknownCount > 0 && isInRange);
}

const [FIRST, COUNT] = [Number(process.env["SEED"] ?? 1), Number(process.env["SEEDS"] ?? 4)];

test.each(numbersTo(COUNT).map((index) => FIRST + index))(
  "after a repair and further merges, the dataset and each snapshot have their own value of a key, or lack a listed one (SEED=%d)",
  async (seed) => {
    const random = new SeededRandom(seed);
    const below = (limit: number): number => Number(random.u64() % BigInt(limit));
    const volume = await DamagedVolume.format();
    const live = new Map<string, string | undefined>();
    const models = new Map<string | undefined, typeof live>([[undefined, live]]);
    const written: [round: string, number: number][] = [];
    const write = async (round: string, share: number): Promise<void> => {
      const numbers = ALL.filter(() => below(share) === 0);
      const deleted = numberedKey(below(100));
      await volume.run(async (items) => {
        await items.batch(changesOf(round, numbers));
        await items.delete(deleted);
        for (const number of numbers) live.set(numberedKey(number), round);
        live.delete(deleted);
        if (below(2) === 0) models.set((await items.snapshot(round)).name, new Map(live));
      });
      written.push(...numbers.map((number): [string, number] => [round, number]));
    };
    for (const round of numbersTo(4 + below(9))) await write(`r${round}`, 2);
    for (const harm of ["flipped", "wiped"] as const)
      volume.damage(...(written[below(written.length)] ?? ["", 0]), harm);
    const contents = (name: string | undefined): Promise<Map<string, string | undefined> | string> =>
      volume.run((items) => outcomeOf(roundsIn((name === undefined ? items : items.at(name)).scan())));
    for (const [name, model] of models) expect([model, DAMAGED]).toContainEqual(await contents(name));

    const losses = await volume.run((_, { member }) => repairAll(member));
    const compare = async (name: string | undefined, model: typeof live): Promise<void> => {
      const own = losses.filter(({ isLive, snapshots }) =>
        name === undefined ? isLive : snapshots.includes(name),
      );
      const found = await contents(name);
      if (typeof found === "string") throw new Error(found);
      for (const key of model.keys())
        if (!found.has(key) && own.some((loss) => covers(loss, key))) model.delete(key);
      expect(found).toEqual(model);
    };
    for (const [name, model] of models) await compare(name, model);
    for (const round of numbersTo(6)) await write(`s${round}`, 10);
    expect(await contents(undefined)).toEqual(live);
    for (const [name, model] of models) await compare(name, model);
  },
);
