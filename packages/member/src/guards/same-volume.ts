/*
 * Checks that the device still holds the volume that this member opened.
 *
 * A voter notices a change in its elections. Any other member would search for a server for ever, with the identity and key that it
 * read when it opened the volume.
 */
import { type BlockDevice, DeviceError } from "@holdfast/environment";
import { CorruptionError } from "@holdfast/quorum";
import {
  VOLUME_FORMAT_HASH,
  readSuperToRenew,
  type SuperBlock,
  VolumeError,
  type VolumeErrorCode,
} from "@holdfast/volume/internal";

/** The errors for a valid super block in another format. They prove a different volume, because the opened one had this build's format. */
const OF_ANOTHER_BUILD: ReadonlySet<VolumeErrorCode> = new Set([
  "ERR_HOLDFAST_FORMAT_HASH",
  "ERR_HOLDFAST_FORMAT_VERSION",
]);

/**
 * Returns an error if a valid super block names another volume, key or generation of terms: this member will never find a server then.
 * Returns undefined if the volume is the same, or if damage leaves the question open.
 */
export async function foreignVolume(
  device: BlockDevice,
  own: Pick<SuperBlock, "fsid" | "key" | "generation" | "termBase">,
): Promise<CorruptionError | undefined> {
  try {
    const { superBlock } = await readSuperToRenew(device, VOLUME_FORMAT_HASH);
    const { fsid, key, generation } = superBlock;
    const isSame = fsid === own.fsid && generation === own.generation && isEqual(key, own.key);
    if (isSame) return undefined;
  } catch (error) {
    if (error instanceof DeviceError) return undefined;
    if (!(error instanceof VolumeError)) throw error;
    if (!OF_ANOTHER_BUILD.has(error.code)) return undefined;
  }
  return new CorruptionError(
    "ERR_HOLDFAST_TERMS_FOREIGN",
    `${device.url} no longer holds the volume that this process opened, probably because mkfs or renew was run on it; end this process, and open the volume again if the change was intended`,
    own.termBase,
  );
}

function isEqual(first: Uint8Array, second: Uint8Array): boolean {
  return first.length === second.length && first.every((byte, index) => byte === second[index]);
}
