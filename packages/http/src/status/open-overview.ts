/*
 * The overview for everybody: figures, and the names of queues and datasets. Each field is named here, so that a new one with a program's
 * text is not published by accident. A process appears under its rid, and all stores as one.
 */
import type { CacheOverview, Overview } from "@holdfast/monitoring";

type Holdings = NonNullable<Overview["holdings"]>;

/** The name of the sum of the stores, and of the caches. */
const ALL = "(all)";

/** The overview without any other text that a program has given. */
export function openOverview(overview: Overview): Overview {
  const { timeMs, fsid, isFolder, lastBackupMs, backup, damage, space, levels, queues } = overview;
  const { tally, writtenBytes, rates, history, openWarnings, server, members, locks, holdings } = overview;
  return {
    timeMs,
    fsid,
    label: "",
    ...(isFolder && { isFolder }),
    lastBackupMs,
    backup,
    recentErrors: (overview.recentErrors ?? []).map((error) => ({ ...error, message: "" })),
    warnings: openWarnings,
    openWarnings,
    damage,
    server: { ...server, name: members.find(({ role }) => role === "server")?.rid ?? "" },
    elections: overview.elections.map((election) => ({ ...election, server: election.rid })),
    members: members.map((member) => ({ ...member, name: member.rid })),
    locks: { ...locks, listed: [] },
    space,
    levels,
    tally,
    ...(writtenBytes && { writtenBytes }),
    rates,
    history,
    holdings: holdings && openHoldings(holdings),
    queues,
    work: overview.work?.map((work) => ({ ...work, names: [] })),
  };
}

function openHoldings(holdings: Holdings): Holdings {
  const { timeMs, datasets, datasetsCount, marksCount, stores, storesCount, caches } = holdings;
  const marks = holdings.marks.map((mark) => ({ ...mark, job: mark.job && "(hidden)" }));
  const keys = marks.map(({ dataset, job, target }) => `${dataset} ${job} ${target}`);
  return {
    timeMs,
    datasets,
    datasetsCount,
    // Prometheus refuses two series with equal labels. The oldest copy comes first.
    marks: marks.filter((_, index) => keys.indexOf(keys[index] ?? "") === index),
    marksCount,
    stores: stores.length === 0 ? [] : [{ name: ALL, usedBytes: sumOf(stores, "usedBytes") }],
    storesCount,
    caches: caches.length === 0 ? [] : [allCaches(caches)],
    queues: holdings.queues ?? [],
    queuesCount: holdings.queuesCount ?? 0,
  };
}

function allCaches(caches: readonly CacheOverview[]): CacheOverview {
  const isLimited = caches.every(({ limitBytes }) => limitBytes !== undefined);
  return {
    name: ALL,
    limitBytes: isLimited ? sumOf(caches, "limitBytes") : undefined,
    usedBytes: sumOf(caches, "usedBytes"),
    objectsCount: sumOf(caches, "objectsCount"),
    fillersCount: sumOf(caches, "fillersCount"),
    fetchingCount: sumOf(caches, "fetchingCount"),
    waitingCount: sumOf(caches, "waitingCount"),
    oldestWaitMs: Math.max(...caches.map(({ oldestWaitMs }) => oldestWaitMs)),
    fetchedBytes: sumOf(caches, "fetchedBytes"),
    evictedBytes: sumOf(caches, "evictedBytes"),
    retriesCount: sumOf(caches, "retriesCount"),
    takeOversCount: sumOf(caches, "takeOversCount"),
    damagedCount: sumOf(caches, "damagedCount"),
  };
}

function sumOf<Field extends string>(
  rows: readonly Readonly<Record<NoInfer<Field>, number | undefined>>[],
  field: Field,
): number {
  return rows.reduce((sum, row) => sum + (row[field] ?? 0), 0);
}
