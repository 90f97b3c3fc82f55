/*
 * Kernel and disk may write any of the dirty pages before the power goes. Left alone they write neighbours together and in
 * order, which hardly ever leaves a gap. So a random half of the pages that were really lost is written afterwards.
 */
import { open, readFile } from "node:fs/promises";
import type { SeededRandom } from "@holdfast/memory-ports";
import type { MountedDisk } from "./mounted-disk.ts";

const PAGE_BYTES = 4096;

/** Reboots, and keeps some of the unflushed pages of `path`. Resolves with the gaps: lost pages just before a kept one. */
export async function rebootDuringWriteBack(
  disk: MountedDisk,
  path: string,
  random: SeededRandom,
): Promise<number> {
  const cached = await readFile(path);
  await disk.reboot();
  await using file = await open(path, "r+");
  const stable = await file.readFile();
  let [gapsCount, lostEnd] = [0, -1];
  for (let offset = 0; offset < stable.length; offset += PAGE_BYTES) {
    const page = cached.subarray(offset, offset + PAGE_BYTES);
    if (page.equals(stable.subarray(offset, offset + PAGE_BYTES))) continue;
    if (random.u32() % 2 === 0) lostEnd = offset + PAGE_BYTES;
    else await file.write(page, 0, page.length, offset);
    if (lostEnd === offset) gapsCount += 1;
  }
  await file.sync();
  return gapsCount;
}
