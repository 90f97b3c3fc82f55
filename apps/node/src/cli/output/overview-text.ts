/* An overview for a terminal. The lists that may be long come last. */
import { CALL_KINDS } from "@holdfast/item-store";
import {
  ageText,
  CALL_TITLES,
  counted,
  formatLatency,
  formatRate,
  type LockParty,
  type Overview,
} from "@holdfast/monitoring";
import { formatDuration, formatSize, tableLines } from "@holdfast/text";
import { QUEUE_HEAD, queueRow } from "./queue-text.ts";

type Row = readonly string[];

/** So that one long list does not push the others off the screen. */
const ROWS_MAX = 10;

/** The lines of one overview. */
export function overviewLines(
  overview: Overview,
  { showsDetails }: { readonly showsDetails: boolean },
): readonly string[] {
  const { fsid, label, warnings, server, space, levels, locks } = overview;
  const waited = locks.listed.filter(({ waiters }) => waiters.length > 0);
  return [
    ...warnings.map((warning) => `warning   ${warning}`),
    `volume    ${fsid}${label === "" ? "" : ` "${label}"`}, ${formatSize(space.freeBytes)} free of ${formatSize(space.totalBytes)}`,
    ...(showsDetails
      ? [
          `server    ${server.name}, election ${server.term}, for ${formatDuration(server.servedMs)}`,
          `segments  ${levels.map((count, level) => `level ${level}: ${count}`).join(", ") || "none"}`,
        ]
      : []),
    `locks     ${counted(locks.holdersCount, "holder")}, ${counted(locks.waitersCount, "waiter")}`,
    ...table(["CALLS", "PER SECOND", "MEDIAN", "99 %", "FAILED/S"], callRows(overview)),
    ...table(["MEMBER", "ROLE", "STATE", "READS/S", "WRITES/S", "MEAN WRITE"], memberRows(overview)),
    ...table(
      ["LOCK", "HELD BY", "WAITING"],
      waited.map(({ name, holders, waiters }) => [name, firstOf(holders), firstOf(waiters)]),
    ),
    ...holdingLines(overview),
  ];
}

function callRows({ rates }: Overview): readonly Row[] {
  return [
    ["cached reads", formatRate(rates?.cachedReadsPerSecond)],
    ...CALL_KINDS.map((kind) => {
      const { perSecond, medianMs, p99Ms, failuresPerSecond } = rates?.[kind] ?? {};
      return [
        CALL_TITLES[kind].toLowerCase(),
        formatRate(perSecond),
        formatLatency(medianMs),
        formatLatency(p99Ms),
        formatRate(failuresPerSecond),
      ];
    }),
  ];
}

function memberRows({ members }: Overview): readonly Row[] {
  return members.map(({ name, role, state, rates }) => [
    name,
    role,
    state,
    formatRate(rates?.readsPerSecond),
    formatRate(rates?.writesPerSecond),
    formatLatency(rates?.meanWriteMs),
  ]);
}

function holdingLines({ holdings, queues, timeMs }: Overview): readonly string[] {
  const { marks = [], caches = [], datasets = [], stores = [] } = holdings ?? {};
  return [
    ...table(QUEUE_HEAD, queues?.listed.map(queueRow) ?? []),
    ...(queues?.count ? ageText(queues, timeMs) : []),
    ...table(
      ["COPY OF", "JOB", "LAG"],
      marks.map(({ dataset, job = "(received here)", target, createdMs }) => [
        dataset,
        target === undefined ? job : `${job} (target ${target})`,
        formatDuration(timeMs - createdMs),
      ]),
    ),
    ...table(
      ["CACHE", "OBJECTS", "FETCHED", "WAITING"],
      caches.map((cache) => [
        cache.name,
        `${cache.objectsCount}`,
        formatSize(cache.fetchedBytes),
        `${cache.waitingCount}`,
      ]),
    ),
    ...table(
      ["DATASET", "USED"],
      datasets.map(({ name, usedBytes }) => [name, formatSize(usedBytes)]),
    ),
    ...table(
      ["STORE", "USED"],
      stores.map(({ name, usedBytes }) => [name, formatSize(usedBytes)]),
    ),
    ...(holdings === undefined ? [] : ageText(holdings, timeMs)),
  ];
}

function firstOf([first, ...others]: readonly LockParty[]): string {
  if (first === undefined) return "-";
  return `${first.member} for ${formatDuration(first.forMs)}${others.length === 0 ? "" : `, and ${others.length} more`}`;
}

function table(head: Row, rows: readonly Row[]): readonly string[] {
  if (rows.length === 0) return [];
  const rest = rows.length > ROWS_MAX ? [`and ${rows.length - ROWS_MAX} more, which --json lists`] : [];
  return ["", ...tableLines([head, ...rows.slice(0, ROWS_MAX)]), ...rest];
}
