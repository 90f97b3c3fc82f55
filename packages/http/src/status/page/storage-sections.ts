/* Space, levels, copies and caches. */
import { ageText, counted, type Overview, type SpaceOverview } from "@holdfast/monitoring";
import { formatDuration, formatSize } from "@holdfast/text";
import { type Markup, markup, shownName } from "./markup.ts";
import { bar, barRow, list } from "./pictures.ts";

const USES: readonly (readonly [use: keyof SpaceOverview["usedBytes"], title: string, style: string])[] = [
  ["items", "Items", "blue"],
  ["snapshots", "Set aside for snapshots", "violet"],
  ["staged", "Unfinished receives", "pink"],
  ["objects", "Objects", "green"],
  ["journals", "Journals", "orange"],
  ["granted", "Given to members", "cyan"],
  ["metadata", "Metadata", "grey"],
  ["quarantine", "Quarantine", "red"],
];

/** Otherwise a single segment, or a copy of a second ago, would fill its bar. */
const SCALE_MIN = { segments: 8, lagMs: 60_000 };

/** The volume by use. */
export function spaceSection({
  space: { usedBytes, totalBytes, freeBytes, reservedBytes, roomBytes, growthBytes },
}: Overview): Markup {
  const usableBytes = Math.max(0, Math.min(freeBytes - reservedBytes, roomBytes - (growthBytes ?? 0)));
  const parts = [
    ...USES.map(([use, title, style]) => ({ title, style, bytes: usedBytes[use] })).filter(
      ({ bytes }) => bytes > 0,
    ),
    { title: "Reserved, or in small pieces", style: "faint", bytes: freeBytes - usableBytes },
    { title: "Free for new data", style: "track", bytes: usableBytes },
  ];
  return markup`<p class="note">${formatSize(reservedBytes)} are reserved for deletions and compaction.${growthBytes !== undefined && ` The database grows by itself, by up to ${formatSize(growthBytes)}.`}</p>
    <div class="thick">${bar(...parts.map(({ style, bytes }) => [style, bytes / totalBytes] as const))}</div>
    <ul class="legend">${parts.map(
      ({ title, style, bytes }) =>
        markup`<li class="pair"><span class="swatch ${style}">${title}</span> <b>${formatSize(bytes)}</b></li>`,
    )}</ul>`;
}

/** Datasets and stores by size. */
export function ownersSection({ holdings, timeMs }: Overview): Markup | undefined {
  if (holdings === undefined) return undefined;
  const owners = [
    ...holdings.datasets.map(({ name, usedBytes }) => ({ name, usedBytes, note: "dataset" })),
    ...holdings.stores.map(({ name, usedBytes }) => ({ name, usedBytes, note: "store" })),
  ].sort((a, b) => b.usedBytes - a.usedBytes);
  const rows = owners.map(({ name, note, usedBytes }) =>
    barRow({ name, note, figure: formatSize(usedBytes), share: usedBytes / (owners[0]?.usedBytes ?? 0) }),
  );
  return markup`<p class="note">${counted(holdings.datasetsCount, "dataset")} and ${counted(holdings.storesCount, "store")}, without the writes that are still in journals. ${ageText(holdings, timeMs)}</p>
    ${list(rows, { of: "datasets and stores" })}`;
}

/** Segments by level. */
export function levelsSection({ levels }: Overview): Markup | undefined {
  if (levels.every((count) => count === 0)) return undefined;
  const most = Math.max(SCALE_MIN.segments, ...levels);
  const rows = levels.map((count, level) =>
    barRow({ name: `Level ${level}`, figure: counted(count, "segment"), share: count / most }),
  );
  return markup`<p class="note">Compaction merges segments downward.</p>${list(rows, { of: "levels", first: rows.length })}`;
}

/** The age of each copy. */
export function replicationSection({ holdings, timeMs }: Overview): Markup | undefined {
  if (holdings === undefined || holdings.marks.length === 0) return undefined;
  const longestMs = Math.max(SCALE_MIN.lagMs, timeMs - (holdings.marks[0]?.createdMs ?? timeMs));
  const rows = holdings.marks.map(({ dataset, job, target, createdMs, pendingCount = 0 }) =>
    barRow({
      name: dataset,
      note: [
        job === undefined ? "received here" : `job ${job}`,
        target !== undefined && `, target ${target}`,
        pendingCount > 0 && `, ${counted(pendingCount, "snapshot")} behind`,
      ],
      figure: formatDuration(timeMs - createdMs),
      share: (timeMs - createdMs) / longestMs,
    }),
  );
  return markup`<p class="note">The age of each copy's newest snapshot. ${ageText(holdings, timeMs)}</p>${list(rows, { of: "replicated datasets" })}`;
}

/** The caches of objects. */
export function cachesSection({ holdings, members, space, timeMs }: Overview): Markup | undefined {
  if (holdings === undefined || holdings.caches.length === 0) return undefined;
  const rows = holdings.caches.map(
    ({ name, usedBytes, limitBytes, ...counts }) => markup`<li data-key="${name}">
      <p class="pair">${shownName(name)} <b>${formatSize(usedBytes)}${limitBytes !== undefined && ` of ${formatSize(limitBytes)}`}</b></p>
      ${bar(["blue", usedBytes / (limitBytes ?? usedBytes + space.freeBytes)])}
      <small>${counted(counts.objectsCount, "object")}, ${counts.fetchingCount} being fetched, ${counts.waitingCount} waiting.
        This term: ${formatSize(counts.fetchedBytes)} fetched, ${formatSize(counts.evictedBytes)} evicted.</small>
    </li>`,
  );
  const memoryBytes = members.reduce((sum, { cachedBytes }) => sum + cachedBytes, 0);
  return markup`<p class="note">Members keep ${formatSize(memoryBytes)} in memory for reading. ${ageText(holdings, timeMs)}</p>${list(rows, { of: "caches of objects" })}`;
}
