/*
 * What follows from the size of a volume that may grow (docs/internals/protocols/members.md).
 *
 * Nothing that mkfs has placed ever moves (A1). The extents' area is extended over the former end of the volume, whose blocks stay reserved.
 */
import { type BlockDevice, blockOffset } from "@holdfast/environment";
import { layoutFor, type VolumeLayout } from "./layout.ts";
import { sizesFor, type VolumeSizes } from "./sizes.ts";
import { type SuperBlock, truncatedError, type VolumeError } from "./super-block.ts";

/** The least growth, 16 MiB. The reserves rise in steps, and could take all of a smaller one. */
export const GROWTH_BLOCKS_MIN = 4096n;

/** The layout after a growth by `addedBlocks` in total. The last block leads to the second super block. */
export function grownLayout(layout: VolumeLayout, addedBlocks: bigint): VolumeLayout {
  if (addedBlocks === 0n) return layout;
  const blockCount = layout.superCopyBlock + 1n + addedBlocks;
  return { ...layout, blockCount, dataCount: blockCount - 1n - layout.dataBlock };
}

/** The blocks of a whole volume whose extents' area has `dataCount` blocks now, as its status says. */
export function blockCountOf(
  { blockCount, termsMax }: Pick<SuperBlock, "blockCount" | "termsMax">,
  dataCount: bigint,
): bigint {
  const first = layoutFor(blockOffset(blockCount), termsMax);
  return dataCount === first.dataCount ? blockCount : first.dataBlock + dataCount + 1n;
}

/** The error for a device that lacks blocks of a layout, even when measured again. @throws {@link DeviceError} */
export async function truncationOf(
  device: BlockDevice,
  { blockCount }: VolumeLayout,
): Promise<VolumeError | undefined> {
  if (blockOffset(blockCount) > device.sizeBytes) await device.remeasure?.();
  return blockOffset(blockCount) > device.sizeBytes ? truncatedError(device, blockCount) : undefined;
}

/** The layout and the sizes of a volume, as far as one member or server knows them. */
export class VolumeGeometry {
  /** The current sizes. All components share this object, and growth changes it in place, so read a size only when it is needed. */
  readonly sizes: VolumeSizes;
  #layout: VolumeLayout;

  constructor(layout: VolumeLayout) {
    this.#layout = layout;
    this.sizes = sizesFor(layout.dataCount);
  }

  get layout(): VolumeLayout {
    return this.#layout;
  }

  /** Applies a committed size. Returns false if that size is not greater than the known size. */
  follow(addedBlocks: bigint): boolean {
    const grown = grownLayout(this.#layout, addedBlocks);
    if (grown.blockCount <= this.#layout.blockCount) return false;
    this.#layout = grown;
    Object.assign(this.sizes, sizesFor(grown.dataCount));
    return true;
  }
}
