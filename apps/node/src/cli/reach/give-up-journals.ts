/* Joins a volume that a damaged journal keeps from opening, and has the server replay what is left of it. */
import { hexId, sleep } from "@holdfast/environment/internal";
import { type JournalLoss, type Member, unconfirmedEnds } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node";
import {
  openByPlan,
  type OpenVolumeOptions,
  type Volume,
  type VolumePort,
  watchPorts,
} from "@holdfast/volume-node";
import { UnavailableError } from "../exit-codes.ts";
import { type ReachOptions, withOwnVolume } from "./reach.ts";
import { withDevice } from "./with-device.ts";

/** The pause between two questions about a replay. */
const POLL_MS = 100;

/** Like `withOwnVolume`. `use` gets the journals that were given up: not those whose member turned out to run. */
export async function withJournalsGivenUp<T>(
  {
    url,
    journals,
    ...reach
  }: ReachOptions & { readonly url: string; readonly journals: readonly JournalLoss[] },
  use: (volume: Volume, signal: AbortSignal, givenUp: readonly JournalLoss[]) => Promise<T>,
): Promise<T> {
  const givesUpJournals = journals.map(({ rid, mark }) => ({ rid, mark }));
  const { hasVoters } = await withDevice(url, { readOnly: true }, (device) =>
    unconfirmedEnds(watchPorts(device)),
  );
  // No other voter can start before the repair.
  const votes = hasVoters ? {} : { campaignVotes: 1 };
  const joined = Promise.withResolvers<Member>();
  const open = (_url: string, options: OpenVolumeOptions): Promise<VolumePort> =>
    openByPlan(url, options, { givesUpJournals, onMember: (member) => joined.resolve(member) });
  return await withOwnVolume(url, { ...reach, ...votes, open }, async (volume, signal) => {
    const givenUp: JournalLoss[] = [];
    for (const loss of journals)
      if (await isReplayed(await joined.promise, loss, { signal, waitMs: reach.waitMs })) givenUp.push(loss);
    return await use(volume, signal, givenUp);
  });
}

/** Waits for the replay; false if the member runs. */
async function isReplayed(
  { damage }: Member,
  { rid, mark }: JournalLoss,
  { signal, waitMs }: { readonly signal: AbortSignal; readonly waitMs: number },
): Promise<boolean> {
  for (const untilMs = nodeClock.now() + waitMs; ; await sleep(nodeClock, POLL_MS, signal)) {
    const { isRecorded, isConnected } = await damage.giveUpJournal({ rid, mark }, signal);
    if (!isRecorded || isConnected) return !isRecorded;
    if (nodeClock.now() >= untilMs)
      throw new UnavailableError(
        waitMs,
        `the journal of member ${hexId(rid)} is not replayed yet; if the volume is full, see "holdfast fence" and "holdfast grow"`,
      );
  }
}
