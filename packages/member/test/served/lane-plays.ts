/* Schedules around the lane. Each resolves with what its callers have seen, so that a mutant can play it too. */
import { LANE_SECRET_BYTES } from "@holdfast/item-store/internal";
import { CHALLENGE_FRAME_BYTES } from "@holdfast/net-reliable/internal";
import { completeTiming } from "@holdfast/volume/internal";
import { Receipts } from "../../src/index.ts";
import { begun, lines } from "../watches/stage.ts";
import { failWrite, increment } from "./crowd.ts";
import { addOne, type LaneRig, laneRig, nextRequest, put, visit } from "./lane-rig.ts";

type Seen = Promise<readonly unknown[]>;

function drop(): undefined {}

async function countOnce({ crowd, one, other }: LaneRig, key?: string): Seen {
  return [await crowd.finish(addOne(one, key)), await crowd.read(other, key)];
}

async function serverDies(moment: "before" | "after"): Seen {
  const rig = await laneRig();
  rig.server.journal[moment] = () => {
    rig.server.host.kill();
    failWrite();
  };
  return await countOnce(rig);
}

/** Keeps the server's journal busy while `meanwhile` runs, so that requests wait for their round. */
async function behindJournal(
  { crowd, server }: LaneRig,
  meanwhile: () => Promise<unknown>,
  key = "unserved",
): Promise<void> {
  const hold = Promise.withResolvers<void>();
  server.journal.hold = hold.promise;
  const written = server.items.put(key, "");
  await crowd.finish(crowd.sleep(5).then(meanwhile));
  hold.resolve();
  await crowd.finish(written);
}

export function deathBeforeEntry(): Seen {
  return serverDies("before");
}

export function deathAfterEntry(): Seen {
  return serverDies("after");
}

/** The caller stands still before the answer comes. The next member of its process fetches the receipt. */
export async function evictedAfterEntry(): Seen {
  const [receipts, timing] = [new Receipts(), completeTiming({ courtesyMs: 0 })];
  const { crowd, server, one, other, filters } = await laneRig({}, (number) =>
    number === 1 ? { receipts, timing } : { timing },
  );
  filters.in = drop;
  server.journal.after = () => one.loop.block();
  const sum = addOne(one).catch((error: unknown) => error);
  await crowd.world.until(() => server.host.events.includes("member.evicted"));
  await one.loop.unblock();
  await crowd.world.until(() => one.losses.length > 0);
  await crowd.world.open({ receipts, timing });
  return [await crowd.finish(sum), await crowd.read(other)];
}

export async function brokenSocket(): Seen {
  const rig = await laneRig();
  rig.filters.in = () => {
    rig.wire.stream.destroy();
    return undefined;
  };
  return await countOnce(rig);
}

/** The first answer comes while the second request waits for its own. */
export async function lateAnswer(): Seen {
  const rig = await laneRig();
  const answers: Uint8Array[] = [];
  rig.filters.in = (bytes) => {
    answers.push(bytes.slice());
    return answers.at(-2);
  };
  return [...(await countOnce(rig)), ...(await countOnce(rig))];
}

export async function slowJournal(): Seen {
  const rig = await laneRig();
  rig.server.journal.hold = rig.crowd.sleep(150);
  return await countOnce(rig);
}

export async function lateRequest(): Seen {
  const { crowd, one, other, wire, filters } = await laneRig();
  filters.out = drop;
  for (const value of ["old", "new"]) await crowd.finish(put(one.items, value));
  for (const frame of wire.sent.slice(-2, -1)) wire.stream.write(frame);
  await crowd.finish(crowd.sleep(20));
  return [await crowd.read(other)];
}

export async function evictedWhileWaiting(): Seen {
  const rig = await laneRig();
  const { crowd, server, one, other } = rig;
  await behindJournal(
    rig,
    async () => {
      void Promise.allSettled([put(one.items, "ghost")]);
      await crowd.sleep(5);
      one.host.kill();
      await server.member.fence(one.member.rid, { operator: "test", force: true });
    },
    "cork",
  );
  await crowd.finish(crowd.sleep(20));
  return [await crowd.read(other)];
}

/** A value that is too long to be shipped makes its writer take the lock. */
export async function lockElsewhere(): Seen {
  const { crowd, one, other } = await laneRig();
  await crowd.finish(other.items.put("counter", "".padEnd(300_000)));
  return [await crowd.finish(put(one.items, "later")), (await crowd.read(other))?.trim()];
}

