/*
 * Reports the sizes of datasets and the state of their replicas. The inventory is polled, so unlike an account of space it makes no
 * member flush its journal, and does not divide a dataset among its snapshots.
 */
import {
  Command,
  Inventory,
  INVENTORY_ROWS_MAX,
  JOB_MARK_PREFIX,
  type ReplicationMark,
} from "@holdfast/volume/internal";
import { failRequestOnly } from "../accounting/account-service.ts";
import { datasetSizeInBytes, type Holder, holdersOf } from "../accounting/account.ts";
import { type AccountSources, takeCensus } from "../accounting/census.ts";
import { SegmentRows } from "../accounting/segment-rows.ts";
import { checkCarriedOver } from "../datasets/carry-over.ts";
import type { Handler, Service, ServiceContext } from "../service.ts";

const JOB_BOOKMARK = new RegExp(`^${JOB_MARK_PREFIX}(.+):[0-9a-f]{32}$`);

/** Takes one inventory at a time, for all members that ask meanwhile. */
export class InventoryService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.inventory, () => (this.#taking ??= this.#take().finally(() => (this.#taking = undefined)))],
  ]);
  readonly #context: ServiceContext;
  #taking: Promise<Uint8Array> | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  close(error: unknown): void {
    this.#failure = { error };
  }

  async #take(): Promise<Uint8Array> {
    const { device, fsid, committer, compactor, clock } = this.#context;
    checkCarriedOver(committer.committed);
    await compactor.loadManifest();
    const pause = async (): Promise<void> => {
      await clock.yield();
      if (this.#failure !== undefined) throw this.#failure.error;
    };
    return Inventory.encode(
      await inventoryOf({ device, fsid, pause, read: (look) => committer.read(look) }).catch(failRequestOnly),
    );
  }
}

async function inventoryOf(sources: AccountSources): Promise<Inventory> {
  const census = await takeCensus(sources, new SegmentRows(sources));
  const holders = await holdersOf(sources);
  const datasets = holders.map(({ id, name }) => ({ name, usedBytes: datasetSizeInBytes(id, census) }));
  const marks = holders.flatMap(marksOf);
  return {
    datasets: datasets.sort((a, b) => b.usedBytes - a.usedBytes).slice(0, INVENTORY_ROWS_MAX),
    datasetsCount: datasets.length,
    marks: marks.sort((a, b) => a.createdMs - b.createdMs).slice(0, INVENTORY_ROWS_MAX),
    marksCount: marks.length,
  };
}

function marksOf({
  name: dataset,
  snapshots,
  bookmarks = [],
  isReceiving,
}: Holder): readonly ReplicationMark[] {
  const marks = new Map<string | undefined, ReplicationMark>();
  const received = isReceiving === true ? snapshots.at(-1) : undefined;
  if (received !== undefined)
    marks.set(undefined, { dataset, job: undefined, createdMs: received.createdMs, pendingCount: undefined });
  // A job has two bookmarks for a moment. The newer one comes last.
  for (const { name, createdMs, creation } of bookmarks) {
    const job = JOB_BOOKMARK.exec(name)?.[1];
    if (job === undefined) continue;
    const pendingCount = snapshots.filter((snapshot) => snapshot.creation > creation).length;
    marks.set(job, { dataset, job, createdMs, pendingCount });
  }
  return [...marks.values()];
}
