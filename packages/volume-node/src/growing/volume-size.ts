import { openBlockDevice } from "@holdfast/block-device";
import { blockOffset, deferAsync } from "@holdfast/environment/internal";
import { readCurrentCommit, type SuperBlock } from "@holdfast/volume/internal";
import { nodeClock } from "@holdfast/platform-node";

/** The size of a volume in bytes. The super block has the size at mkfs, and the newest commit has the blocks added since. */
export async function volumeSizeOf(url: string, superBlock: SuperBlock): Promise<bigint> {
  const device = await openBlockDevice(url, { readOnly: true });
  await using _ = deferAsync(() => device.close());
  if (superBlock.isRenewing || device.sizeBytes === blockOffset(superBlock.blockCount))
    return device.sizeBytes;
  return blockOffset((await readCurrentCommit(superBlock, { device, clock: nodeClock })).layout.blockCount);
}
