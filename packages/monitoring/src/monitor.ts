/* Makes the overviews of one member. It has no timer, so the cluster is queried only on request. */
import { resolve, sep } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { BLOCK_BYTES, cancellable, checkLive, hexId, sleep } from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import type { ListedLock, LockList } from "@holdfast/lock-protocol";
import type { Member } from "@holdfast/member";
import type { ClusterActivity, MemberStatus, StatusReply } from "@holdfast/volume";
import { backgroundClock } from "@holdfast/platform-node/internal";
import { FOLDER_LABEL, INVENTORY_ROWS_MAX, roomBlocksOf } from "@holdfast/volume/internal";
import { backupOverviewOf } from "./backup-health.ts";
import { durabilityOf } from "./durability.ts";
import { countHoldings } from "./holdings.ts";
import type {
  Election,
  Holdings,
  LockParty,
  LocksOverview,
  MemberOverview,
  Overview,
  SpaceOverview,
} from "./overview.ts";
import { sourceOfMember } from "./queues.ts";
import { RateHistory } from "./rates.ts";
import { type Counted, type CountPause, Recount } from "./recount.ts";
import { reused } from "./reused.ts";
import { openTextOf, textOf } from "./warning.ts";
import { warningsOf } from "./warnings.ts";
import { readContents } from "./work.ts";
import { givenLabel } from "./volume-names.ts";

const OVERVIEW_REST_MS = 250;

/** An overview waits this long for new counts, then shows the last ones. */
const COUNT_WAIT_MS = 500;

const HOLDINGS_PAUSE: CountPause = { factor: 50, minMs: 2000, maxMs: 120_000 };

/** Queues are recounted sooner, because operators watch them during incidents, which is when counts are slow. */
const QUEUES_PAUSE: CountPause = { factor: 10, minMs: 500, maxMs: 10_000 };

const LOCKS_LISTED_MAX = 100;

/** Collects the overviews of a member's cluster. */
export class Monitor {
  readonly #latest = reused(
    () => this.#look(),
    () => OVERVIEW_REST_MS,
  );
  readonly #member: Member;
  readonly #location: string | undefined;
  readonly #rates = new RateHistory();
  readonly #holdings = new Recount<Holdings>("Datasets and stores", HOLDINGS_PAUSE, async () => ({
    figures: await countHoldings(this.#member),
    warnings: [],
  }));
  readonly #queues = new Recount("Queues", QUEUES_PAUSE, () => countQueues(this.#member));
  #elections: readonly Election[] = [];

  /** @param url - The URL of the member's device. The page shows only the end of a path. */
  constructor(member: Member, url: string) {
    this.#member = member;
    const path = devicePath(url);
    this.#location = path === undefined ? undefined : resolve(path).split(sep).slice(-2).join(sep);
  }

  /** Returns an overview. Waits until there is a server. */
  async overview(signal: AbortSignal | undefined): Promise<Overview> {
    checkLive(signal, "the overview");
    return structuredClone(await cancellable(this.#latest(), signal, "the overview"));
  }

  async #look(): Promise<Overview> {
    const member = this.#member;
    // Request this first, so that the wait for a server is not measured as the cost of counting the holdings.
    const activity = await member.monitoring.activity();
    const timeMs = wallClockMs();
    const [status, locks] = await Promise.all([
      member.status(),
      member.namedLocks.locks(),
      Promise.race([
        Promise.all([this.#queues.refresh(), this.#holdings.refresh()]),
        sleep(backgroundClock, COUNT_WAIT_MS),
      ]),
    ]);
    if (status.term !== activity.term) return await this.#look();
    this.#rates.add(activity, timeMs);
    const names = new Map(status.members.map(({ rid, name }) => [rid, name]));
    for (const { deputy, name } of status.members) if (deputy !== undefined) names.set(deputy, name);
    this.#noteElections(names);
    const { release, votes, termsUsed, termsMax, levels } = status;
    const { segmentsCount = 0, objectsCount = 0, lostItemsCount = 0 } = status.damage ?? {};
    const [holdings, queues] = [this.#holdings.latest, this.#queues.latest];
    const warnings = warningsOf(status, locks).concat(holdings.warnings, queues.warnings);
    return {
      timeMs,
      fsid: hexId(member.fsid),
      label: givenLabel(member.label),
      ...(member.label === FOLDER_LABEL && { isFolder: true }),
      location: this.#location,
      lastBackupMs: status.lastBackupMs,
      ...(status.backup && { backup: backupOverviewOf(status.backup) }),
      recentErrors: status.recentErrors ?? [],
      warnings: warnings.map(textOf),
      openWarnings: warnings.map(openTextOf),
      ...(status.damage && { damage: { segmentsCount, objectsCount, lostItemsCount } }),
      server: {
        name: names.get(status.server) ?? hexId(status.server),
        release,
        term: Number(status.term),
        servedMs: activity.servedMs,
        commitsCount: status.commits,
        votes,
        termsUsed,
        termsMax,
      },
      elections: this.#elections,
      members: this.#membersOf(status, activity),
      locks: locksOf(locks),
      space: spaceOf(status),
      levels,
      tally: activity.tally,
      writtenBytes: Object.fromEntries(
        (activity.written ?? []).map(({ cause, sizeBytes }) => [cause, sizeBytes]),
      ),
      rates: this.#rates.rates,
      history: this.#rates.history,
      holdings: holdings.figures && {
        ...holdings.figures,
        queues: queues.figures?.queues?.listed ?? [],
        queuesCount: queues.figures?.queues?.count ?? 0,
      },
      queues: queues.figures?.queues,
      work: queues.figures?.work,
    };
  }

  #noteElections(names: ReadonlyMap<bigint, string>): void {
    const known = new Map(this.#elections.map(({ term, server }) => [term, server]));
    this.#elections = this.#member.monitoring.servers.map(({ term, rid, metMs }) => ({
      term: Number(term),
      server: names.get(rid) ?? known.get(Number(term)) ?? hexId(rid),
      rid: hexId(rid),
      metMs,
    }));
  }

  #membersOf({ members, server }: StatusReply, activity: ClusterActivity): readonly MemberOverview[] {
    const reports = new Map(activity.members.map((report) => [report.rid, report]));
    const rank = ({ rid, isConnected }: MemberStatus): number => (rid === server ? 0 : isConnected ? 2 : 1);
    // Created here and not at load time, because the first collator takes 10 ms.
    const byName = new Intl.Collator("en", { numeric: true });
    return members
      .toSorted((a, b) => rank(a) - rank(b) || byName.compare(a.name, b.name))
      .map((member) => {
        const { rid, name, isVoter } = member;
        const { readsCount = 0, writesCount = 0, cachedBytes = 0, isCurrent = true } = reports.get(rid) ?? {};
        return {
          rid: hexId(rid),
          name,
          role: rid === server ? "server" : isVoter ? "voter" : "no voter",
          state: absenceOf(member) ?? (isCurrent ? "connected" : "slow"),
          ...durabilityOf(member),
          readsCount,
          writesCount,
          cachedBytes,
          rates: this.#rates.members.get(rid),
        };
      });
  }
}

