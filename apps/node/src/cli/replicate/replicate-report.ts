/*
 * The final report of a run or a dry run, as JSON and as text. The text shows changes and problems, so it only counts datasets that
 * were already in sync.
 */
import type { DatasetVersion } from "@holdfast/environment";
import { counted } from "@holdfast/monitoring";
import type {
  DatasetResult,
  ReplicationJob,
  ReplicationJobReport,
  SidePruning,
} from "@holdfast/replication-jobs";
import { tableLines } from "@holdfast/text";
import { sizeOf } from "./replicate-progress.ts";

/** States as people read them. */
const WORDS: Readonly<Record<DatasetResult["state"], string>> = {
  "in-sync": "in sync",
  replicated: "replicated",
  planned: "to be sent",
  "nothing-to-send": "nothing to send",
  refused: "refused",
  diverged: "diverged",
  "receiver-ahead": "target is ahead",
  "no-common": "nothing in common",
  occupied: "place is taken",
  "left-out": "left out",
  failed: "failed",
  cancelled: "ended early",
};

/** A state for people. */
export function wordOf(state: DatasetResult["state"]): string {
  return WORDS[state];
}

/** A run as JSON has it. */
export function reportDocument(job: ReplicationJob, report: ReplicationJobReport, isDryRun: boolean): object {
  return {
    job: job.name,
    source: job.source.text,
    target: job.target.text,
    isDryRun,
    isInSync: report.isGood,
    failure: report.failure,
    snapshot: report.snapshot,
    created: report.created,
    ...volumeDocument(report),
    plannedObjects: report.plannedObjectsCount,
    bytes: report.bytes,
    seconds: report.durationMs / 1000,
    datasets: report.datasets.map(datasetDocument),
  };
}

/** A run for people. */
export function reportLines(job: ReplicationJob, report: ReplicationJobReport): readonly string[] {
  const news = report.datasets.filter(
    ({ state, reason }) => reason !== undefined || (state !== "in-sync" && state !== "nothing-to-send"),
  );
  const { bytes, durationMs } = report;
  return [
    ...createdLines(report, "was"),
    ...tableLines(news.map((dataset) => [dataset.source, dataset.target, resultOf(dataset)])),
    ...volumeLines(report),
    `${job.name}: ${countsOf(report)}; ${sizeOf(bytes)} in ${(durationMs / 1000).toFixed(1)} s`,
    ...(report.failure === undefined ? [] : [`${job.name}: ${report.failure}`]),
  ];
}

/** A plan for people: what would be sent, and what would become of old snapshots. */
export function planLines(job: ReplicationJob, report: ReplicationJobReport): readonly string[] {
  const { datasets, snapshot, plannedObjectsCount = 0 } = report;
  const prunings = datasets.flatMap((dataset) => dataset.prunings);
  return [
    ...tableLines([
      ["DATASET", "TO", "SIZE", "WHAT"],
      ...datasets.map((dataset) => [
        dataset.source,
        dataset.target,
        plannedSize(dataset),
        plannedSteps(dataset),
      ]),
    ]),
    ...(prunings.length === 0
      ? []
      : ["", ...tableLines([["SNAPSHOT", "AFTERWARDS"], ...prunings.flatMap(pruningRows)])]),
    ...(snapshot === undefined
      ? []
      : ["", `${snapshot} would be made first; what is new in it is not in the sizes`]),
    ...(plannedObjectsCount === 0
      ? []
      : [`${counted(plannedObjectsCount, "object")} would be sent; objects are not in the sizes`]),
    ...createdLines(report, "would be"),
    "",
    `${job.name}: ${countsOf(report)}; nothing was sent or pruned`,
  ];
}

function volumeDocument({ volume, isGood }: ReplicationJobReport): object {
  if (volume === undefined) return {};
  const { objectsCount, leftOutObjects, lacks, notes } = volume;
  // A run that has failed may not have compared the objects.
  const isKnown = isGood || leftOutObjects.length > 0;
  return { objects: objectsCount, ...(isKnown && { leftOutObjects }), lacks, notes };
}

