import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { gather, increment } from "../served/crowd.ts";
import { withPast } from "../snapshots/past-rig.ts";
import { begun, expired, join, lines, logBytes, stage, take } from "./stage.ts";

test("a watcher gets each kind of write under its prefix, also from a member that had the lock before (J1)", async () => {
  const { world, server, user } = await stage();
  const other = await world.finish(user.member.createDataset("other"));
  await world.finish(user.items.put("k/old", "0"));
  const watcher = await begun(world, server.items.watch({ prefix: "k/" }));

  await world.finish(user.items.put("k/a", "1"));
  await world.finish(
    server.items.batch([{ key: "k/b", value: "" }, { key: "k", value: "2" }, { key: "k/a" }]),
  );
  await world.finish(
    user.member.batch([other, user.items].map((dataset) => ({ dataset, key: "k/c", value: "3" }))),
  );
  await world.finish(user.items.transaction(async (transaction) => transaction.delete("k/old")));

  expect(await world.finish(lines(watcher, 5))).toEqual(["k/a=1", "k/b=", "-k/a", "k/c=3", "-k/old"]);
  expect(await world.finish(logBytes(user, (await world.finish(other.info())).id))).toBe(0);
});

test.each(["before", "after"] as const)(
  "watchers see a counter without gap or double when the server dies %s a journal entry (J2)",
  async (moment) => {
    const { crowd, server, one, other } = await gather();
    const watchers = [
      await begun(crowd.world, one.items.watch()),
      await begun(crowd.world, other.items.watch()),
    ];
    const seen = Promise.all(watchers.map((watcher) => lines(watcher, 20)));

    const counted = [one, other].map(async (contender) => {
      for (let round = 0; round < 10; round += 1) {
        if (round === 5) server.journal[moment] = () => server.host.kill();
        await increment(contender);
      }
    });
    await crowd.finish(Promise.all(counted));

    const all = Array.from({ length: 20 }, (_, index) => `counter=${index + 1}`);
    expect(await crowd.finish(seen)).toEqual([all, all]);
    expect((await crowd.finish(one.member.status())).server).not.toBe(server.member.rid);
  },
);

test("the longest value reaches a waiting watcher from the journal of a killed writer (J4)", async () => {
  const { crowd, one, other } = await gather(3, 320 * MIB);
  const seen = take(await begun(crowd.world, other.items.watch()), 3);
  const value = Buffer.alloc(MIB, "abcdefg");

  one.journal.after = () => one.host.kill();
  void Promise.allSettled([one.items.batch([{ key: "a" }, { key: "k".repeat(1024), value }, { key: "z" }])]);

  const events = await crowd.finish(seen);
  expect(events.map(({ key }) => key.length)).toEqual([1, 1024, 1]);
  expect(value.equals(events[1]?.value ?? Buffer.of())).toBe(true);
});

test("another process resumes within a batch, after all members have left", async () => {
  const { world, server, user } = await stage();
  const watcher = await begun(world, user.items.watch());
  await world.finish(user.items.batch([{ key: "a" }, { key: "b" }, { key: "c" }]));
  await world.finish(take(watcher, 1));
  await world.close(user, server);

  const { items } = await join(world);
  await world.finish(items.put("d", "1"));

  expect(await world.finish(lines(items.watch({ from: watcher.position }), 3))).toEqual(["-b", "-c", "d=1"]);
});

test("a rollback ends waiting watchers, and their positions stay void when watching begins anew (J6)", async () => {
  const { world, server, user } = await stage();
  await world.finish(user.items.snapshot("empty"));
  await world.finish(user.items.put("k", "1"));
  const watcher = await begun(world, user.items.watch());
  const ended = Promise.allSettled([take(watcher, 1)]);

  await world.finish(server.items.rollback("empty"));

  expect(await world.finish(ended)).toMatchObject([{ reason: expired("ended") }]);
  const fresh = await begun(world, user.items.watch());
  await world.finish(user.items.put("k", "2"));
  expect(await world.finish(lines(fresh, 1))).toEqual(["k=2"]);
  await expect(world.finish(user.items.watch({ from: watcher.position }).ready)).rejects.toMatchObject(
    expired("ended"),
  );
});

