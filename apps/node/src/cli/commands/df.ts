/* `holdfast df`: shows how the space of a volume is used. */
import { BLOCK_BYTES } from "@holdfast/environment";
import { fullnessWarnings } from "@holdfast/monitoring";
import { describeDatasets, measureSpace } from "@holdfast/remote";
import { formatSize, tableLines } from "@holdfast/text";
import { superOf } from "@holdfast/volume-node";
import {
  blockCountOf,
  type DatasetSpace,
  roomBlocksOf,
  type StatusReply,
  unconfirmedBlocks,
  type VolumeSpace,
} from "@holdfast/volume/internal";
import { print } from "../output/output.ts";
import { withReadAccess } from "../reach/reach.ts";
import type { DatasetCommand } from "./dataset.ts";

const ESTIMATE_NOTE = '~ is an estimate; "holdfast df --exact" counts, as far as writers and merges allow';

/** Fewer bytes of deleted values are not worth a remark. */
const NOTABLE_BYTES = 1 << 20;

/**
 * Prints the space used by the whole volume and by each dataset. With `under`, only that dataset and those below it are
 * listed.
 */
export function runDf(
  { url, isJson, reach }: DatasetCommand,
  { under, isExact }: { readonly under: string | undefined; readonly isExact: boolean },
): Promise<void> {
  return withReadAccess(url, { ...reach, worksAlone: isExact }, async (access) => {
    const { superBlock } = await superOf(url);
    // This call fails for an unknown dataset, so a mistyped name is refused before the slow measuring of the space.
    if (under !== undefined) await access.call(describeDatasets, { name: under, recursive: false });
    const whole = await access.call(measureSpace, { isExact });
    const status = await access.status();
    const datasets = whole.datasets.filter(
      ({ name }) => under === undefined || `${name}/`.startsWith(`${under}/`),
    );
    const blockCount = blockCountOf(superBlock, BigInt(whole.totalBytes / BLOCK_BYTES));
    const space = { sizeBytes: Number(blockCount) * BLOCK_BYTES, ...whole, datasets };
    await print(
      isJson,
      { url, ...space, isFull: status.isFull, growthBytes: status.growthBytes, via: access.via },
      [
        ...holderLines(space),
        "",
        ...totalLines(space, status),
        ...fullnessWarnings(status, url).flatMap((warning) => ["", warning]),
      ],
    );
  });
}

/** The tables of datasets with their snapshots, and of object stores. */
export function holderLines({ datasets, stores }: VolumeSpace): readonly string[] {
  const storeRows = stores.map(({ name, usedBytes }) => [name, formatSize(usedBytes)]);
  return [
    ...tableLines([["DATASET", "USED", "ALONE", "SHARED", "SNAPSHOTS", ""], ...datasets.flatMap(rowsOf)]),
    ...(datasets.some(({ isEstimate }) => isEstimate) ? [ESTIMATE_NOTE] : []),
    ...(stores.length === 0 ? [] : ["", ...tableLines([["STORE", "USED"], ...storeRows])]),
  ];
}

function rowsOf(dataset: DatasetSpace): readonly (readonly string[])[] {
  const { name, usedBytes, aloneBytes, sharedBytes, snapshotBytes, stagedBytes, snapshots } = dataset;
  const { replacedBytes = 0 } = dataset;
  const share = (bytes: number): string => `${dataset.isEstimate ? "~" : ""}${formatSize(bytes)}`;
  return [
    [
      name,
      formatSize(usedBytes),
      ...[aloneBytes, sharedBytes, snapshotBytes].map(share),
      [
        ...(replacedBytes < NOTABLE_BYTES
          ? []
          : [`about ${formatSize(replacedBytes)} of it deleted or replaced`]),
        ...(stagedBytes === 0 ? [] : [`and ${formatSize(stagedBytes)} staged`]),
      ].join(", "),
    ],
    ...snapshots.map((snapshot) => [
      `${name}@${snapshot.name}`,
      "-",
      share(snapshot.aloneBytes),
      share(snapshot.sharedBytes),
      "-",
      "",
    ]),
  ];
}

function totalLines(
  space: VolumeSpace & { readonly sizeBytes: number },
  status: StatusReply,
): readonly string[] {
  const row = (name: string, bytes: number, note = ""): readonly string[] => [
    name,
    formatSize(bytes),
    `${((100 * bytes) / space.sizeBytes).toFixed(1)} %`.padStart(7),
    note,
  ];
  const parts: readonly Parameters<typeof row>[] = [
    ["objects", space.objectBytes],
    ["staged", space.stagedBytes, "unfinished receives, rollbacks and clones"],
    ["freeing", space.freeingBytes, "destroyed datasets and snapshots"],
    ["other items", space.otherBytes, "outside of datasets"],
    ["journals", space.journalBytes],
    ["given to members", space.grantedBytes],
    ["metadata", space.metadataBytes],
    [
      "elections",
      space.sizeBytes - space.totalBytes,
      "fixed area for the volume's settings and crash recovery",
    ],
    [
      "quarantine",
      space.quarantinedBytes,
      unconfirmedBlocks(status) > 0 ? 'see "holdfast fence"' : "of processes that are paused or slow",
    ],
  ];
  return tableLines([
    row("datasets", space.datasetBytes),
    ...parts.filter(([, bytes]) => bytes > 0).map((part) => row(...part)),
    row(
      "free",
      space.freeBytes,
      `${formatSize(space.reservedBytes)} of it kept for deletions and compaction; ${formatSize(roomBlocksOf(status) * BLOCK_BYTES)} left for new data${status.growthBytes === undefined ? "" : ", with growth"}`,
    ),
    row("volume", space.sizeBytes),
  ]);
}
