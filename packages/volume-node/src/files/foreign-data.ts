/*
 * Looks through a whole file for data that formatting would destroy. An image or a database may well begin with zeros.
 */
import { BLOCK_BYTES, checkLive, MIB } from "@holdfast/environment/internal";
import { open } from "@holdfast/host/internal";
import { BLOCK_MAGIC, BlockHeader } from "@holdfast/wire-format/internal";

const ZEROS_BYTES = MIB;

/**
 * The offset of the first byte that is not zero. Undefined if there is none, or if it is in a block of a volume. A killed `mkfs` or
 * `restore` leaves such blocks without a super block, and the same command must work again.
 */
export async function findForeignData(
  path: string,
  signal: AbortSignal | undefined,
): Promise<number | undefined> {
  await using file = await open(path, "r");
  const [part, zeros] = [Buffer.alloc(ZEROS_BYTES), Buffer.alloc(ZEROS_BYTES)];
  // A completely sparse file has no data, however large it is.
  if ((await file.stat()).blocks === 0) return undefined;
  for (let offset = 0; ; offset += part.length) {
    checkLive(signal, "making the volume");
    const { bytesRead } = await file.read(part.fill(0), 0, part.length, offset);
    if (bytesRead === 0) return undefined;
    if (part.equals(zeros)) continue;
    const first = part.findIndex((byte) => byte !== 0);
    const start = first - (first % BLOCK_BYTES);
    const { magic, address } = BlockHeader.decode(part.subarray(start, start + BlockHeader.sizeBytes));
    const isOwn = magic === BLOCK_MAGIC && address === BigInt((offset + start) / BLOCK_BYTES);
    return isOwn ? undefined : offset + first;
  }
}