export async function watchedBesideUnwatched(): Seen {
  const { crowd, server, one, other } = await laneRig();
  await crowd.finish(server.member.createDataset("plain"));
  const plain = await crowd.finish(one.member.dataset("plain"));
  await crowd.each(async ({ member }) => {
    const items = await member.dataset("plain");
    for (let round = 0; round < 6; round += 1) await items.put("counter", "0");
  });
  const watcher = await begun(crowd.world, other.items.watch());
  // The general way gets the server the lock of the log.
  await crowd.finish(one.items.put("counter", "first"));
  const ways = await crowd.finish(Promise.all([put(one.items, "watched"), put(plain, "unwatched")]));
  await crowd.finish(one.items.put("counter", "last"));
  return [...ways, ...(await crowd.finish(lines(watcher, 2)))];
}

/** The first put fails the transaction, whose second run has a turn. */
export async function putInTurn(): Seen {
  const { crowd, one, other } = await laneRig();
  const ways: Promise<string>[] = [];
  const think = async (): Promise<void> => {
    if (ways.length < 2) ways.push(put(one.items, `${10 + ways.length}`));
    await crowd.sleep(10);
  };
  return [await crowd.finish(increment(other, "counter", think)), ...(await crowd.finish(Promise.all(ways)))];
}

/** A second write makes the transaction's commit wait longer than the put's round. */
export async function putInTransaction(): Seen {
  const rig = await laneRig();
  const { crowd, server, one, other } = rig;
  const calls: Promise<unknown>[] = [];
  await behindJournal(rig, async () => {
    calls.push(put(one.items, "10"));
    await crowd.sleep(5);
    calls.push(
      server.items.put("unserved", ""),
      other.items.transaction(async (transaction) =>
        transaction.put("copy", (await transaction.get("counter")) ?? ""),
      ),
    );
    await crowd.sleep(10);
  });
  const [way] = await crowd.finish(Promise.all(calls));
  return [way, await crowd.read(other, "copy")];
}

export async function incrementsOfOneRound(): Seen {
  const rig = await laneRig();
  const { crowd, one, other } = rig;
  const sums: Promise<unknown>[] = [];
  await behindJournal(rig, () => {
    sums.push(addOne(one), addOne(other));
    return crowd.sleep(5);
  });
  return [new Set(await crowd.finish(Promise.all(sums))), await crowd.read(other)];
}

export async function incrementBehindQueue(): Seen {
  const rig = await laneRig();
  const { crowd, server, one, other } = rig;
  const calls: Promise<unknown>[] = [];
  await behindJournal(rig, async () => {
    calls.push(addOne(one));
    await crowd.sleep(5);
    // A write that is too long to be shipped enters the commit queue without a turn.
    calls.push(
      server.items.batch([
        { key: "counter", value: "10" },
        { key: "unserved", value: "".padEnd(300_000) },
      ]),
    );
    await crowd.sleep(5);
  });
  await crowd.finish(Promise.all(calls));
  return [await crowd.read(other)];
}

export async function coldCounter(): Seen {
  return await countOnce(await laneRig(), "cold");
}

export async function counterOfGoneOwner(): Seen {
  const { crowd, one, other } = await laneRig();
  await crowd.finish(other.items.increment("calls", 5, { ephemeral: true }));
  await crowd.world.close(other);
  return [await crowd.finish(addOne(one, "calls"))];
}

export async function usedSecret(): Seen {
  const rig = await laneRig();
  await visit(rig, ...rig.wire.sent.slice(0, 1), nextRequest(rig.wire, "stranger"));
  return [await rig.crowd.read(rig.other)];
}

/** The member's own secret is lost on its way, so the server still waits for it. */
export async function wrongSecret(): Seen {
  const rig = await laneRig({ out: drop });
  delete rig.filters.out;
  const wrong = await visit(rig, new Uint8Array(LANE_SECRET_BYTES));
  const right = await visit(rig, ...rig.wire.sent);
  return [wrong, right].map((heardBytes) => heardBytes > CHALLENGE_FRAME_BYTES);
}

export async function wrongProof(): Seen {
  const rig = await laneRig({ in: (bytes) => bytes.map((byte) => byte ^ 1) });
  return [`${rig.wire.sent.length - 1} requests`, ...(await countOnce(rig))];
}
