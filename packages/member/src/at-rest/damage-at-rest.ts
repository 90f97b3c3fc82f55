/* Lists the items that a repair of segments would lose, as a server does, for a volume that cannot be joined. */
import { assessSegment } from "@holdfast/compaction/internal";
import { describeLoss, KnownBases } from "@holdfast/server/internal";
import { type DamageLink, isInAnySegment, segmentsWith } from "../manifest/damage-link.ts";
import { refuseWrite } from "./item-store-at-rest.ts";
import type { PortsAtRest, VolumeAtRest } from "./volume-at-rest.ts";

/** The steps of a repair of segments. */
export type DamageCalls = Pick<DamageLink, "segmentsAt" | "isInSegment" | "examine" | "repair">;

/** The damage calls of a volume at rest. They examine segments, but refuse to repair them. */
export function damageAtRest(volume: VolumeAtRest, fsid: bigint, { clock }: PortsAtRest): DamageCalls {
  return {
    segmentsAt: async (blocks) => segmentsWith((await volume.storedItems()).view, blocks),
    isInSegment: async (block) => isInAnySegment((await volume.storedItems()).view, block),
    async examine(segment) {
      const { device, view } = await volume.storedItems();
      return await volume.readTrees(async (trees) => {
        const bases = new KnownBases(() => {});
        await bases.follow(trees);
        const look = async () => ({ view, bases: bases.current });
        const assessment = await assessSegment(segment, { device, fsid, look, pause: () => clock.yield() });
        return assessment && (await describeLoss(trees, assessment));
      });
    },
    repair: refuseWrite,
  };
}
