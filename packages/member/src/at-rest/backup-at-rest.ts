/*
 * The backup of a volume that has no room for a member or a snapshot. A reader of one commit is already a point-in-time view: its reads
 * fail once a server has changed the volume.
 */
import { BLOCK_BYTES, hexId, SILENT_LOGGER } from "@holdfast/environment/internal";
import type { Dataset } from "@holdfast/datasets";
import type { ObjectKeep } from "../objects/object-keep.ts";
import type { BackupOptions } from "../backup/backup-types.ts";
import type { FixedDataset, VolumeContent } from "../backup/volume-moment.ts";
import { writeMoment } from "../backup/write-backup.ts";
import type { MemberCalls } from "./member-calls.ts";
import { PRESENT } from "./past-at-rest.ts";

/** A reader of a volume, with the other inputs that a backup needs. */
export interface BackupAtRestParts {
  readonly reader: MemberCalls;
  readonly objects: Pick<ObjectKeep, "listUnchanging" | "stream">;
  readonly sizeBytes: number;
  readonly wallMs: number;
  readonly tokenEpoch: bigint;
}

/** Writes the same stream as `Member.backup`, and no byte to the volume. */
export function writeRestingBackup(
  parts: BackupAtRestParts,
  options: BackupOptions | undefined,
): AsyncGenerator<Uint8Array, void, void> {
  const { reader, sizeBytes } = parts;
  const moment = {
    take: (signal?: AbortSignal) => contentOf(parts, signal),
    release: () => Promise.resolve(),
  };
  const measure = async (
    signal: AbortSignal | undefined,
  ): Promise<{ sizeBytes: number; unusedBytes: number }> => {
    const { freeBlocks, reservedBlocks, quarantinedBlocks } = await reader.status({ signal });
    return { sizeBytes, unusedBytes: Number(freeBlocks - reservedBlocks + quarantinedBlocks) * BLOCK_BYTES };
  };
  const tokenEpoch = (): Promise<bigint> => Promise.resolve(parts.tokenEpoch);
  return writeMoment({ member: reader, log: SILENT_LOGGER, moment, tokenEpoch, measure }, options);
}

async function contentOf(
  { reader, objects, wallMs }: BackupAtRestParts,
  signal: AbortSignal | undefined,
): Promise<VolumeContent> {
  const createdMs = Math.floor(wallMs);
  const datasets: FixedDataset[] = [];
  for (const info of await reader.datasetInfos({ signal })) {
    // This GUID only links the frames of one dataset. A restore destroys the snapshot that carries it.
    const guid = hexId(BigInt(Math.max(0, createdMs))) + hexId(BigInt(datasets.length + 1));
    const snapshot = { dataset: info.name, name: "backup", guid, creation: 0, createdMs, holds: [] };
    datasets.push({ dataset: asChanges(await reader.dataset(info.name, { signal })), info, snapshot });
  }
  const keep: VolumeContent["keep"] = {
    stream: (...object) => objects.stream(...object),
    end: () => Promise.resolve(),
  };
  return { datasets, stores: await objects.listUnchanging(signal), keep };
}

/**
 * Presents all items of a dataset as a stream of changes. Their size is unknown, so progress has no total. Only a salvaged volume can
 * skip damage.
 */
function asChanges(dataset: Dataset): FixedDataset["dataset"] {
  return {
    info: (options) => dataset.info(options),
    changePages: ({ signal, onDamage }) =>
      onDamage === undefined
        ? dataset.pages({ signal })
        : dataset.changePages({ to: PRESENT, onDamage, signal }),
    estimateChanges: () => Promise.resolve({ itemCount: 0, sizeBytes: 0 }),
  };
}
