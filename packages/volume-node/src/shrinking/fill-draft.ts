/* Copies a volume into a new file, which starts at the estimated minimum size and grows whenever the copy finds no room. */
import { BLOCK_BYTES, hasCode, HoldfastError, invariant, OWNER_MODE } from "@holdfast/environment/internal";
import type { Member, VolumeCopy } from "@holdfast/member/internal";
import { formatVolume } from "@holdfast/volume";
import { FIRST_SIZE_BYTES, inSteps } from "../growing/growth-room.ts";
import { makeVolumeBy } from "../make-volume.ts";
import { openByPlan } from "../open-volume.ts";
import type { Volume } from "../volume.ts";

/** A volume is at least this factor larger than its content, because of journals, spares and reserves. */
const OVERHEAD = 1.15;

/** Each growth adds this share, so a large copy runs out of space only a few times. */
const STEP_SHARE = 1 / 16;

const SHORTAGES = ["ERR_HOLDFAST_NO_SPACE", "ERR_HOLDFAST_SPACE_FRAGMENTED", "ERR_HOLDFAST_VALUE_TOO_LONG"];

/** Thrown to end a copy that would be no smaller than its original. */
const NO_GAIN = new Error("the copy needs as much space as the original");

/** Resolves with the size of the closed draft; undefined if it would need `maxBytes` or more. */
export async function fillDraft(
  path: string,
  copy: VolumeCopy,
  { maxBytes, signal }: { readonly maxBytes: number; readonly signal: AbortSignal },
): Promise<number | undefined> {
  const firstBytes = inSteps(OVERHEAD * (await copy.estimateBytes()));
  if (firstBytes >= maxBytes) return undefined;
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
    await copy.into(await members[0].backupParts(), (step) => withGrowth(step, volume, { maxBytes, signal }));
    return volume.sizeBytes;
  } catch (error) {
    if (error === NO_GAIN) return undefined;
    throw error;
  } finally {
    await volume.close();
  }
}

async function withGrowth(
  step: () => Promise<unknown>,
  volume: Volume,
  { maxBytes, signal }: { readonly maxBytes: number; readonly signal: AbortSignal },
): Promise<void> {
  for (;;) {
    try {
      return void (await step());
    } catch (error) {
      if (!(error instanceof HoldfastError) || !hasCode(error, ...SHORTAGES)) throw error;
    }
    const sizeBytes = inSteps(volume.sizeBytes * (1 + STEP_SHARE) + BLOCK_BYTES);
    if (sizeBytes >= maxBytes) throw NO_GAIN;
    await volume.grow({ sizeBytes, signal });
  }
}
