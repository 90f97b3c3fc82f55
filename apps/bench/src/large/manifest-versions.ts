/*
 * What a version of a large manifest costs. The tree is real and its nodes lie in memory; the segments exist only as entries.
 */
import { BTree, NodeCache, type NodeReader, type NodeWriter } from "@holdfast/btree";
import { levelLimit, Manifest, ManifestMirror, planCompaction } from "@holdfast/compaction/internal";
import { invariant } from "@holdfast/environment";
import { SeededRandom } from "@holdfast/memory-ports/seeded-random";
import { SEGMENT_BLOCKS, type SegmentRef } from "@holdfast/segment";
import { type BlockRef, type Key, KEY_BYTES, NO_BLOCK } from "@holdfast/wire-format/internal";
import { median } from "../contest.ts";

/** Segments that each version replaces, as a merge does. */
const REPLACED_COUNT = 11;

const HASH = new Uint8Array(16);

/** Costs of one manifest; those of a version are medians. */
export interface ManifestCosts {
  readonly firstMs: number;
  /** Changing the tree and the view, and looking for the next merge. */
  readonly serverUs: number;
  readonly memberUs: number;
  readonly readNodes: number;
}

/** Measures `versions` versions of a manifest of so many full segments. */
export async function measureManifest(segmentCount: number, versions: number): Promise<ManifestCosts> {
  const nodes = new MemoryNodes();
  const tree = new BTree(NO_BLOCK, nodes, { cache: new NodeCache(4096) });
  const manifest = new Manifest(tree);
  for (const ref of fullLevels(segmentCount)) await manifest.add(ref);
  await tree.flush(nodes, 1n);
  const mirror = new ManifestMirror(nodes);
  const openedMs = performance.now();
  let view = await mirror.follow(tree.root);
  const firstMs = performance.now() - openedMs;

  const random = new SeededRandom(1);
  const [server, member, reads]: [number[], number[], number[]] = [[], [], []];
  for (let version = 0; version < versions; version += 1) {
    const level = view.level(view.deepestLevel);
    const from = random.u32() % level.length;
    const removed = level.slice(from, from + REPLACED_COUNT);
    const added = removed.map(successorOf);
    const startMs = performance.now();
    for (const ref of removed) await manifest.remove(ref);
    for (const ref of added) await manifest.add(ref);
    await tree.flush(nodes, 1n);
    view = view.changed({ removed, added });
    planCompaction(view, new Map(), new Map());
    const committedMs = performance.now();
    nodes.readCount = 0;
    const followed = await mirror.follow(tree.root);
    member.push(1000 * (performance.now() - committedMs));
    server.push(1000 * (committedMs - startMs));
    reads.push(nodes.readCount);
    invariant(
      followed.segmentCount === segmentCount && added.every((ref) => followed.has(ref)),
      "a member sees each version",
    );
  }
  return { firstMs, serverUs: median(server), memberUs: median(member), readNodes: median(reads) };
}

function successorOf(ref: SegmentRef): SegmentRef {
  return { ...ref, id: ref.id + (1n << 32n) };
}

/** Levels that each cover all keys and hold one segment too many, so that there is a merge to plan. */
function* fullLevels(segmentCount: number): Generator<SegmentRef, void, void> {
  for (let level = 1, leftCount = segmentCount; leftCount > 0; level += 1) {
    const count = Math.min(leftCount, levelLimit(level) + 1);
    const width = Math.floor(2 ** 32 / count);
    for (let index = 0; index < count; index += 1, leftCount -= 1)
      yield {
        id: BigInt(leftCount),
        level,
        order: 0n,
        first: keyAt(index * width),
        last: keyAt((index + 1) * width - 1),
        extent: { start: 1n, lengthBlocks: SEGMENT_BLOCKS },
        footer: { address: 1n, seq: 1n, hash: HASH },
        itemCount: 30_000,
        tombstoneCount: 0,
        seqMax: 1n,
        writer: 1n,
      };
  }
}

function keyAt(position: number): Key {
  const key = Buffer.alloc(KEY_BYTES);
  key.writeUInt32BE(position);
  return key;
}

class MemoryNodes implements NodeReader, NodeWriter {
  readCount = 0;
  readonly #payloads: Map<bigint, Uint8Array> = new Map();
  #address = 0n;

  async read({ address }: BlockRef): Promise<Uint8Array> {
    const payload = this.#payloads.get(address);
    invariant(payload !== undefined, "no freed node is read");
    this.readCount += 1;
    return payload;
  }

  allocate(): bigint {
    this.#address += 1n;
    return this.#address;
  }

  async write(address: bigint, seq: bigint, payload: Uint8Array): Promise<BlockRef> {
    this.#payloads.set(address, payload);
    return { address, seq, hash: HASH };
  }

  free({ address }: BlockRef): void {
    this.#payloads.delete(address);
  }
}
