/*
 * Copies all of a volume into an empty one that is to replace it. Unlike a backup it keeps snapshots, holds, bookmarks and the next ids.
 *
 * Each dataset is sent as its snapshots in their order, followed by its current state. No other member may write meanwhile.
 */
import { type DatasetVersion, HoldfastError, type TransferStep } from "@holdfast/environment/internal";
import type { BookmarkInfo, SnapshotInfo } from "@holdfast/item-store";
import type { Dataset } from "@holdfast/datasets";
import {
  changesOf,
  FrameReader,
  ITEM_HEADER_BYTES,
  receiveItems,
  sendItems,
} from "@holdfast/volume-endpoint/internal";
import type { StoredBackup } from "@holdfast/volume/internal";
import type { Member } from "../wiring/member.ts";
import type { BackupParts } from "../backup/backup-parts.ts";
import { type FixedDataset, type VolumeContent, VolumeMoment } from "../backup/volume-moment.ts";

/** Runs a step of the copy. After a lack of space it may run the step again. */
export type StepRunner = (step: () => Promise<unknown>) => Promise<void>;

/** The settings with which the new volume is formatted. */
export interface CopySettings {
  readonly label: string;
  readonly votes: number;
  readonly tokenEpoch: bigint;
  /** The state of the continuous backup. */
  readonly backup: StoredBackup;
}

interface History extends FixedDataset {
  /** The dataset's snapshots, oldest first. The last one has its current state. */
  readonly snapshots: readonly SnapshotInfo[];
  readonly bookmarks: readonly BookmarkInfo[];
}

const FRAME_BYTES = 256 * 1024;

/** Thrown if a dataset cannot be copied without loss. */
class UncopiedError extends HoldfastError<"ERR_HOLDFAST_USAGE", { readonly dataset: string }> {
  static override readonly name: string = "UncopiedError";

  constructor(dataset: string, message: string) {
    super("ERR_HOLDFAST_USAGE", "usage", message, { dataset });
  }
}

/** One moment of a volume, until {@link VolumeCopy.end}. */
export class VolumeCopy {
  readonly settings: CopySettings;
  readonly #moment: VolumeMoment;
  readonly #content: VolumeContent;
  readonly #histories: readonly History[];
  readonly #signal: AbortSignal;

  private constructor(
    settings: CopySettings,
    parts: {
      moment: VolumeMoment;
      content: VolumeContent;
      histories: readonly History[];
      signal: AbortSignal;
    },
  ) {
    this.settings = settings;
    this.#moment = parts.moment;
    this.#content = parts.content;
    this.#histories = parts.histories;
    this.#signal = parts.signal;
  }

  /** @throws `ERR_HOLDFAST_USAGE` for a replica, and for a bookmark whose snapshot is gone. */
  static async begin(source: BackupParts<Member>, signal: AbortSignal): Promise<VolumeCopy> {
    const { member } = source;
    const moment = new VolumeMoment(source);
    const content = await moment.take(signal);
    const histories: History[] = [];
    for (const fixed of content.datasets)
      histories.push(await historyOf(fixed, await member.dataset(fixed.info.name, { signal }), signal));
    const [{ votes }, epoch] = [
      await member.status({ signal }),
      await member.receiving.tokenEpoch({ signal }),
    ];
    // The copy gets a later token epoch than the original, so that the tokens of named locks keep rising (K11).
    const nowMs = BigInt(content.datasets[0]?.snapshot.createdMs ?? 0);
    const tokenEpoch = epoch < nowMs ? nowMs : epoch + 1n;
    const backup = await source.continuous.stored(signal);
    return new VolumeCopy(
      { label: member.label, votes, tokenEpoch, backup },
      { moment, content, histories, signal },
    );
  }

