/* An overview in the text format of Prometheus. Every member gives the figures of the whole cluster. */
import { BUCKET_BOUNDS_MS, CALL_KINDS, callsIn, type Tally } from "@holdfast/item-store/internal";
import { JOB_STATES } from "@holdfast/job-queue/internal";
import { type CacheOverview, MEMBER_STATES, type MemberOverview, type Overview } from "@holdfast/monitoring";
import { type Metric, metricsText, type Sample } from "./metrics-text.ts";

/** Without an overview there is only `holdfast_up 0`: old figures would hide the outage. */
export function prometheusText(fsid: string | undefined, overview: Overview | undefined): string {
  const metrics: readonly Metric[] = [
    ["up", "1 if this member got an answer from a server.", overview === undefined ? 0 : 1],
    ...(overview === undefined
      ? []
      : [ofCluster, ofCalls, ofSpace, ofBackup, ofCopies, ofCaches, ofQueues, ofAges].flatMap((of) =>
          of(overview),
        )),
  ];
  return metricsText(metrics, fsid === undefined ? {} : { volume: fsid });
}

function ofCluster({ label, server, members, locks, warnings, damage }: Overview): readonly Metric[] {
  const countOf = (counts: (member: MemberOverview) => boolean): number => members.filter(counts).length;
  return [
    [
      "volume_info",
      "The label of the volume, its server and the server's release.",
      [[{ label, server: server.name, release: server.release }, 1]],
    ],
    ["warnings", "Warnings on the status page.", warnings.length],
    ["damaged_segments", "Damaged segments that members have met.", damage?.segmentsCount ?? 0],
    ["damaged_objects", "Damaged objects that members have met.", damage?.objectsCount ?? 0],
    ["damaged_items", "Items that are lost with damaged segments, at most.", damage?.lostItemsCount ?? 0],
    ["term", "The server's term. It rises with each election.", server.term],
    ["terms_used_ratio", "Share of the term slots that is used up.", server.termsUsed / server.termsMax],
    ["server_commits_total", "Commits of the server.", server.commitsCount],
    [
      "members",
      "Members by state.",
      MEMBER_STATES.map((state) => [{ state }, countOf((member) => member.state === state)]),
    ],
    [
      "voters",
      "Voters that are connected.",
      countOf(({ role, state }) => role !== "no voter" && (state === "connected" || state === "slow")),
    ],
    ["votes_required", "Voters that an election needs.", server.votes],
    ["lock_holders", "Holders of named locks.", locks.holdersCount],
    ["lock_waiters", "Waiters for named locks.", locks.waitersCount],
    ["lock_longest_wait_seconds", "Age of the oldest wait for a named lock.", locks.longestWaitMs / 1000],
    ["lock_deadlocks", "Cycles of processes that wait for each other.", locks.deadlocksCount],
  ];
}

function ofCalls({ tally, members }: Overview): readonly Metric[] {
  const each = (field: "readsCount" | "writesCount" | "cachedBytes"): readonly Sample[] =>
    members.map((member) => [{ member: member.name, rid: member.rid }, member[field]]);
  return [
    ["cached_reads_total", "Reads from memory, which are not timed.", tally.cachedReadsCount],
    ["call_duration_seconds", "Duration of all other calls.", [...histogramOf(tally)], "histogram"],
    [
      "call_failures_total",
      "Calls that failed or were cancelled.",
      CALL_KINDS.map((call) => [{ call }, tally[call].failuresCount]),
    ],
    ["member_reads_total", "Reads and scans of a member.", each("readsCount")],
    ["member_writes_total", "Writes and transactions of a member.", each("writesCount")],
    ["member_cache_bytes", "Memory in a member's caches for reading.", each("cachedBytes")],
  ];
}

function* histogramOf(tally: Tally): Generator<Sample> {
  for (const call of CALL_KINDS) {
    let below = 0;
    for (const [index, count] of tally[call].buckets.entries()) {
      const boundMs = BUCKET_BOUNDS_MS[index];
      below += count;
      yield [{ call, le: boundMs === undefined ? "+Inf" : String(boundMs / 1000) }, below, "_bucket"];
    }
    yield [{ call }, tally[call].totalMs / 1000, "_sum"];
    yield [{ call }, callsIn(tally[call]), "_count"];
  }
}