async function countQueues(member: Member): Promise<Counted<Pick<Overview, "queues" | "work">>> {
  const timeMs = wallClockMs();
  const { queues, work, problems } = await readContents(sourceOfMember(member), timeMs);
  const listed = queues.slice(0, INVENTORY_ROWS_MAX);
  return { figures: { queues: { timeMs, count: queues.length, listed }, work }, warnings: problems };
}

function absenceOf({ isEvicted, isAway, isConnected }: MemberStatus): MemberOverview["state"] | undefined {
  if (isEvicted) return "evicted";
  if (isAway) return "away";
  return isConnected ? undefined : "disconnected";
}

function locksOf({ locks, omittedCount, cycles }: LockList): LocksOverview {
  const sorted = locks.toSorted((a, b) => waitMsOf(b) - waitMsOf(a));
  return {
    // The server omits locks without waiters first, so each omitted lock is counted as one holder.
    holdersCount: locks.reduce((sum, { holders }) => sum + holders.length, omittedCount),
    waitersCount: locks.reduce((sum, { waiters }) => sum + waiters.length, 0),
    longestWaitMs: sorted[0]?.waiters[0]?.forMs ?? 0,
    deadlocksCount: cycles.length,
    listed: sorted.slice(0, LOCKS_LISTED_MAX).map(({ name, holders, waiters }) => ({
      name,
      holders: holders.map(partyOf),
      waiters: waiters.map(partyOf),
    })),
  };
}

function waitMsOf({ waiters }: ListedLock): number {
  return waiters[0]?.forMs ?? -1;
}

function partyOf({ member, mode, forMs }: LockParty): LockParty {
  return { member, mode, forMs };
}

function spaceOf(status: StatusReply): SpaceOverview {
  return {
    totalBytes: blocksToBytes(status.totalBlocks),
    freeBytes: blocksToBytes(status.freeBlocks),
    reservedBytes: blocksToBytes(status.reservedBlocks),
    ...(status.growthBytes !== undefined && { growthBytes: status.growthBytes }),
    roomBytes: roomBlocksOf(status) * BLOCK_BYTES,
    ...(status.limitBytes !== undefined && { limitBytes: status.limitBytes }),
    usedBytes: {
      items: blocksToBytes(status.itemBlocks - status.snapshotBlocks - status.stagedBlocks),
      snapshots: blocksToBytes(status.snapshotBlocks),
      staged: blocksToBytes(status.stagedBlocks),
      objects: blocksToBytes(status.objectBlocks),
      journals: blocksToBytes(status.journalBlocks),
      granted: blocksToBytes(status.grantedBlocks),
      metadata: blocksToBytes(status.metadataBlocks),
      quarantine: blocksToBytes(status.quarantinedBlocks),
    },
  };
}

function blocksToBytes(blocks: bigint): number {
  return Number(blocks) * BLOCK_BYTES;
}
