/* The moments of a continuous backup, with a sender that applies them to a map. */
import { MIB } from "@holdfast/environment/internal";
import { Dataset } from "@holdfast/datasets/internal";
import { DatasetPort } from "@holdfast/item-store/internal";
import {
  BACKUP_SNAPSHOT,
  backupBookmarkName,
  BackupCommand,
  BeginMomentRequest,
  ChangesPage,
  ChangesRequest,
  SaveBackupRequest,
} from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { type Contender, gather } from "../served/crowd.ts";
import { EventLoop } from "../world/event-loop.ts";
import { type TestMember, textOf } from "../world/member-world.ts";
import { CALM_MS, RestingWorld } from "../world/resting-world.ts";

async function sendFrom({ member }: Pick<Contender, "member">, everyMs = 0) {
  const { continuous, log } = await member.backupParts();
  const moments: { datasets: string[]; items: Record<string, string | undefined> }[] = [];
  const sendMoment = async (order: bigint): Promise<void> => {
    const { server } = continuous;
    await server.request(BackupCommand.begin, BeginMomentRequest.encode({ order, isWhole: false }));
    const page = await server.request(
      BackupCommand.changes,
      ChangesRequest.encode({ order, isLater: false, from: 0 }),
    );
    const written = ChangesPage.decode(page).changes.flatMap(({ items }) => items ?? []);
    const items = { ...moments.at(-1)?.items };
    for (const dataset of written) {
      const from = dataset.baseCut === undefined ? undefined : `#${backupBookmarkName(dataset.baseCut)}`;
      const handle = new Dataset(new DatasetPort(member.store, dataset, { log }));
      for await (const { key, value } of handle.changes({ from, to: BACKUP_SNAPSHOT }))
        items[`${dataset.name}/${textOf(key)}`] = textOf(value);
    }
    moments.push({ datasets: written.map(({ name }) => name), items });
    await server.request(BackupCommand.save, SaveBackupRequest.encode({ order, state: "", isSent: true }));
  };
  // The server repeats a round that was not confirmed.
  continuous.setSender({
    offer: { target: "map", everyMs },
    send: ({ order }) => Promise.allSettled([sendMoment(order)]).then(() => ({})),
  });
  const flush = () => continuous.flush("all", undefined).then(() => moments.at(-1));
  await flush();
  return { moments, flush };
}

test("a moment covers only the written datasets, and an idle backup causes no commit", async () => {
  const { crowd, server, one, other } = await gather(3, 32 * MIB);
  await crowd.finish(one.member.createDataset("still").then((still) => still.put("a", "1")));
  const { flush } = await crowd.finish(sendFrom(other));

  await crowd.finish(one.items.put("x", "1"));

  expect(await crowd.finish(flush())).toEqual({
    datasets: ["main"],
    items: { "still/a": "1", "main/x": "1" },
  });
  await crowd.finish(crowd.sleep(5000));
  const { commits } = await crowd.finish(server.member.status());
  await crowd.finish(crowd.sleep(5000));
  expect(await crowd.finish(server.member.status())).toMatchObject({ commits, backup: { lagMs: 0 } });
});

test("merges keep the versions of a moment while a slow writer delays its snapshots", async () => {
  const { crowd, server, one, other } = await gather(3, 32 * MIB);
  const { flush } = await crowd.finish(sendFrom(server));
  await crowd.finish(Promise.all([one.items.put("x", "old"), other.items.put("y", "old")]));
  one.journal.hold = crowd.sleep(350);
  const slow = one.items.put("x", "slow");

  const sent = flush();
  await crowd.finish(crowd.sleep(30));
  await crowd.finish(
    crowd.repeat(280, () => other.items.put("y", "new").then(() => other.member.store.flush())),
  );

  expect((await crowd.finish(sent))?.items).toMatchObject({ "main/y": "old" });
  await crowd.finish(slow);
});