function ofSpace({ space, levels, holdings, writtenBytes = {} }: Overview): readonly Metric[] {
  const { datasets = [], stores = [] } = holdings ?? {};
  return [
    ["volume_size_bytes", "Size of the data area.", space.totalBytes],
    ["volume_free_bytes", "Free space.", space.freeBytes],
    ["volume_reserved_bytes", "Free space that is kept for deletions and compaction.", space.reservedBytes],
    ["volume_room_bytes", "New data that still fits, with the growth of a folder.", space.roomBytes],
    [
      "volume_growth_bytes",
      "How much the volume of a folder can still grow by itself.",
      space.growthBytes ?? 0,
    ],
    [
      "volume_used_bytes",
      "Space by use.",
      Object.entries(space.usedBytes).map(([use, bytes]) => [{ use }, bytes]),
    ],
    [
      "dataset_used_bytes",
      "Space of a dataset with its snapshots.",
      datasets.map(({ name, usedBytes }) => [{ dataset: name }, usedBytes]),
    ],
    [
      "store_used_bytes",
      "Space of an object store.",
      stores.map(({ name, usedBytes }) => [{ store: name }, usedBytes]),
    ],
    [
      "written_bytes_total",
      "Bytes written to the device, by their cause.",
      Object.entries(writtenBytes).map(([cause, bytes]) => [{ cause }, bytes]),
    ],
    ["segments", "Segments by level.", levels.map((count, level) => [{ level: String(level) }, count])],
  ];
}

function ofBackup({ backup, lastBackupMs }: Overview): readonly Metric[] {
  return [
    [
      "backup_timestamp_seconds",
      "When the last backup of any kind was made.",
      lastBackupMs === undefined ? [] : lastBackupMs / 1000,
    ],
    [
      "backup_lag_seconds",
      "Age of the oldest write that the continuous backup may lack.",
      backup === undefined ? [] : backup.lagMs / 1000,
    ],
    [
      "backup_failing",
      "1 while the continuous backup reports a problem.",
      backup === undefined ? [] : Number(backup.problem !== undefined),
    ],
  ];
}

function ofCopies({ holdings }: Overview): readonly Metric[] {
  // Prometheus uses the label "job" itself.
  const marks = (holdings?.marks ?? []).map((mark) => ({
    mark,
    labels: { dataset: mark.dataset, replication: mark.job ?? "", target: mark.target ?? "" },
  }));
  return [
    [
      "replication_snapshot_timestamp_seconds",
      "When the newest snapshot of a copy was taken.",
      marks.map(({ mark, labels }) => [labels, mark.createdMs / 1000]),
    ],
    [
      "replication_pending_snapshots",
      "Snapshots that are newer than a copy.",
      marks.map(({ mark, labels }) => [labels, mark.pendingCount]),
    ],
  ];
}

function ofCaches({ holdings }: Overview): readonly Metric[] {
  const each = (field: Exclude<keyof CacheOverview, "name">): readonly Sample[] =>
    (holdings?.caches ?? []).map((cache) => [{ store: cache.name }, cache[field]]);
  return [
    ["cache_limit_bytes", "Limit of a cache of objects.", each("limitBytes")],
    ["cache_objects", "Objects in a cache.", each("objectsCount")],
    ["cache_waiters", "Requests that wait for a cache.", each("waitingCount")],
    ["cache_fetched_bytes_total", "Bytes that a cache has fetched.", each("fetchedBytes")],
    ["cache_evicted_bytes_total", "Bytes that a cache has evicted.", each("evictedBytes")],
    ["cache_retries_total", "Fetches that were tried again.", each("retriesCount")],
  ];
}

function ofAges({ timeMs, holdings, queues }: Overview): readonly Metric[] {
  const ages = Object.entries({ datasets: holdings, queues }).flatMap(([of, counted]): Sample[] =>
    counted === undefined ? [] : [[{ of }, Math.max(0, timeMs - counted.timeMs) / 1000]],
  );
  return [["figures_age_seconds", "Time since the datasets or the queues were counted.", ages]];
}

function ofQueues(overview: Overview): readonly Metric[] {
  const queues = overview.queues?.listed ?? [];
  const each = (valueOf: (queue: (typeof queues)[number]) => number): readonly Sample[] =>
    queues.map((queue) => [{ queue: queue.name }, valueOf(queue)]);
  return [
    [
      "queue_jobs",
      "Jobs of a queue by state.",
      queues.flatMap((queue) =>
        JOB_STATES.map((state): Sample => [{ queue: queue.name, state }, queue[state] ?? 0]),
      ),
    ],
    ["queue_done_jobs_total", "Jobs that were done.", each(({ done }) => done)],
    [
      "queue_oldest_waiting_seconds",
      "Age of the job that has been due for longest.",
      each(({ oldestWaitingMs }) => oldestWaitingMs / 1000),
    ],
    ["queue_paused", "1 while a queue is paused.", each(({ isPaused }) => Number(isPaused))],
    [
      "queue_held_seconds",
      "Time until the hold of a RateLimitError ends.",
      each(({ limits }) => Math.max(0, (limits?.heldUntilMs ?? 0) - overview.timeMs) / 1000),
    ],
  ];
}
