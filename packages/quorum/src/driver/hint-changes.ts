import type { BlockDevice } from "@holdfast/environment";
import { copyBytes } from "@holdfast/environment/stable";
import { BlockHeader } from "@holdfast/wire-format";
import { equalBytes } from "@holdfast/wire-format/stable";
import { type Hint, readHint } from "../hint.ts";
import type { QuorumRegion } from "../region.ts";
import { readHintBlocks } from "./block-io.ts";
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
    const { hintsBlock } = this.#region;
    const memory = new ReadMemory();
    const blocks = await readHintBlocks(this.#region, this.#device, memory);
    const news: Hint[] = [];
    for (const [index, block] of blocks.entries()) {
      if (block === undefined) continue;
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