test("the write of a member that dies before it can report it is in the next moment", async () => {
  const { crowd, server, one } = await gather(3, 32 * MIB);
  const { flush } = await crowd.finish(sendFrom(server));
  one.journal.after = () => one.host.kill();

  void one.items.put("x", "unreported");
  await crowd.world.until(() => one.host.isDead);

  expect((await crowd.finish(flush()))?.items).toEqual({ "main/x": "unreported" });
});

test("a flush does not resolve with the moment of a sender that dies before its answer", async () => {
  const { crowd, server, one } = await gather(3, 32 * MIB);
  const { continuous } = await crowd.finish(one.member.backupParts());
  continuous.setSender({
    offer: { target: "map", everyMs: 0 },
    async send({ order }) {
      await continuous.server.request(
        BackupCommand.begin,
        BeginMomentRequest.encode({ order, isWhole: true }),
      );
      await continuous.server.request(
        BackupCommand.save,
        SaveBackupRequest.encode({ order, state: "", isSent: true }),
      );
      one.host.kill();
      return {};
    },
  });
  await crowd.finish(crowd.sleep(100));
  const parts = await crowd.finish(server.member.backupParts());
  const problem = { code: "ERR_HOLDFAST_BACKUP_CONFLICT", message: "another database owns the address" };
  parts.continuous.setSender({ offer: { target: "map", everyMs: 0 }, send: async () => ({ problem }) });

  const outcome = await crowd.finish(parts.continuous.flush("all", undefined));

  expect([one.host.isDead, outcome.problem]).toEqual([true, problem]);
});

test("no moment has a write without the one before it in another dataset, also when the server dies", async () => {
  const { crowd, server, one, other } = await gather(3, 32 * MIB);
  const names = ["a", "b", "c", "d", "e", "f", "g"];
  const datasets = await crowd.finish(
    Promise.all(names.map((name, index) => (index % 2 === 0 ? one : other).member.createDataset(name))),
  );
  const { flush, moments } = await crowd.finish(sendFrom(other));
  void crowd.sleep(200).then(() => server.host.kill());

  const write = async (index: number) => await datasets[index % names.length]?.put(`k${index}`, "");
  const [count] = await crowd.finish(
    Promise.all([crowd.repeat(2500, write, 7), crowd.repeat(2500, flush, 11)]),
  );
  await crowd.finish(flush());

  const numbers = moments.map(({ items }) => Object.keys(items).map((key) => Number(key.slice(3))));
  expect(numbers.filter((some) => Math.max(-1, ...some) !== some.length - 1)).toEqual([]);
  expect([moments.length > 10, numbers.at(-1)?.length]).toEqual([true, count]);
});

/** Three resting members, of which the first two send. */
async function restingSenders() {
  const loop = new EventLoop();
  const place = await RestingWorld.sleeping(3, (index) => (index === 0 ? { loop } : {}));
  const [server, sender, other] = place.members as [TestMember, TestMember, TestMember];
  await place.world.finish(sendFrom(server, 1000));
  const { moments } = await place.world.finish(sendFrom(sender, 1000));
  await place.world.clock.advance(CALM_MS);
  return { place, loop, moments, members: { server, sender, other } };
}

test.each(["server", "sender", "other"] as const)(
  "the backup does not stand still if an idle server is paused after a write of the %s",
  async (writer) => {
    const { place, loop, moments, members } = await restingSenders();
    const { world } = place;
    const items = await world.finish(members[writer].member.dataset());
    for (const value of ["sent at once", "waits for the interval"]) {
      await world.finish(items.put("x", value));
      await world.clock.advance(400);
    }

    loop.block();
    await world.clock.advance(3000);

    expect(moments.at(-1)?.items).toEqual({ "main/x": "waits for the interval" });
  },
);

test("senders do not watch a server that has nothing to send", async () => {
  const { place } = await restingSenders();
  await place.world.clock.advance(CALM_MS);

  expect((await place.doneIn(60_000)).timers).toBeLessThan(12);
});
