/*
 * One story for each rule of lifetimes. Each returns what it saw, so that it runs on mutants too.
 */
import { MIB, utf8 } from "@holdfast/environment/internal";
import { datasetRange, MAIN_DATASET, userKey, userKeyBytes } from "@holdfast/item-store/internal";
import type { Member } from "../../src/index.ts";
import { listed, type PastRig, sleep } from "../snapshots/past-rig.ts";
import { MemberWorld } from "../world/member-world.ts";

/** Two rounds of the reaper, and its work. */
export const PROMPT_MS = 600;

const DAY_MS = 86_400_000;

/** The keys that take space in a dataset, ended or not. */
export async function storedKeys({ store }: Member, dataset: bigint = MAIN_DATASET): Promise<string[]> {
  const keys: string[] = [];
  for await (const page of store.scan(datasetRange(dataset)))
    for (const { key } of page) keys.push(utf8.decode(userKeyBytes(key)));
  return keys;
}

const STORIES: Readonly<Record<string, (rig: PastRig) => Promise<unknown>>> = {
  async lookalike({ server, here }) {
    await here.put("ended", "x", { expiresAtMs: 0 });
    await here.put(
      "copy",
      (await server.member.store.get(userKey(MAIN_DATASET, utf8.encode("ended")))) ?? "",
    );
    return (await here.get("copy"))?.length;
  },

  async readAfterEnd({ world, here }) {
    await here.put("k", "1", { expiresMs: 20 });
    await sleep(world, 20);
    return await Promise.all([here.get("k"), here.count()]);
  },

  /** The new value is on its way to the journal while the reaper finds the old one. */
  async renewalUnderWay({ world, other, there }) {
    await there.put("k", "old", { expiresMs: 10 });
    await sleep(world, 200);
    const { device } = other.host;
    const [write, slow] = [device.write.bind(device), sleep(world, 100)];
    Object.assign(device, {
      write: (...given: Parameters<typeof write>) => slow.then(() => write(...given)),
    });
    await there.put("k", "new");
    await sleep(world, PROMPT_MS);
    return await listed(there.scan());
  },

  async allDie({ world, server, other, here, there }) {
    await here.batch([
      { key: "a", value: "1", ephemeral: true },
      { key: "b", value: "1", expiresMs: 4000 },
    ]);
    await server.member.store.flush();
    await there.batch([
      { key: "c", value: "1", ephemeral: true },
      { key: "d", value: "1" },
    ]);
    for (const { host } of [server, other]) host.kill();
    const later = sleep(world, 4000 + PROMPT_MS);
    const next = await world.begin().opening;
    const first = await listed((await next.dataset()).scan());
    await later;
    return [first, await storedKeys(next)];
  },

  /** The ban keeps the items of the closed owner from being deleted. */
  async failOver({ world, server, here, there }) {
    const third = await world.begin({ listenAddress: undefined }).opening;
    const [items, open, closed] = [await third.dataset(), third.itemOwner(), third.itemOwner()];
    await here.put("server", "1", { ephemeral: true });
    await items.batch(
      Object.entries({ member: true, open, closed }).map(([key, ephemeral]) => ({
        key,
        value: "1",
        ephemeral,
      })),
    );
    await here.setProperties({ readOnly: true });
    await closed.close();
    server.host.kill();
    return await listed(there.scan());
  },

  /** Nothing else needs the dead member's locks, and its process cannot be seen. */
  async silentOwner({ world, server, other, here, there }) {
    await there.put("k", "1", { ephemeral: true });
    const before = await listed(here.scan());
    other.host.kill();
    await sleep(world, 2000 + PROMPT_MS);
    return [before, await storedKeys(server.member)];
  },

  /** Counts the rounds: each asks once what has ended. */
  async nothingDue({ world, server, other, there }) {
    const write = (): Promise<void> =>
      there.batch([
        { key: "session", value: "1", expiresMs: DAY_MS },
        { key: "present", value: "1", ephemeral: true },
      ]);
    await write();
    await other.member.store.flush();
    await write();
    await sleep(world, 2 * PROMPT_MS);
    let roundsCount = 0;
    for (const { lifetimes } of [server.member.store, other.member.store]) {
      const ends = lifetimes.ends.bind(lifetimes);
      lifetimes.ends = (...given) => {
        roundsCount += 1;
        return ends(...given);
      };
    }
    await write();
    await sleep(world, 11_000);
    return roundsCount;
  },

  async earlierEnd({ world, other, there }) {
    await there.put("late", "1", { expiresMs: DAY_MS });
    await there.put("soon", "1", { expiresMs: 1000 });
    await sleep(world, 1000 + PROMPT_MS);
    return await storedKeys(other.member);
  },

  async clockStep({ world, other, there }) {
    await there.put("k", "1", { expiresMs: DAY_MS });
    const wallMs = world.clock.wallMs.bind(world.clock);
    world.clock.wallMs = () => wallMs() + DAY_MS;
    await sleep(world, 10_000 + PROMPT_MS);
    return await storedKeys(other.member);
  },

  async lateEnds({ world, server, other, there }) {
    const [fresh, flushed] = [other.member.itemOwner(), other.member.itemOwner()];
    await there.put("flushed", "1", { ephemeral: flushed });
    await there.put("member", "1", { ephemeral: true });
    await other.member.store.flush();
    await there.put("fresh", "1", { ephemeral: fresh });
    const seen: string[][] = [];
    for (const owner of [fresh, flushed, other.member]) {
      await sleep(world, 2 * PROMPT_MS);
      await owner.close();
      await sleep(world, PROMPT_MS);
      seen.push(await storedKeys(server.member));
    }
    return seen;
  },

  /** The row has a key of its own, which the server's reaper does not know. */
  async foreignOwner({ world, server, other, here }) {
    const owner = server.member.itemOwner();
    await here.put("a", "1", { ephemeral: owner });
    const stored = await server.member.store.get(userKey(MAIN_DATASET, utf8.encode("a")));
    await other.member.store.transact([{ key: userKey(MAIN_DATASET, utf8.encode("z")), value: stored }]);
    await sleep(world, PROMPT_MS);
    await owner.close();
    await sleep(world, PROMPT_MS);
    return await storedKeys(other.member);
  },

  async slowCommit({ world, server, other, there }) {
    await there.put("k", "1", { expiresMs: 3000 });
    const { device } = server.host;
    const write = device.write.bind(device);
    Object.assign(device, {
      write: (...given: Parameters<typeof write>) => sleep(world, 200).then(() => write(...given)),
    });
    await other.member.store.flush();
    Object.assign(device, { write });
    await sleep(world, 3000 + PROMPT_MS);
    return await storedKeys(other.member);
  },
};

/** Plays a story on a new volume with two members. */
export async function play(story: string): Promise<unknown> {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const [server, other] = [await world.open(), await world.open()];
  const [here, there] = await Promise.all([server.member.dataset(), other.member.dataset()]);
  return await world.finish(
    STORIES[story]?.({ world, server, other, here, there }) ?? Promise.reject(new Error(story)),
  );
}
