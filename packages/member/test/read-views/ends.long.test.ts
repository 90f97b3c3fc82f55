import { expect, test } from "vitest";
import type { Dataset, LifetimeOptions, TransactionPart } from "../../src/index.ts";
import type { Contender, Crowd } from "../served/crowd.ts";
import { listed } from "../snapshots/past-rig.ts";
import { textOf } from "../world/member-world.ts";
import { gatherIn, STATES } from "./ranges.ts";

interface Reservation {
  readonly lifetime: LifetimeOptions;
  end(): Promise<void>;
}

const KINDS = {
  expiring({ world: { clock } }: Crowd): Reservation {
    const endMs = clock.now() + 150;
    return {
      lifetime: { expiresAtMs: clock.wallMs() + 150 },
      end: () => new Promise((resolve) => void clock.at(endMs, resolve)),
    };
  },
  ephemeral(_crowd: Crowd, { member }: Contender): Reservation {
    const owner = member.itemOwner();
    return { lifetime: { ephemeral: owner }, end: () => owner.close() };
  },
};

const READS: Readonly<Record<string, (part: TransactionPart) => Promise<boolean>>> = {
  get: async (part) => (await part.get("s1:reserved")) !== undefined,
  count: async (part) => (await part.count({ prefix: "s1:res" })) > 0,
};

const CASES = STATES.flatMap((state) =>
  Object.entries(KINDS).flatMap(([kind, reserve]) =>
    Object.entries(READS).map(([call, read]) => ({ state, kind, reserve, call, read })),
  ),
);

test.each(CASES)(
  "a transaction whose $call saw an $kind item does not commit after its end, in a $state range (Z9)",
  async ({ state, reserve, read }) => {
    const { crowd, one, other } = await gatherIn(state);
    const reservation = reserve(crowd, other);
    await crowd.finish(other.items.put("s1:reserved", "ada", reservation.lifetime));
    const seen: boolean[] = [];

    await crowd.finish(
      one.items.transaction(async (transaction) => {
        seen.push(await read(transaction));
        if (seen.length === 1) await reservation.end();
        if (seen.at(-1) === true) transaction.put("s1:paid", "ada");
      }),
    );

    expect([seen[0], seen.at(-1)]).toEqual([true, false]);
    expect(await crowd.read(other, "s1:paid")).toBeUndefined();
  },
);

const LOOKS: Readonly<Record<string, (items: Dataset, key: string) => Promise<boolean>>> = {
  get: async (items, key) => (await items.get(key)) !== undefined,
  tryGet: async (items, key) => (items.tryGet(key) ?? { value: await items.get(key) }).value !== undefined,
  lifetime: async (items, key) => (await items.lifetime(key)) !== undefined,
  scan: async (items, key) => (await listed(items.scan({ prefix: key }))).length > 0,
  transaction: (items, key) => items.transaction(async (part) => (await part.get(key)) !== undefined),
};

/** Delays the writes of all members from the next journal entry on, until the item has ended and `look` has begun. */
async function lookDuringCommit<T>(
  crowd: Crowd,
  reservation: Reservation,
  look: () => Promise<T>,
): Promise<T> {
  const { device } = crowd.world;
  const write = device.write.bind(device);
  const looking = new Promise<{ readonly result: Promise<T> }>((resolve) => {
    for (const { journal } of crowd.members)
      journal.before = () => {
        for (const each of crowd.members) each.journal.before = undefined;
        const begun = reservation.end().then(() => resolve({ result: look() }));
        const late = begun.then(() => crowd.sleep(20));
        Object.assign(device, {
          write: (...given: Parameters<typeof write>) => {
            Object.assign(device, { write });
            return late.then(() => write(...given));
          },
        });
      };
  });
  return await (
    await looking
  ).result;
}

