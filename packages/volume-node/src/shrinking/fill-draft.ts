/* Copies a volume into a new file, which starts at the estimated minimum size and grows whenever the copy finds no room. */
import { BLOCK_BYTES, hasCode, HoldfastError, invariant, OWNER_MODE } from "@holdfast/environment/internal";
import type { Member, VolumeCopy } from "@holdfast/member/internal";
import { formatSize, UsageError } from "@holdfast/text";
import { formatVolume } from "@holdfast/volume";
import { FIRST_SIZE_BYTES, inSteps } from "../growing/growth-room.ts";
import { makeVolumeBy } from "../make-volume.ts";
import { openByPlan } from "../open-volume.ts";
import type { VolumePort } from "../volume-port.ts";

/** A volume is at least this factor larger than its content, because of journals, spares and reserves. */
const OVERHEAD = 1.15;

/** Each growth adds this share, so a large copy runs out of space only a few times. */
const STEP_SHARE = 1 / 16;

const SHORTAGES = ["ERR_HOLDFAST_NO_SPACE", "ERR_HOLDFAST_SPACE_FRAGMENTED", "ERR_HOLDFAST_VALUE_TOO_LONG"];

/** The sizes that bound a draft. */
export interface DraftLimits {
  /** The size of the original. The draft passes it only if the content does not fit. */
  readonly formerBytes: number;
  /** At least `formerBytes`. */
  readonly maxBytes: number;
  readonly signal: AbortSignal;
}

/** Resolves with the size of the closed draft. @throws {@link UsageError} if the content needs more than `maxBytes`. */
export async function fillDraft(path: string, copy: VolumeCopy, limits: DraftLimits): Promise<number> {
  const { formerBytes, maxBytes, signal } = limits;
  const neededBytes = Math.min(OVERHEAD * (await copy.estimateBytes()), formerBytes - FIRST_SIZE_BYTES + 1);
  const firstBytes = sizeFor(neededBytes, maxBytes);
  const { label, votes, tokenEpoch } = copy.settings;
  // Format at the smallest size and then grow, as a folder does, because that gives the fewest term slots.
  await makeVolumeBy(
    path,
    { sizeBytes: FIRST_SIZE_BYTES, label, votes, signal },
    {
      format: (device, format, random) => formatVolume(device, { ...format, tokenEpoch }, random),
      mode: OWNER_MODE,
    },
  );
  const members: Member[] = [];
  const options = { votes: 1, longValues: true, signal };
  const volume = await openByPlan(path, options, {
    rest: { isPrivate: true },
    onMember: (member) => members.push(member),
  });
  try {
    invariant(members[0] !== undefined, "an opening for writing has a member");
    await volume.grow({ sizeBytes: firstBytes, signal });
    await copy.into(await members[0].backupParts(), (step) => withGrowth(step, volume, limits));
    return volume.sizeBytes;
  } finally {
    await volume.close();
  }
}

async function withGrowth(
  step: () => Promise<unknown>,
  volume: VolumePort,
  { maxBytes, signal }: DraftLimits,
): Promise<void> {
  for (;;) {
    try {
      return void (await step());
    } catch (error) {
      if (!(error instanceof HoldfastError) || !hasCode(error, ...SHORTAGES)) throw error;
    }
    if (volume.sizeBytes + FIRST_SIZE_BYTES > maxBytes)
      throw new UsageError(
        `a copy of the content does not fit into ${formatSize(volume.sizeBytes)}, so the file stays as it is, with its deleted data: delete more, or raise maxSizeBytes`,
      );
    const sizeBytes = sizeFor(volume.sizeBytes * (1 + STEP_SHARE) + BLOCK_BYTES, maxBytes);
    await volume.grow({ sizeBytes, signal });
  }
}

/** A size in whole steps. The last one includes the rest up to the limit, which is too small for a growth of its own. */
function sizeFor(neededBytes: number, maxBytes: number): number {
  const sizeBytes = inSteps(neededBytes);
  return sizeBytes > FIRST_SIZE_BYTES && sizeBytes + FIRST_SIZE_BYTES > maxBytes ? maxBytes : sizeBytes;
}
