/* One story for each rule about damage (docs/internals/protocols/damage.md). Each returns what a user has seen. */
import { sleep } from "@holdfast/environment";
import { killWithDamagedJournal, lossesOf } from "./damaged-journal.ts";
import {
  changesOf,
  DamagedVolume,
  type Harm,
  numberedKey,
  numbersTo,
  outcomeOf,
  repairAll,
  roundOf,
  roundsIn,
} from "./damaged-volume.ts";

const ALL = numbersTo(100);

/** The rounds "old" and "new" of all keys. The block with the new value of key 50 is damaged. */
async function damaged(harm: Harm): Promise<DamagedVolume> {
  const volume = await DamagedVolume.format();
  await volume.write("old", ALL);
  await volume.write("new", ALL);
  volume.damage("new", 50, harm);
  return volume;
}

async function allButOne(harm: Harm, others: readonly string[] = []): Promise<unknown> {
  const volume = await damaged(harm);
  await volume.run((items) =>
    items.batch([...changesOf("last", ALL.toSpliced(50, 1)), ...others.map((key) => ({ key, value: "" }))]),
  );
  return await volume.run((items) =>
    outcomeOf(roundsIn(items.scan()).then((all) => all.get(numberedKey(50)))),
  );
}

/** The round of the key whose entry is lost, after a repair that names its loss with this mark. */
async function afterJournalRepair(markOf: (listed: number) => number): Promise<unknown> {
  const volume = await DamagedVolume.format();
  await volume.write("old", [1, 2, 3]);
  await killWithDamagedJournal(volume);
  const givesUpJournals = (await lossesOf(volume)).map(({ rid, mark }) => ({ rid, mark: markOf(mark) }));
  const read = volume.world.begin({ givesUpJournals }).opening.then(async (member) => {
    return roundOf(await (await member.dataset()).get(numberedKey(2))) ?? "absent";
  });
  return await volume.world.finish(outcomeOf(read));
}

const STORIES = {
  journalRepaired: () => afterJournalRepair((mark) => mark),
  otherJournalLoss: () => afterJournalRepair((mark) => mark + 1),

  knownKeyLeft: () => allButOne("flipped"),
  unknownKeyLeft: () => allButOne("wiped"),
  /** Hundreds of these pass the filter, so the numbers alone would fit. */
  manyNewKeys: () =>
    allButOne(
      "wiped",
      numbersTo(40_000).map((number) => `${numberedKey(50)}/${number}`),
    ),

  async replacedAfterSnapshot(): Promise<unknown> {
    const volume = await damaged("wiped");
    await volume.run((items) => items.snapshot("before"));
    await volume.write("last", ALL);
    return await volume.run(async (items) => [
      await items.count(),
      await outcomeOf(roundsIn(items.at("before").scan()).then((all) => all.get(numberedKey(50)))),
    ]);
  },

  async footerAndValue(): Promise<unknown> {
    const volume = await DamagedVolume.format();
    await volume.write("only", [50]);
    const [block = 0] = volume.dataBlocksWith("only", 50);
    volume.damage("only", 50, "flipped");
    volume.world.device.damage(BigInt(block + 2));
    return await volume.run((items) => outcomeOf(items.get(numberedKey(50)).then((value) => value?.[0])));
  },

  async skipped(): Promise<unknown> {
    const volume = await damaged("wiped");
    return await volume.run(async (items) => {
      await items.snapshot("now");
      const rounds = await roundsIn(items.changes({ to: "now", onDamage: () => {} }));
      return [...new Set(rounds.values())];
    });
  },

  async repaired(): Promise<unknown> {
    const volume = await damaged("wiped");
    await volume.run((_, { member }) => repairAll(member));
    return await volume.run(async (items) => roundOf(await items.get(numberedKey(50))) ?? "absent");
  },

  async leftAlone(): Promise<unknown> {
    const volume = await damaged("flipped");
    return await volume.run(async (items) => {
      await outcomeOf(items.get(numberedKey(50)));
      await sleep(volume.world.clock, 12_000);
      return await outcomeOf(items.get(numberedKey(50)));
    });
  },

  async watched(): Promise<unknown> {
    const volume = await damaged("flipped");
    return await volume.run(async (items, { member }) => {
      const watcher = items.watch();
      await watcher.ready;
      const next = outcomeOf(
        watcher[Symbol.asyncIterator]()
          .next()
          .then(() => "a later change"),
      );
      await repairAll(member);
      await items.put("later", "");
      return await next;
    });
  },
};

export function play(story: keyof typeof STORIES): Promise<unknown> {
  return STORIES[story]();
}
