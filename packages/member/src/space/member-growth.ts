/* A member's part in the growth of its volume (docs/internals/protocols/members.md). */
import type { BlockDevice, Logger } from "@holdfast/environment";
import {
  Command,
  EMPTY_BODY,
  grownLayout,
  GrowRefusedError,
  GrowReply,
  Growth,
  Refusal,
  type Respond,
  truncationOf,
  type VolumeGeometry,
} from "@holdfast/volume/internal";

/** Options of {@link MemberGrowth}. */
export interface MemberGrowthOptions {
  readonly device: BlockDevice;
  readonly geometry: VolumeGeometry;
  readonly log: Logger;
  /** Called when the sizes of `geometry` have risen. */
  readonly onGrown: () => void;
}

/** Asks for a growth, and follows those of others. */
export class MemberGrowth {
  readonly #options: MemberGrowthOptions;

  constructor(options: MemberGrowthOptions) {
    this.#options = options;
  }

  /** Has the server grow the volume to at least `blockCount` blocks. @throws {@link GrowRefusedError} */
  async request(
    blockCount: bigint,
    ask: (command: number, body: Uint8Array) => Promise<Uint8Array>,
  ): Promise<void> {
    const gain = blockCount - this.#options.geometry.layout.superCopyBlock - 1n;
    const wanted = Growth.encode({ addedBlocks: gain > 0n ? gain : 0n });
    const { addedBlocks, shortMember } = GrowReply.decode(await ask(Command.grow, wanted));
    this.follow(addedBlocks);
    if (shortMember !== undefined)
      throw new GrowRefusedError(
        `member ${shortMember} does not see the new size of the device; rescan the disk on its host or stop that member, and try again`,
      );
  }

  /** Applies a size that a server has committed. */
  follow(addedBlocks: bigint): void {
    const { geometry, onGrown } = this.#options;
    if (geometry.follow(addedBlocks)) onGrown();
  }

  /** Answers `measureDevice` and `grown`. */
  answer(command: number, body: Uint8Array, respond: Respond): void {
    const { device, geometry, log } = this.#options;
    const { addedBlocks } = Growth.decode(body);
    if (command === Command.grown) this.follow(addedBlocks);
    const refuse = (error: unknown): void => {
      log.warn(
        { event: "device.too-short", err: error },
        "this member does not see the new size of the device",
      );
      respond(Refusal.deviceTooShort, EMPTY_BODY);
    };
    truncationOf(device, grownLayout(geometry.layout, addedBlocks)).then(
      (truncation) => (truncation === undefined ? respond(0, EMPTY_BODY) : refuse(truncation)),
      refuse,
    );
  }
}
