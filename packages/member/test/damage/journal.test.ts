import { expect, test } from "vitest";
import { DamagedVolume, numberedKey, outcomeOf, roundOf } from "./damaged-volume.ts";
import { killWithDamagedJournal, lossesOf, writeDamagedJournal } from "./damaged-journal.ts";

test("a running server gives up the journal that a repair names, and an earlier snapshot stays whole", async () => {
  const volume = await DamagedVolume.format();
  const { world } = volume;
  await volume.write("old", [1, 2, 3]);
  await volume.run((own) => own.snapshot("before"));
  const server = await world.open();
  await killWithDamagedJournal(volume);
  const losses = await lossesOf(volume);

  await world.open({ givesUpJournals: losses });

  const items = await world.finish(server.member.dataset());
  const rounds = async (source: Pick<typeof items, "getMany">) =>
    (await world.finish(source.getMany([1, 2, 3].map(numberedKey)))).map(roundOf);
  expect(losses).toMatchObject([{ uncertain: [], items: [{ isLive: true, snapshots: [] }] }]);
  expect(await rounds(items)).toEqual(["new", undefined, "new"]);
  expect(await rounds(items.at("before"))).toEqual(["old", "old", "old"]);
  expect(server.host.events).toContain("journal.repaired");
});

test("a watcher does not go on past the lost entries of a journal", async () => {
  const volume = await DamagedVolume.format();
  const { world } = volume;
  const from = await volume.run((own) => {
    const watcher = own.watch();
    return watcher.ready.finally(() => watcher.close());
  });
  await killWithDamagedJournal(volume);

  const { member } = await world.open({ givesUpJournals: await lossesOf(volume) });

  const items = await world.finish(member.dataset());
  const next = items.watch({ from })[Symbol.asyncIterator]().next();
  expect(await world.finish(outcomeOf(next))).toBe("ERR_HOLDFAST_WATCH_EXPIRED");
});

test("a member that runs keeps its writes, whatever a repair has accepted", async () => {
  const volume = await DamagedVolume.format();
  const { world } = volume;
  const [server, writer] = [await world.open(), await world.open({ listenAddress: undefined })];
  await writeDamagedJournal(volume, writer);
  const [loss = { rid: 0n, mark: 0 }] = await lossesOf(volume);

  const reply = await world.finish(server.member.damage.giveUpJournal(loss));

  expect(reply).toEqual({ isRecorded: true, isConnected: true });
  await world.close(writer);
  expect(
    roundOf(await world.finish(server.member.dataset().then((items) => items.get(numberedKey(2))))),
  ).toBe("new");
});
