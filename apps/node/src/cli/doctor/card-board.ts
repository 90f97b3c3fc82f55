/*
 * All device I/O of `holdfast doctor`. A doctor writes only one block, which is always one of the blocks for cards (card.ts).
 *
 * It overwrites a block only if the latest read showed that the block belongs to the volume. A valid super block does not prove that: one
 * copy may survive a reuse of the disk, and the disk may be reassigned while the doctor waits.
 */
import {
  BLOCK_BYTES,
  type BlockDevice,
  blockOffset,
  type Random,
  withoutSecrets,
} from "@holdfast/environment";
import { VolumeError } from "@holdfast/volume";
import { type Card, CARDS_BLOCK, CARDS_COUNT, isOfVolume, readCard, sealCard, Step } from "./card.ts";

/** The blocks for cards, one of which is this doctor's. */
export class CardBoard {
  readonly #fsid: bigint;
  readonly #device: BlockDevice;
  readonly #random: Random;
  readonly #bytes: Uint8Array = new Uint8Array(CARDS_COUNT * BLOCK_BYTES);
  #cards: readonly (Card | undefined)[] = [];
  #index = 0;

  constructor(fsid: bigint, ports: { readonly device: BlockDevice; readonly random: Random }) {
    this.#fsid = fsid;
    this.#device = ports.device;
    this.#random = ports.random;
  }

  /** The card that the latest read found in this doctor's block. */
  get ownCard(): Card | undefined {
    return this.#cards[this.#index];
  }

  /** Chooses a random block for this doctor, preferring blocks that no running doctor used at the latest read. */
  move(): void {
    const usable = [...this.#cards.keys()].filter((index) => isOfVolume(this.#fsid, this.#block(index)));
    const free = usable.filter((index) => (this.#cards[index]?.step ?? Step.finished) === Step.finished);
    const among = free.length > 0 ? free : usable;
    this.#index = among[this.#random.u32() % among.length] ?? this.#index;
  }

  /** The card in each block. */
  async read(): Promise<readonly (Card | undefined)[]> {
    await this.#device.read(blockOffset(CARDS_BLOCK), this.#bytes);
    this.#cards = Array.from({ length: CARDS_COUNT }, (_, index) =>
      readCard({ fsid: this.#fsid, address: CARDS_BLOCK + BigInt(index) }, this.#block(index)),
    );
    return this.#cards;
  }

  /** Reads a single block, so that the caller can time it. */
  readOne(): Promise<void> {
    return this.#device.read(blockOffset(this.#address), this.#block(this.#index));
  }

  /** @throws {@link VolumeError} if the latest read found other data in this doctor's block. */
  write(card: Card, options: { readonly isDurable: boolean }): Promise<void> {
    if (!isOfVolume(this.#fsid, this.#block(this.#index))) {
      const url = withoutSecrets(this.#device.url);
      const message = `${url} has other data where the volume had its hints, so doctor does not write there: check whether the disk was formatted again, or has another use now`;
      throw new VolumeError("ERR_HOLDFAST_NOT_A_VOLUME", message, url);
    }
    const address = this.#address;
    return this.#device.write(blockOffset(address), sealCard({ fsid: this.#fsid, address }, card), options);
  }

  #block(index: number): Uint8Array {
    return this.#bytes.subarray(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES);
  }

  get #address(): bigint {
    return CARDS_BLOCK + BigInt(this.#index);
  }
}
