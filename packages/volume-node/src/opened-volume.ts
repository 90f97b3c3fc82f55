import type { OpenedBlockDevice } from "@holdfast/block-device/internal";
import type { Logger } from "@holdfast/environment";
import type { SuperBlock } from "@holdfast/volume/internal";

/** A volume whose device is open. */
export interface OpenedVolume {
  readonly url: string;
  readonly device: OpenedBlockDevice;
  readonly superBlock: SuperBlock;
  readonly log: Logger;
}
