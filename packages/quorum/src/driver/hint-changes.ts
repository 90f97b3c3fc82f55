import { BLOCK_BYTES, type BlockDevice, blockOffset } from "@holdfast/environment";
import { copyBytes } from "@holdfast/environment/stable";
import { BlockHeader } from "@holdfast/wire-format";
import { equalBytes } from "@holdfast/wire-format/stable";
import { type Hint, readHint } from "../hint.ts";
import type { QuorumRegion } from "../region.ts";
import { ReadMemory } from "./read-memory.ts";

/**
 * Finds the hints that have changed since the previous reading. It compares headers, which have checksums, so unchanged hints are not
 * decoded.
 */
export class HintChanges {
  readonly #region: QuorumRegion;
  readonly #device: BlockDevice;
  readonly #headers: Uint8Array[] = [];

  constructor(region: QuorumRegion, device: BlockDevice) {
    this.#region = region;
    this.#device = device;
  }

  /** All hints are new to the first reading. @throws {@link DeviceError} */
  async read(): Promise<readonly Hint[]> {
    const { hintsBlock, hintsCount } = this.#region;
    const memory = new ReadMemory();
    const bytes = memory.take(hintsCount);
    await this.#device.read(blockOffset(hintsBlock), bytes);
    const news: Hint[] = [];
    for (let index = 0; index < hintsCount; index += 1) {
      const block = bytes.subarray(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES);
      const header = block.subarray(0, BlockHeader.sizeBytes);
      const former = this.#headers[index];
      if (former !== undefined && equalBytes(former, header)) continue;
      this.#headers[index] = copyBytes(header);
      const hint = readHint(this.#region, hintsBlock + BigInt(index), block);
      if (hint !== undefined) news.push(hint);
    }
    memory.release();
    return news;
  }
}
