/*
 * After scoutfs: members elect a server on the disk. It hands out locks, extents and merges, and the members do the work.
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { Actor } from "../actor.ts";
import { randomItems } from "../random-items.ts";
import type { Stage } from "../stage.ts";

const BLOCK_BYTES = 4096;
const OBJECT_BLOCKS = 256;
const READS = 1000;

/** Plays the scene. */
export async function cluster(stage: Stage): Promise<void> {
  const path = await stage.volume("shared.hf");
  const ada = await stage.member(path, { name: "ada" });
  const [bob, eve] = await Promise.all([
    stage.member(path, { name: "bob" }),
    stage.member(path, { name: "eve" }),
  ]);
  const { term } = await eve.call("status");
  assert.equal((await ada.call("logged", "election.won")).at(-1)?.term, term);
  stage.tell(
    "election",
    `the processes ada, bob and eve open one file; ada wins term ${term} on it, and serves`,
  );

  await bob.call("put", "main", { colour: "red" });
  const cached = await stage.until(
    () => eve.call("get", "colour", READS),
    ({ hitsCount }) => hitsCount === READS,
  );
  assert.equal(cached.value, "red");
  stage.tell(
    "locks",
    `eve reads "red" and keeps the lock: ${READS} more reads wait for neither server nor disk`,
  );
  await bob.call("put", "main", { colour: "blue" });
  assert.equal((await eve.call("get", "colour")).value, "blue");
  stage.tell("locks", `bob writes the key, which invalidates eve's cache: her next read gives "blue"`);

  for (const member of [bob, eve]) await showExtents(stage, path, member);
  const written = await showMerges(stage, ada, bob);

  await bob.child.stop("SIGKILL");
  await ada.child.stop("SIGKILL");
  const [won] = await stage.until(
    () => eve.call("logged", "election.won"),
    (wins) => wins.length > 0,
  );
  assert(won?.term !== undefined && won.term > term);
  assert.equal(won.adoptedTerm, term);
  stage.tell(
    "election",
    `SIGKILL to bob and ada; eve needs only the disk to win term ${won.term} and adopt term ${term}`,
  );
  assert.deepEqual(await eve.call("items", "load"), written);
  assert((await eve.call("check")).isSound);
  stage.tell("check", `eve reads all ${Object.keys(written).length} items, and finds the volume sound`);
}

/** Looks for an object's blocks in the raw file. */
async function showExtents(stage: Stage, path: string, member: Actor): Promise<void> {
  const block = randomBytes(BLOCK_BYTES);
  await member.call("openStore", "files", { create: true });
  await member.call("putObject", member.name, Buffer.alloc(OBJECT_BLOCKS * BLOCK_BYTES, block));
  const disk = await readFile(path);
  const found = new Set<number>();
  for (let at = 0; at < disk.length; at += BLOCK_BYTES)
    if (block.equals(disk.subarray(at, at + BLOCK_BYTES))) found.add(at / BLOCK_BYTES);
  assert.equal(found.size, OBJECT_BLOCKS);
  const firsts = [...found].filter((number) => !found.has(number - 1));
  const finals = [...found].filter((number) => !found.has(number + 1));
  const extents = firsts.map((first, index) => `${first} to ${finals[index]}`).join(", ");
  stage.tell(
    "extents",
    `${member.name} stores an object of ${found.size} blocks; the raw file has it once, in blocks ${extents}`,
  );
}

/** Writes until the server's log has finished merges of several members, and resolves with the items. */
async function showMerges(stage: Stage, server: Actor, writer: Actor): Promise<Record<string, string>> {
  const { members } = await server.call("status");
  const written: Record<string, string> = {};
  const merged = new Map<string, string>();
  while (merged.size < 2) {
    const items = randomItems("item/", 10);
    await writer.call("put", "load", items);
    // Many small segments make work for merges out of little data.
    await writer.call("writeSegments");
    Object.assign(written, items);
    const done = await server.call("logged", "compaction.done");
    for (const { job, worker } of await server.call("logged", "compaction.started")) {
      const blocks = done.find((line) => line.job === job)?.outputs ?? 0;
      const name = members.find(({ rid }) => rid === worker)?.name;
      if (name !== undefined && blocks > 0) merged.set(name, `${name} does merge ${job} (${blocks} blocks)`);
    }
  }
  stage.tell(
    "merges",
    `${writer.name} writes ${Object.keys(written).length} items; ${[...merged.values()].join(", ")}`,
  );
  return written;
}