test("a batch that does not fit the journal twice is written, and watchers begin anew (J6)", async () => {
  const { world, user } = await stage();
  const watcher = await begun(world, user.items.watch());
  const changes = Array.from({ length: 20 }, (_, index) => ({
    key: `k${index}`,
    value: new Uint8Array(60_000),
  }));

  await world.finish(user.items.batch(changes));

  await expect(world.finish(take(watcher, 1))).rejects.toMatchObject(expired("too-large"));
  const fresh = await begun(world, user.items.watch());
  await world.finish(user.items.delete("k0"));
  expect(await world.finish(lines(fresh, 1))).toEqual(["-k0"]);
});

test("a watch follows a rename, fits no other dataset, and ends with its dataset, whose log goes too", async () => {
  const { world, server, user } = await stage();
  const data = await world.finish(user.member.createDataset("old"));
  const { id } = await world.finish(data.info());
  const from = await world.finish(data.watch().ready);
  await begun(world, user.items.watch());

  await world.finish(user.member.renameDataset("old", "new"));
  await world.finish(data.put("k", "1"));
  expect(await world.finish(lines(data.watch({ from }), 1))).toEqual(["k=1"]);
  await expect(world.finish(user.items.watch({ from }).ready)).rejects.toMatchObject(expired("ended"));
  const waiting = Promise.allSettled([take(data.watch({ from }), 2)]);
  await world.finish(user.member.destroyDataset("new"));

  const reason = { code: "ERR_HOLDFAST_DATASET_DESTROYED" };
  expect(await world.finish(waiting)).toMatchObject([{ reason }]);
  await expect(world.finish(data.watch().ready)).rejects.toMatchObject(reason);
  await world.until(() => server.host.events.includes("watch.log-removed"));
  expect(await world.finish(logBytes(user, id))).toBe(0);
});

test("a waiting loop ends quietly by close, and with an error by its signal or with its member", async () => {
  const { world, user } = await stage();
  const aborter = new AbortController();
  const closed = await begun(world, user.items.watch());
  const watchers = [closed, user.items.watch({ signal: aborter.signal }), user.items.watch()];
  const ends = Promise.allSettled(watchers.map((watcher) => take(watcher, 1)));
  await world.clock.advance(50);

  closed.close();
  aborter.abort();
  await world.close(user);

  expect(await world.finish(ends)).toMatchObject([
    { value: [] },
    { reason: { code: "ERR_HOLDFAST_CANCELLED" } },
    { reason: { code: "ERR_HOLDFAST_CLOSED" } },
  ]);
  await expect(closed.pages()[Symbol.asyncIterator]().next()).rejects.toThrow("only once");
});

test("a watch of one key or of a range is refused, instead of giving all keys", () =>
  withPast(async ({ here }) => {
    for (const name of ["key", "gte", "to"])
      await expect(here.watch({ [name]: "a" }).ready).rejects.toThrow(
        `no "${name}": a watch selects keys by "prefix"`,
      );
  }));

test("the only writer of a watched dataset reads and writes without a commit of the server for each", async () => {
  const { crowd, server, one } = await gather();
  await begun(crowd.world, server.items.watch());
  const commitCount = (): number => server.host.events.filter((event) => event === "commit.recorded").length;
  await crowd.finish(crowd.repeat(200, () => increment(one), 20));
  const before = commitCount();

  await crowd.finish(crowd.repeat(1500, () => increment(one), 20));

  expect(commitCount() - before).toBeLessThan(3);
});

test("a watcher sees an item expire, and an ephemeral one go with its killed member", async () => {
  const { world, server, user } = await stage();
  const seen = lines(await begun(world, server.items.watch()), 4);

  await world.finish(user.items.put("service", "up", { ephemeral: true }));
  await world.finish(user.items.put("session", "ada", { expiresMs: 100 }));
  await world.clock.advance(2000);
  user.host.kill();

  expect(await world.finish(seen)).toEqual(["service=up", "session=ada", "-session", "-service"]);
});

test("a view decodes changes, and a watch can go on directly behind one that is no JSON", async () => {
  const { world, user } = await stage();
  const view = user.items.as("json");
  const watcher = view.watch();
  await world.finish(watcher.ready);
  await world.finish(user.items.batch(["[1]", "{", "3"].map((value) => ({ key: "k", value }))));

  const pages = watcher.pages()[Symbol.asyncIterator]();

  expect((await world.finish(pages.next())).value).toMatchObject([{ key: "k", value: [1] }]);
  await expect(pages.next()).rejects.toMatchObject({ code: "ERR_HOLDFAST_DECODING" });
  expect((await world.finish(view.watch({ from: watcher.position }).next())).value).toMatchObject({
    value: 3,
  });
});
