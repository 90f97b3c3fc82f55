/* How much the volume of a folder can still grow by itself. Its status counts that as room. */
import { devicePath, realPath, statPath } from "@holdfast/block-device/internal";
import { MIB } from "@holdfast/environment/internal";
import { FOLDER_LABEL } from "@holdfast/volume/internal";
import { freeSpaceOf } from "./free-space.ts";
import { capPathOf, readCap } from "./size-cap.ts";

/** The size of a new volume, and the smallest growth. */
export const FIRST_SIZE_BYTES: number = 16 * MIB;

/** The largest growth step. It is limited because a refused write may have to wait while the new space is zeroed. */
const STEP_BYTES_MAX = 1024 * MIB;

/** The first size of the series that has at least `bytes`: 16, 32, 48, 64, 96, 128, 192 MiB and so on, and whole GiB from 2 GiB on. */
export function seriesFrom(bytes: number): number {
  const halfBytes = 2 ** Math.floor(Math.log2(bytes)) / 2;
  const stepBytes = Math.min(STEP_BYTES_MAX, Math.max(FIRST_SIZE_BYTES, halfBytes));
  return Math.ceil(bytes / stepBytes) * stepBytes;
}

/** Rounds a size up to a multiple of {@link FIRST_SIZE_BYTES}, and to at least one. */
export function inSteps(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / FIRST_SIZE_BYTES)) * FIRST_SIZE_BYTES;
}

/**
 * The growth that both the size limit and the free disk space allow. 0 if that is less than one growth.
 *
 * @param maxSizeBytes - By default the limit that is recorded beside the volume.
 */
export async function growthRoomOf(url: string, maxSizeBytes?: number): Promise<number> {
  const measure = async (): Promise<number> => {
    const path = await realPath(devicePath(url) ?? url);
    const [{ size }, { freeBytes }] = await Promise.all([statPath(path), freeSpaceOf(path)]);
    const capBytes = maxSizeBytes ?? (await readCap(capPathOf(path)));
    return Math.floor(Math.min(capBytes - Number(size), freeBytes, Number.MAX_SAFE_INTEGER));
  };
  // An error here would also prevent a growth, which then reports it.
  const [room] = await Promise.allSettled([measure()]);
  return room.status === "fulfilled" && room.value >= FIRST_SIZE_BYTES ? room.value : 0;
}

/** The `growthRoom` callback for a process without a size limit of its own. Undefined unless the volume belongs to a folder. */
export function recordedGrowthRoom(
  url: string,
  { label }: { readonly label: string },
): (() => Promise<number>) | undefined {
  return label === FOLDER_LABEL && devicePath(url) !== undefined ? () => growthRoomOf(url) : undefined;
}
