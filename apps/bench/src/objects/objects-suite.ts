/*
 * Objects: one large object beside the bare disk, and small objects beside plain files.
 */
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { constants, read } from "node:fs";
import { open, readFile, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { createVolumeFile } from "@holdfast/block-device";
import { MIB } from "@holdfast/environment/internal";
import { SeededRandom } from "@holdfast/memory-ports/seeded-random";
import { streamBuffer } from "@holdfast/net-reliable";
import { makeVolume, type ObjectStore, openVolume } from "holdfast";
import { measureRow, ratePerSecond, type Row } from "../contest.ts";
import { withDirectory } from "../scratch.ts";
import { shuffled } from "../seeded.ts";

/** Work of the objects suite. */
export interface ObjectsSizes {
  /** Size of the large object; a multiple of 4. */
  readonly largeMiB: number;
  readonly randomReads: number;
  readonly smallObjects: number;
}

interface Setting extends ObjectsSizes {
  readonly store: ObjectStore;
  /** The peers' file. */
  readonly path: string;
  readonly runs: number;
}

const DD = "dd, direct";
const DURABLE_DD = "dd, direct and durable";
const BARE = "direct reads of a file";

/** As much as a member has in flight. */
const DD_MIB = 4;

/** The file in the page cache that `dd` writes again and again. */
const SOURCE_MIB = 512;

const OUTSTANDING = 16;
const RANDOM_BYTES = 64 * 1024;
const SMALL_BYTES = 16 * 1024;

/** Measures the objects rows. */
export function measureObjects(sizes: ObjectsSizes, runs: number): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const [url, path] = [join(directory, "volume"), join(directory, "file")];
    await makeVolume(url, { sizeBytes: BigInt((sizes.largeMiB * 1.5 + 32) * MIB) });
    await createVolumeFile(path, BigInt(sizes.largeMiB * MIB));
    const volume = await openVolume(url);
    try {
      const setting = { ...sizes, store: await volume.objects("bench"), path, runs };
      return [...(await sequentialRows(setting)), await randomRow(setting), ...(await smallRows(setting))];
    } finally {
      await volume.close();
    }
  });
}

async function sequentialRows({ store, path, largeMiB, runs }: Setting): Promise<readonly Row[]> {
  const shared = { unit: "MiB/s", isLowerBetter: false, runs, goals: { [DD]: 0.7 } };
  const size = largeMiB * MIB;
  const chunk = randomBytes(MIB);
  const rate = (work: () => Promise<unknown>) => () =>
    ratePerSecond(largeMiB, async () => void (await work()));
  const readers = { [DD]: rate(() => dd(largeMiB, `if=${path}`, "of=/dev/null", "iflag=direct")) };
  // Virtual disks are faster with zeros, so both sides write the same random bytes.
  const source = `${path}.source`;
  await writeFile(
    source,
    Array.from({ length: Math.min(largeMiB, SOURCE_MIB) }, () => chunk),
    { flush: true },
  );
  const writeAll = async (flags: string): Promise<void> => {
    for (let at = 0; at < largeMiB; at += SOURCE_MIB)
      await dd(
        Math.min(SOURCE_MIB, largeMiB - at),
        `if=${source}`,
        `of=${path}`,
        `seek=${at / DD_MIB}`,
        `oflag=${flags}`,
        at + SOURCE_MIB < largeMiB ? "conv=notrunc" : "conv=notrunc,fdatasync",
      );
  };
  const reused = new Uint8Array(MIB);
  const streamRow = (row: string, options: Parameters<ObjectStore["stream"]>[1]): Promise<Row> =>
    measureRow({
      ...shared,
      row,
      ours: rate(async () => {
        let bytes = 0;
        for await (const { length } of store.stream("large", options)) bytes += length;
        if (bytes !== size) throw new Error(`a stream had ${bytes} bytes instead of ${size}`);
      }),
      peers: readers,
    });
  return [
    await measureRow({
      ...shared,
      row: `put of ${largeMiB} MiB`,
      before: async () => void (await store.delete("large")),
      ours: rate(() =>
        store.put(
          "large",
          Array.from({ length: largeMiB }, () => chunk),
          { size },
        ),
      ),
      peers: { [DD]: rate(() => writeAll("direct")), [DURABLE_DD]: rate(() => writeAll("direct,dsync")) },
    }),
    await streamRow(`stream of ${largeMiB} MiB`, {}),
    await streamRow(`stream of ${largeMiB} MiB, one buffer for all chunks`, { allocate: () => reused }),
    await measureRow({
      ...shared,
      row: `${largeMiB} MiB read through one buffer`,
      ours: rate(async () => {
        const object = await store.open("large");
        const into = new Uint8Array(MIB);
        for (let at = 0; at < size; at += MIB) await object.read(at, into);
        await object.close();
        if (!chunk.equals(into)) throw new Error("an object has other bytes than were written");
      }),
      peers: readers,
    }),
  ];
}

