import { SeededRandom } from "@holdfast/memory-ports";
import { BlockError, NO_BLOCK } from "@holdfast/wire-format";
import { expect, test } from "vitest";
import { BTree, type TreeEntry, TreeMirror } from "../src/index.ts";
import { BlockStore } from "./block-store.ts";

const SEED = Number(process.env["SEED"] ?? 1);

function encodeNumber(number: number): Uint8Array {
  return new Uint8Array([number >>> 8, number]);
}

function words(entries: Iterable<TreeEntry>): string[] {
  return [...entries].map(({ key, value }) => `${key.join()}=${value.join()}`);
}

async function filled(store: BlockStore, count: number): Promise<BTree> {
  const tree = new BTree(NO_BLOCK, store, { payloadBytesMax: 164 });
  for (let number = 0; number < count; number += 1) await tree.put(encodeNumber(number), encodeNumber(0));
  await tree.flush(store, 1n);
  return tree;
}

test(`a mirror tells exactly what changed while a tree grows and empties, though old blocks are gone (SEED=${SEED})`, async () => {
  const random = new SeededRandom(SEED);
  const store = new BlockStore();
  const tree = await filled(store, 0);
  const mirror = new TreeMirror(store);
  let before: string[] = [];

  for (let round = 0; round < 40; round += 1) {
    for (let step = 0; step < 15; step += 1) {
      if (round < 20) await tree.put(encodeNumber(random.u32() % 300), encodeNumber(random.u32() % 2));
      else await tree.delete(encodeNumber(((round * 15 + step) * 7) % 300));
    }
    const root = await tree.flush(store, BigInt(round + 2));
    store.reclaim();
    const { removed, added } = await mirror.follow(root);

    const after: string[] = [];
    for await (const entry of tree.scan()) after.push(...words([entry]));
    const known = new Set(before);
    expect(words(removed)).toEqual(before.filter((word) => !after.includes(word)));
    expect(words(added)).toEqual(after.filter((word) => !known.has(word)));
    before = after;
  }
  expect(before).toEqual([]);
});

test("a mirror reads only the nodes that were written since its version", async () => {
  const store = new BlockStore();
  const tree = await filled(store, 1000);
  const mirror = new TreeMirror(store);
  await mirror.follow(tree.root);
  await tree.put(encodeNumber(500), encodeNumber(1));
  const { dirtyNodeCount } = tree;
  await tree.flush(store, 2n);
  store.readCount = 0;

  await mirror.follow(tree.root);

  expect(store.readCount).toBe(dirtyNodeCount);
});

test("a first reading that meets a reused block does not start from nothing again", async () => {
  const store = new BlockStore();
  const tree = await filled(store, 1000);
  const { root } = tree;
  await tree.put(encodeNumber(999), encodeNumber(1));
  const { dirtyNodeCount } = tree;
  await tree.flush(store, 2n);
  // Children are written first, so the least freed block is the leaf.
  store.blocks.delete(store.freed.reduce((a, b) => (a < b ? a : b)));
  const mirror = new TreeMirror(store);
  await expect(mirror.follow(root)).rejects.toBeInstanceOf(BlockError);
  store.readCount = 0;

  const { added } = await mirror.follow(tree.root);

  expect([[...added].length, store.readCount]).toEqual([1000, dirtyNodeCount]);
});
