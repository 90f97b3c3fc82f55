/*
 * Finds the running voters of a volume without joining it: a voter's hints change while it runs, once it is awake.
 * A voter that stands by is named in the hints of its server.
 *
 * The result proves no voter dead: a paused voter, or one with a stalled device, is not found. Ask `lifeOf` about a silent member.
 */
import { type BlockDevice, type Clock, sleep } from "@holdfast/environment";
import {
  type Hint,
  type QuorumRegion,
  REACHED_VOTERS_MAX,
  readHint,
  readHintBlocks,
  skippedHeartbeats,
  standbysOf,
} from "@holdfast/quorum/internal";
import type { MemberProcess } from "./process-record.ts";
import { MEMBERS_MAX } from "./protocol.ts";
import { DEFAULT_MEMBER_TIMING } from "./timing.ts";

/** A voter as its hints show it. */
export interface LivingVoter {
  readonly rid: bigint;
  /** Empty for a voter that stands by. */
  readonly address: string;
  readonly isServing: boolean;
  /** True for a server that may have more standbys than its hints can name. */
  readonly hasUnnamedStandbys?: true;
}

/**
 * What a host knows about a recorded member. An `alive` one has this very device open, although it may be paused. An `unknown` one may run
 * on another host or in another container, or belong to the original of a copy.
 */
export type MemberLife = "alive" | "ended" | "unknown";

/** What watching the members needs. */
export interface WatchPorts {
  readonly device: BlockDevice;
  readonly clock: Clock;
  /** Wakes the voters that rest, at least those with these rids. Without it, a voter that rests is not found. */
  readonly wakeVoters?: (rids: readonly bigint[]) => Promise<void>;
  /** Without it, the life of every silent member is unknown. */
  readonly lifeOf?: (member: MemberProcess) => Promise<MemberLife>;
}

/** Ten hints of every living voter at default times: enough for each to land where no other one overwrote it. */
const WATCH_MS = 1000;

/**
 * The voters whose hints change within `watchMs`, and those that stand by for such a server. The default is one second, and a few more if
 * standbys have lost their server.
 *
 * @throws {@link DeviceError} when the hints cannot be read.
 */
export async function livingVoters(
  region: QuorumRegion,
  { device, clock, wakeVoters }: WatchPorts,
  watchMs?: number,
): Promise<readonly LivingVoter[]> {
  const before = await readNewestHints(region, device);
  await wakeVoters?.([...before.keys()]);
  await sleep(clock, watchMs ?? WATCH_MS);
  const after = await readNewestHints(region, device);
  const changed = changedBetween(before, after);
  const isServing = (rid: bigint): boolean => changed.some((hint) => hint.rid === rid && hint.isServing);
  const orphans = [...before.values()].flatMap((hint) => (isServing(hint.rid) ? [] : standbysOf(hint)));
  if (watchMs === undefined && orphans.length > 0) {
    await sleep(clock, returnMs(orphans.length));
    changed.push(...changedBetween(after, await readNewestHints(region, device)));
  }
  // A standby that the server has dropped during the watch may not have written a hint yet.
  const servers = [...before.values(), ...changed].filter(({ rid }) => isServing(rid));
  const standbys = servers.flatMap(standbysOf).map((rid) => ({ rid, address: "", isServing: false }));
  return [...new Map([...standbys, ...changed.map(voterOf)].map((voter) => [voter.rid, voter])).values()];
}

function changedBetween(before: ReadonlyMap<bigint, Hint>, after: ReadonlyMap<bigint, Hint>): Hint[] {
  return [...after.values()].filter(({ rid, counter }) => counter !== before.get(rid)?.counter);
}

function voterOf(hint: Hint): LivingVoter {
  const { rid, address, isServing } = hint;
  const isFull = standbysOf(hint).length === REACHED_VOTERS_MAX;
  return { rid, address, isServing, ...(isFull && { hasUnnamedStandbys: true }) };
}

/** The time in which the standbys of a silent server begin to vote, at default times. */
function returnMs(namedCount: number): number {
  const { session, quorum } = DEFAULT_MEMBER_TIMING;
  const skipped = skippedHeartbeats(namedCount < REACHED_VOTERS_MAX ? 2 * namedCount : MEMBERS_MAX);
  return (1 + skipped) * session.heartbeatMs + session.peerTimeoutMs + quorum.electionTimeoutMs;
}

/**
 * Reads the newest hint of each voter, dead or alive, by rid.
 *
 * @throws {@link DeviceError} when the hints cannot be read.
 */
export async function readNewestHints(
  region: QuorumRegion,
  device: BlockDevice,
): Promise<ReadonlyMap<bigint, Hint>> {
  const seen = new Map<bigint, Hint>();
  for (const [index, block] of (await readHintBlocks(region, device)).entries()) {
    const hint = block && readHint(region, region.hintsBlock + BigInt(index), block);
    if (hint === undefined || hint.counter < (seen.get(hint.rid)?.counter ?? 0)) continue;
    seen.set(hint.rid, hint);
  }
  return seen;
}