function dd(mib: number, ...words: readonly string[]): Promise<unknown> {
  return promisify(execFile)("dd", [...words, `bs=${DD_MIB}M`, `count=${mib / DD_MIB}`]);
}

async function randomRow({ store, path, largeMiB, randomReads, runs }: Setting): Promise<Row> {
  const order = shuffled(new SeededRandom(1), (largeMiB * MIB) / RANDOM_BYTES);
  // Direct reads need memory that starts at a page.
  const memory = streamBuffer(OUTSTANDING * RANDOM_BYTES);
  const rate = (readAt: (offset: number, into: Uint8Array) => Promise<unknown>) => () =>
    overlappedRate(randomReads, (index, loop) =>
      readAt(
        (order[index % order.length] ?? 0) * RANDOM_BYTES,
        memory.subarray(loop * RANDOM_BYTES, (loop + 1) * RANDOM_BYTES),
      ),
    );
  const readFrom = promisify(read);
  const object = await store.open("large");
  const file = await open(path, constants.O_RDONLY | constants.O_DIRECT);
  try {
    return await measureRow({
      row: `random reads of 64 KiB, ${OUTSTANDING} outstanding`,
      unit: "reads/s",
      isLowerBetter: false,
      runs,
      ours: rate((offset, into) => object.read(offset, into)),
      peers: { [BARE]: rate((offset, into) => readFrom(file.fd, into, 0, into.length, offset)) },
      goals: { [BARE]: 0.8 },
    });
  } finally {
    await Promise.all([file.close(), object.close()]);
  }
}

async function smallRows({ store, path, smallObjects, runs }: Setting): Promise<readonly Row[]> {
  const shared = { unit: "objects/s", isLowerBetter: false, runs };
  const bytes = randomBytes(SMALL_BYTES);
  const rate = (work: (index: number) => Promise<unknown>) => () => overlappedRate(smallObjects, work);
  return [
    await measureRow({
      ...shared,
      row: `puts of 16 KiB, ${OUTSTANDING} outstanding`,
      ours: rate((index) => store.put(`small-${index}`, bytes)),
      peers: { "files, synced and renamed": rate((index) => replaceFile(`${path}-${index}`, bytes)) },
    }),
    await measureRow({
      ...shared,
      row: `reads of 16 KiB by name, ${OUTSTANDING} outstanding`,
      ours: rate((index) => store.read(`small-${index}`)),
      peers: { "files in the page cache": rate((index) => readFile(`${path}-${index}`)) },
    }),
  ];
}

/** Atomic and durable, like a put. */
async function replaceFile(path: string, bytes: Uint8Array): Promise<void> {
  const file = await open(`${path}.new`, "w");
  await file.write(bytes);
  await file.datasync();
  await file.close();
  await rename(`${path}.new`, path);
  const folder = await open(dirname(path));
  await folder.sync();
  await folder.close();
}

function overlappedRate(
  count: number,
  work: (index: number, loop: number) => Promise<unknown>,
): Promise<number> {
  return ratePerSecond(count, async () => {
    const loops = Array.from({ length: OUTSTANDING }, async (_, loop) => {
      for (let index = loop; index < count; index += OUTSTANDING) await work(index, loop);
    });
    await Promise.all(loops);
  });
}