function volumeLines({ volume }: ReplicationJobReport): readonly string[] {
  const { objectsCount = 0, notes = [], lacks = [] } = volume ?? {};
  return [
    ...(objectsCount === 0 ? [] : [`sent ${counted(objectsCount, "object")} that no item names`]),
    ...notes.map((note) => `note: ${note}`),
    ...lacks.map((lack) => `incomplete: ${lack}`),
  ];
}

function createdLines({ created }: ReplicationJobReport, verb: string): readonly string[] {
  return created === undefined
    ? []
    : [`${created.url} ${verb} made as a volume of ${sizeOf(created.sizeBytes)}`];
}

function datasetDocument(dataset: DatasetResult): object {
  const { newest, missing, prunings, isGood, snapshotsCount, ...facts } = dataset;
  return {
    ...facts,
    isInSync: isGood,
    snapshots: snapshotsCount,
    newest: newest && versionDocument(newest),
    missing: missing.map(versionDocument),
    pruning: prunings.map(({ side, dataset: name, decisions }) => ({
      side,
      dataset: name,
      snapshots: decisions.map(({ snapshot, isKept, reason, rule }) => ({
        name: snapshot.name,
        isKept,
        reason,
        rule,
      })),
    })),
  };
}

function versionDocument({ name, guid, createdMs }: DatasetVersion): object {
  return { name, guid, createdMs };
}

function resultOf(dataset: DatasetResult): string {
  const { state, snapshotsCount, bytes, reason, prunings } = dataset;
  const pruned = prunings
    .map(({ side, decisions }) => {
      const count = decisions.filter(({ isKept }) => !isKept).length;
      return count === 0 ? "" : `, ${counted(count, "snapshot")} destroyed at the ${side}`;
    })
    .join("");
  const sent = snapshotsCount === 0 ? "" : ` ${counted(snapshotsCount, "snapshot")}, ${sizeOf(bytes)}`;
  return `${wordOf(state)}${sent}${pruned}${reason === undefined ? "" : `: ${reason}`}`;
}

function countsOf({ datasets }: ReplicationJobReport): string {
  const counts = new Map<string, number>();
  for (const { state } of datasets) counts.set(wordOf(state), (counts.get(wordOf(state)) ?? 0) + 1);
  const parts = [...counts].map(([word, count]) => `${count} ${word}`);
  return `${counted(datasets.length, "dataset")}: ${parts.join(", ")}`;
}

function plannedSize({ state, expectedBytes }: DatasetResult): string {
  if (state !== "planned") return "";
  return expectedBytes === undefined ? "unknown" : sizeOf(expectedBytes);
}

function plannedSteps(dataset: DatasetResult): string {
  const { state, missing, snapshotsCount, reason, newest } = dataset;
  if (state !== "planned") return reason === undefined ? wordOf(state) : `${wordOf(state)}: ${reason}`;
  const last = missing.at(-1)?.name ?? "";
  const base = newest === undefined ? "a whole first transfer" : `built on ${newest.name}`;
  return `${counted(snapshotsCount, "snapshot")} up to ${last}, ${base}`;
}

function pruningRows({ dataset, decisions }: SidePruning): readonly (readonly string[])[] {
  return decisions.map(({ snapshot, reason, rule }) => [`${dataset}@${snapshot.name}`, fateOf(reason, rule)]);
}

function fateOf(reason: SidePruning["decisions"][number]["reason"], rule: string | undefined): string {
  switch (reason) {
    case "expired":
      return "destroyed: no rule keeps it";
    case "rule":
      return `stays: ${rule}`;
    case "foreign":
      return "stays: it is not one of this job's";
    case "held":
      return "stays: it is held";
    case "protected":
      return "stays: replication needs it";
    case "future":
      return "stays: its time is later than that of the newest";
    case "no-rules":
      return "stays: there is no rule";
    case "newest":
      return "stays: it is the newest";
  }
}