  /** The snapshots that the copy keeps, as `DATASET@NAME`. */
  get snapshots(): readonly string[] {
    return this.#histories.flatMap(({ info, snapshots }) =>
      snapshots.slice(0, -1).map(({ name }) => `${info.name}@${name}`),
    );
  }

  /** Estimates the size of the current items and objects, excluding snapshots. */
  async estimateBytes(): Promise<number> {
    let bytes = 0;
    for (const { objects } of this.#content.stores)
      for (const { head } of objects) bytes += head.attributes.size;
    // The items are read and measured, because an estimate from the segments would also count replaced and deleted
    // items.
    for (const { dataset, snapshot } of this.#histories)
      for await (const page of dataset.changePages(changesOf(stepOf(undefined, snapshot), this.#signal)))
        for (const { key, value } of page) bytes += ITEM_HEADER_BYTES + key.length + (value?.length ?? 0);
    return bytes;
  }

  /** Copies the source volume's objects and datasets into an empty target volume. */
  async into(target: BackupParts<Member>, run: StepRunner): Promise<void> {
    await this.#copyObjects(target, run);
    for (const history of this.#histories) await this.#copyDataset(history, target, run);
    const { record, home } = this.settings.backup;
    if (record !== undefined) await run(() => target.continuous.reset(record.state, this.#signal, home));
  }

  /**
   * Releases the point-in-time state of the source volume that the copy reads. It is also released when the source's
   * member ends.
   */
  end(): Promise<void> {
    return this.#moment.release();
  }

  async #copyObjects({ objects }: BackupParts<Member>, run: StepRunner): Promise<void> {
    const [{ stores, keep }, signal] = [this.#content, this.#signal];
    // The object stores are created without their size limits, because one may hold more than a limit that was lowered
    // later.
    for (const { state } of stores)
      await run(() => objects.putStore(state.name, { ...state.settings, limitBytes: undefined }, { signal }));
    const targets = await objects.plainStores({ signal });
    for (const { state, objects: kept } of stores) {
      for (const object of kept) {
        const { attributes } = object.head;
        const put = async (): Promise<unknown> =>
          await targets.get(state.name)?.put(object.name, keep.stream(state.name, object, { signal }), {
            attributes,
            size: attributes.size,
            signal,
          });
        await run(put);
      }
      await run(() => objects.putStore(state.name, state.settings, { signal }));
    }
  }

  async #copyDataset(
    history: History,
    { member, directory }: BackupParts<Member>,
    run: StepRunner,
  ): Promise<void> {
    const [{ dataset: source, info, snapshot: present, snapshots, bookmarks }, signal] = [
      history,
      this.#signal,
    ];
    for (const [index, snapshot] of snapshots.entries()) {
      const step = stepOf(snapshots[index - 1], snapshot);
      await run(async () => {
        const frames = new FrameReader(
          sendItems(source, step, { frameBytes: FRAME_BYTES, info, epoch: [], signal }),
          signal,
        );
        await receiveItems(member, frames, {
          dataset: info.name,
          step,
          checkReady: () => {},
          isNewVolume: true,
          signal,
        }).finally(() => frames.close());
      });
    }
    const dataset = await member.dataset(info.name, { signal });
    for (const { name, guid } of bookmarks) {
      const marked = snapshots.find((snapshot) => snapshot.guid === guid)?.name ?? "";
      await run(() => dataset.bookmark(marked, name, { signal }));
    }
    for (const { name, holds } of snapshots)
      for (const tag of holds) await run(() => dataset.hold(name, tag, { signal }));
    await dataset.destroySnapshot(present.name, { signal });
    const { id, name } = await dataset.info({ signal });
    await directory.promote({ id, name, keepsIds: true }, signal);
    const { isReadOnly, isPlaceholder } = info;
    if (isReadOnly || isPlaceholder)
      await dataset.setProperties({ readOnly: isReadOnly, placeholder: isPlaceholder }, { signal });
  }
}

async function historyOf(fixed: FixedDataset, dataset: Dataset, signal: AbortSignal): Promise<History> {
  const { name, isReceiving } = fixed.info;
  if (isReceiving)
    throw new UncopiedError(
      name,
      `"${name}" is a replica, whose replication job would not recognize the new file: promote it first`,
    );
  // Ephemeral snapshots are not copied unless they have a hold, which makes them outlive their member (U12).
  const kept = (await dataset.snapshots({ signal })).filter(
    ({ isEphemeral, holds }) => isEphemeral !== true || holds.length > 0,
  );
  const bookmarks = await dataset.bookmarks({ signal });
  const bare = bookmarks.find(({ guid }) => kept.every((snapshot) => snapshot.guid !== guid));
  if (bare !== undefined)
    throw new UncopiedError(
      name,
      `the bookmark "${name}#${bare.name}" cannot be copied, because its snapshot is gone: run its replication job once more, or destroy the bookmark`,
    );
  return { ...fixed, snapshots: [...kept, fixed.snapshot], bookmarks };
}

function stepOf(from: SnapshotInfo | undefined, to: SnapshotInfo): TransferStep {
  return { ...(from && { from: versionOf(from) }), to: versionOf(to), through: [] };
}

function versionOf({ name, guid, creation, createdMs }: SnapshotInfo): DatasetVersion {
  return { kind: "snapshot", name, guid, order: BigInt(creation), createdMs };
}