test.each(
  STATES.flatMap((state) => Object.entries(KINDS).map(([kind, reserve]) => ({ state, kind, reserve }))),
)(
  "no read finds an $kind item ended while its renewal is being written, in a $state range (Z10)",
  async ({ state, reserve }) => {
    const { crowd, one, other } = await gatherIn(state);
    const reservation = reserve(crowd, other);
    await crowd.finish(other.items.put("s1:lease", "ada", reservation.lifetime));
    const looks = Object.entries(LOOKS);

    const found = lookDuringCommit(crowd, reservation, () =>
      Promise.all(looks.map(async ([name, look]) => [name, await look(one.items, "s1:lease")])),
    );
    const renewal = one.items.compareAndSet("s1:lease", "ada", "ada", { expiresMs: 60_000 });

    expect(await crowd.finish(Promise.all([renewal, found]))).toEqual([
      true,
      looks.map(([name]) => [name, true]),
    ]);
  },
);

test("a reader that has seen an end finds the other writes of a transaction that came before it (Z10)", async () => {
  const { crowd, one, other } = await gatherIn("cached");
  const reservation = KINDS.expiring(crowd);
  await crowd.finish(write(one.items, reservation.lifetime));
  await crowd.read(other, "reserved");

  const found = lookDuringCommit(crowd, reservation, async () => [
    textOf(await other.items.get("reserved")),
    textOf(await one.items.get("paid")),
  ]);
  const paying = one.items.transaction(async (transaction) => {
    if ((await transaction.get("reserved")) !== undefined) transaction.put("paid", "yes");
  });

  expect((await crowd.finish(Promise.all([found, paying])))[0]).toEqual([undefined, "yes"]);
});

test("a get of a cached text waits for an overdue commit of its own member (Z10)", async () => {
  const { crowd, one, other } = await gatherIn("cached");
  const reservation = KINDS.expiring(crowd);
  await crowd.finish(write(one.items, reservation.lifetime));
  await crowd.read(other, "reserved");
  for (let count = 0; count < 3; count += 1) await crowd.finish(one.items.get("paid"));

  const found = lookDuringCommit(crowd, reservation, async () => textOf(await one.items.get("paid")));
  const paying = one.items.transaction(async (transaction) => {
    if ((await transaction.get("reserved")) !== undefined) transaction.put("paid", "yes");
  });

  expect((await crowd.finish(Promise.all([found, paying])))[0]).toBe("yes");
});

function write(items: Dataset, lifetime: LifetimeOptions): Promise<void> {
  return items.batch([
    { key: "reserved", value: "ada", ...lifetime },
    { key: "paid", value: "no" },
  ]);
}

test("a reader that stands still finds a key that is renewed in time all along (Z12)", async () => {
  const { crowd, server, one } = await gatherIn("served");
  const renewing = crowd.repeat(1000, () => server.items.put("service", "up", { expiresMs: 200 }), 20);
  await crowd.finish(crowd.sleep(10));

  const looks = Promise.all(Object.values(LOOKS).map((look) => look(one.items, "service")));
  await crowd.world.clock.yield();
  one.loop.block();
  await crowd.finish(crowd.sleep(400));
  await one.loop.unblock();

  expect(await crowd.finish(looks)).toEqual(Object.keys(LOOKS).map(() => true));
  await crowd.finish(renewing);
});

test("a slow reader of items that end one after the other gets an answer of one moment", async () => {
  const { crowd, one } = await gatherIn("cached");
  const keys = Array.from({ length: 200 }, (_, index) => `k${100 + index}`);
  await crowd.finish(
    one.items.batch(keys.map((key, index) => ({ key, value: "", expiresMs: 20 + 10 * index }))),
  );

  const lives = await crowd.finish(
    one.items.transaction(async (transaction) => {
      const found: boolean[] = [];
      for (const key of keys) found.push((await transaction.get(key)) !== undefined);
      await crowd.sleep(50);
      return found;
    }),
  );

  expect(lives.lastIndexOf(false)).toBeLessThan(lives.indexOf(true));
  expect(lives.at(-1)).toBe(true);
});
