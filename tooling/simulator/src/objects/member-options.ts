import type { MemberTiming, OpenMemberOptions } from "@holdfast/member";
import { hasItems, type RunConfig } from "../plan/run-config.ts";

const KIB = 1024;

/** An object up to this size is fetched in one piece if it has a digest. */
export const PIECE_BYTES_MAX: number = 256 * KIB;

/** A dead member keeps its pins and drafts during its courtesy, and a run waits for their space. */
const COURTESY_MS = 1500;

/** The options of a member with these times. In a run with objects, an object of 300 KiB takes the paths of a large one. */
export function objectOptionsOf(config: RunConfig, timing: MemberTiming): Partial<OpenMemberOptions> {
  const { storeClientCount, cacheClientCount } = config.objects;
  if (hasItems(config) && storeClientCount + cacheClientCount === 0) return { timing };
  return {
    timing: { ...timing, courtesyMs: COURTESY_MS },
    objectLimits: { extentBytesMax: 128 * KIB, writeBytes: 64 * KIB, grantBlocksMax: 128 },
    fillLimits: {
      pieceBytesMin: 64 * KIB,
      pieceBytesMax: PIECE_BYTES_MAX,
      aheadBytesMax: 512 * KIB,
      stallMs: 1000,
    },
  };
}
