/* `holdfast df`: shows what takes the space of a volume. */
import { DatasetError, type DatasetSpace, type VolumeSpace } from "@holdfast/member";
import { measureSpace } from "../../calls/dataset-calls.ts";
import { print } from "../output.ts";
import { withReadAccess } from "../reach.ts";
import { formatSize } from "../size.ts";
import { tableLines } from "../text-table.ts";
import type { DatasetCommand } from "./dataset.ts";

/** Prints the totals, and the datasets from `under` down, or all. */
export function runDf({ url, isJson, reach }: DatasetCommand, under: string | undefined): Promise<void> {
  return withReadAccess(url, reach, async (access) => {
    const whole = await access.call(measureSpace, {});
    const datasets = whole.datasets.filter(
      ({ name }) => under === undefined || `${name}/`.startsWith(`${under}/`),
    );
    if (under !== undefined && datasets.length === 0)
      throw new DatasetError("ERR_HOLDFAST_DATASET_UNKNOWN", under);
    const space = { ...whole, datasets };
    await print(isJson, { url, ...space, via: access.via }, [
      ...holderLines(space),
      "",
      ...totalLines(space),
    ]);
  });
}

/** The tables of datasets with their snapshots, and of object stores. */
export function holderLines({ datasets, stores }: VolumeSpace): readonly string[] {
  const storeRows = stores.map(({ name, usedBytes }) => [name, formatSize(usedBytes)]);
  return [
    ...tableLines([["DATASET", "USED", "ALONE", "SHARED", "SNAPSHOTS", ""], ...datasets.flatMap(rowsOf)]),
    ...(stores.length === 0 ? [] : ["", ...tableLines([["STORE", "USED"], ...storeRows])]),
  ];
}

function rowsOf(dataset: DatasetSpace): readonly (readonly string[])[] {
  const { name, usedBytes, aloneBytes, sharedBytes, snapshotBytes, stagedBytes, snapshots } = dataset;
  return [
    [
      name,
      ...[usedBytes, aloneBytes, sharedBytes, snapshotBytes].map(formatSize),
      stagedBytes === 0 ? "" : `and ${formatSize(stagedBytes)} staged`,
    ],
    ...snapshots.map((snapshot) => [
      `${name}@${snapshot.name}`,
      "-",
      formatSize(snapshot.aloneBytes),
      formatSize(snapshot.sharedBytes),
      "-",
      "",
    ]),
  ];
}

function totalLines(space: VolumeSpace): readonly string[] {
  const row = (name: string, bytes: number, note = ""): readonly string[] => [
    name,
    formatSize(bytes),
    `${((100 * bytes) / space.totalBytes).toFixed(1)} %`.padStart(7),
    note,
  ];
  const parts: readonly Parameters<typeof row>[] = [
    ["objects", space.objectBytes],
    ["staged", space.stagedBytes, "unfinished receives, rollbacks and clones"],
    ["freeing", space.freeingBytes, "destroyed datasets and snapshots"],
    ["other items", space.otherBytes, "outside of datasets"],
    ["journals", space.journalBytes, "with the newest writes"],
    ["given to members", space.grantedBytes],
    ["metadata", space.metadataBytes],
    ["quarantine", space.quarantinedBytes, 'see "holdfast fence"'],
  ];
  return tableLines([
    row("datasets", space.datasetBytes),
    ...parts.filter(([, bytes]) => bytes > 0).map((part) => row(...part)),
    row(
      "free",
      space.freeBytes,
      `${formatSize(space.reservedBytes)} of it kept for deletions and compaction`,
    ),
    row("volume", space.totalBytes),
  ]);
}
