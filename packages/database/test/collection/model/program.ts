/* A program has each episode once, in a seeded order. Writes and queries of all peers follow each one. */
import { createReadStream } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { restoreVolume } from "@holdfast/volume-node";
import { newFolder } from "@holdfast/workplace";
import { expect } from "vitest";
import type { Pass } from "./actor.ts";
import { KEYS_COUNT } from "./choices.ts";
import { applyBatch, NOT_UNIQUE, PLAIN_INDEXES } from "./content.ts";
import type { Peer } from "./peers.ts";
import { agree, DIFFERS, outcomeOf, World } from "./world.ts";

const WRITES_COUNT = 8;

/** About the time of a step, so that kills hit all its parts. */
const KILL_DELAY_MS_MAX = 30;

export async function runProgram(seed: number, newPeer: () => Peer): Promise<void> {
  const world = new World(seed, newPeer);
  const { choices, content } = world;
  try {
    await world.open(await newFolder());
    content.indexes.set("email", PLAIN_INDEXES.email).set("alias", choices.uniqueIndex());
    await world.declaring[0].call("finish", { indexes: Object.fromEntries(content.indexes) });
    const users = Array.from({ length: KEYS_COUNT }, (_, at) => choices.put(at, `${at}@example.org`));
    await agree("the first batch", world.old.call("batch", users), applyBatch(content, users));
    for (const episode of [
      build,
      ...choices.shuffled([migrate, rebuild, failToBuild, race, expire, rollBack, restore]),
    ]) {
      await episode(world);
      await repeat(() => world.write(world.anyPeer()));
      await world.deleteSome(...choices.one([...world.content.indexes]));
      for (const [name, index] of world.content.indexes) await world.query(name, index);
      await world.queryByKey();
    }
    await world.compareAll();
  } finally {
    await Promise.all(world.peers.map((peer) => peer.kill()));
  }
}

async function repeat(step: () => Promise<void>): Promise<void> {
  for (let count = 0; count < WRITES_COUNT; count += 1) await step();
}

/** One peer begins the pass and is killed, and two resume it at once. `write` runs during both parts, and between them. */
async function interrupt(world: World, pass: Pass, write: () => Promise<void>): Promise<void> {
  const delayMs = world.choices.below(KILL_DELAY_MS_MAX);
  const beginAndDie = async (): Promise<number> => {
    const doneCount = await world.declaring[0].call("begin", pass);
    await sleep(delayMs);
    await world.replacePeer();
    return doneCount;
  };
  const dying = beginAndDie();
  // After a failed write, the new peer must still be there to be ended.
  const [doneCount] = await Promise.all([dying, repeat(write)]).finally(() => dying);
  await repeat(write);
  const resumed = Promise.all(world.declaring.map((peer) => peer.call("finish", pass)));
  const [counts] = await Promise.all([resumed, repeat(write)]);
  expect(counts.flat(), `the work that was left ${DIFFERS}`).not.toEqual([]);
  // A rebuild finishes the interrupted pass, and then makes its own.
  if (pass !== "rebuild")
    expect(Math.min(...counts.flat()), `the progress ${DIFFERS}`).toBeGreaterThan(doneCount);
}

async function build(world: World): Promise<void> {
  const indexes = { ...PLAIN_INDEXES, ...world.choices.indexes() };
  await interrupt(world, { indexes }, () => world.write(world.old));
  for (const [name, index] of Object.entries(indexes)) world.content.indexes.set(name, index);
  await world.compareAll();
}

async function migrate(world: World): Promise<void> {
  const pass = { migration: "bonus" } as const;
  await interrupt(world, pass, () => world.score(world.old));
  const { records } = world.content;
  for (const [key, { value, expiresAtMs }] of records)
    records.set(key, { value: { ...value, points: value.points + 3, migrations: ["bonus"] }, expiresAtMs });
  await agree("a finished migration", world.old.call("finish", pass), []);
  await world.compareAll();
}

/** The old indexes answer meanwhile. */
async function rebuild(world: World): Promise<void> {
  // It would hide earlier damage.
  await world.compareAll();
  await interrupt(world, "rebuild", async () => {
    await world.write(world.old);
    await agree("a count", world.old.call("count", "rank", {}), world.content.records.size);
  });
}

async function failToBuild({ declaring }: World): Promise<void> {
  const indexes = { team: { fields: ["team"], unique: true }, points: { fields: ["points"] } } as const;
  await Promise.all(
    declaring.map((peer) => agree("a build on duplicates", peer.call("finish", { indexes }), NOT_UNIQUE)),
  );
}

/** All peers claim one address at once, and then update the winner at once. */
async function race(world: World): Promise<void> {
  const claims = world.peers.map((peer, at) => ({ peer, put: world.choices.put(at, "first@example.org") }));
  const outcomes = await Promise.all(claims.map(({ peer, put }) => outcomeOf(peer.call("write", put))));
  expect(outcomes.filter(Boolean), `a race ${DIFFERS}`).toEqual([NOT_UNIQUE, NOT_UNIQUE]);
  const won = claims.filter((_, at) => outcomes[at] === undefined).map(({ put }) => put);
  applyBatch(world.content, won);
  await Promise.all(world.peers.map((peer) => world.score(peer, won[0]?.key)));
}

/** Other records take the addresses of the expired ones. */
async function expire(world: World): Promise<void> {
  const { choices, content } = world;
  for (let count = 0; count < 3; count += 1) {
    const [key, { value }] = choices.one([...content.records]);
    await agree("setLifetime", world.anyPeer().call("expire", key, 1 + choices.below(40)), true);
    for (const peer of world.peers) await expect.poll(() => peer.call("has", key)).toBe(false);
    content.records.delete(key);
    const put = choices.put(undefined, value.email ?? undefined);
    await agree("a put after an expiry", world.anyPeer().call("write", put), applyBatch(content, [put]));
  }
}

async function rollBack(world: World): Promise<void> {
  await world.anyPeer().call("snapshot");
  await changeInVain(world);
  await world.anyPeer().call("rollback");
}

async function restore(world: World): Promise<void> {
  const [file, folder] = [`${world.folder}.backup`, `${world.folder}.restored`];
  await world.anyPeer().call("backup", file);
  await changeInVain(world);
  for (const peer of world.peers) await peer.call("close");
  await mkdir(folder);
  await restoreVolume(createReadStream(file), join(folder, "volume.hf"));
  await world.open(folder);
}

/** Changes records and indexes. The model then forgets that. */
async function changeInVain(world: World): Promise<void> {
  const before = structuredClone(world.content);
  const index = world.choices.one(["rank", "joined", "seat", "tags", "city"]);
  await agree("dropIndex", world.anyPeer().call("dropIndex", index), true);
  await agree("a dropped index", world.anyPeer().call("count", index, {}), "ERR_HOLDFAST_INDEX_UNKNOWN");
  await repeat(() => world.write(world.anyPeer()));
  world.content = before;
}
