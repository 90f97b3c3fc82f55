/*
 * Takes the moments of a continuous backup (docs/internals/protocols/continuous-backup.md). The caller makes one call at a time.
 *
 *   1. A commit raises the cut. Datasets, stores and objects are read within that change, and dropped objects are kept from then on.
 *   2. All writers enter the cut. Only then is it known which datasets were written before it.
 *   3. Those datasets get a snapshot, which shares the commit of their flush. Until then, merges assume that every dataset has one.
 *
 * No later change of the catalog disturbs a moment. A dataset or a store that is destroyed after the cut stays readable for the sender,
 * and is emptied when the moment is released.
 */
import { BLOCK_BYTES, defer } from "@holdfast/environment/internal";
import {
  BACKUP_SNAPSHOT,
  type BackupChange,
  backupGuid,
  type BackupMoment,
  type BackupOffer,
  type BaseRecord,
  Refusal,
  SnapshotCommand,
  userPropertiesOf,
  wallTime,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { RefusedError } from "../refusals.ts";
import type { ServiceContext } from "../service.ts";
import { resumeSweeps } from "../snapshots/lingering.ts";
import type { Writers } from "../snapshots/writers.ts";
import {
  addBookmark,
  amendRecord,
  baseCutOf,
  commitEdits,
  type Edit,
  keepOnlyBookmark,
  snapshotRemovals,
  stageEdits,
} from "./backup-bases.ts";
import type { MetadataChanges, UnsentChanges } from "./unsent-changes.ts";

/** The sender, and what it asks for. */
export interface MomentRequest {
  readonly rid: bigint;
  readonly offer: BackupOffer;
  readonly isWhole: boolean;
  /** See `BeginMomentRequest.state`. */
  readonly state?: string | undefined;
}

/** A moment that is being sent. */
export interface TakenMoment extends BackupMoment {
  readonly changes: BackupChange[];
}

/** A moment after step 2. */
interface Cut extends TakenMoment {
  readonly creation: number;
  /** The cut of the moment that the changes count from; 0 if there is none. */
  readonly sentCut: number;
  /** The datasets that were known to be written. Those without a bookmark are among them. */
  readonly written: ReadonlySet<bigint>;
}

/** The number of the backup's keep of objects. It cannot collide with those of members, which start at 1. */
const KEEP = 0;

/** The moments of one server. */
export class Moments {
  /** Undefined unless a moment is taken, and neither confirmed nor released. */
  current: TakenMoment | undefined;
  readonly #context: ServiceContext;
  readonly #writers: Writers;
  readonly #unsent: UnsentChanges;
  #keeper: bigint | undefined;

  constructor(context: ServiceContext, writers: Writers, unsent: UnsentChanges) {
    this.#context = context;
    this.#writers = writers;
    this.#unsent = unsent;
  }

  /** @throws {@link RefusedError} if an eviction has made the cut void. */
  async take(request: MomentRequest): Promise<BackupMoment> {
    const { committer, compactor, clock } = this.#context;
    await this.release();
    await this.#writers.known();
    const { evictionCount } = this.#writers;
    const tree = await committer.read(async ({ datasets }) => datasets);
    using _ = defer(() => {
      compactor.assumeSnapshot(undefined);
      tree.destroyedSinceCut = undefined;
    });
    const raised = await committer.mutate((trees) => this.#raise(trees, request));
    await this.#writers.ask(SnapshotCommand.enterCut, "all", raised);
    // Until now, a new write could still fall before the cut. A restore of an earlier time must not have it.
    const cut = { ...raised, createdMs: Number(wallTime(clock.wallMs())) };
    // The last entry of a replayed journal does not say on which side of the cut it lies (U3).
    if (this.#writers.evictionCount !== evictionCount)
      throw new RefusedError(Refusal.busy, "a member was evicted");
    const written = new Set([...cut.written, ...this.#unsent.written.keys()]);
    const state = this.#unsent.written.size > 0 ? request.state : undefined;
    await stageEdits(committer, [
      ...Array.from(written, (id) => addSnapshot(id, cut, request.rid)),
      ...(state === undefined ? [] : [amendRecord({ state })]),
    ]);
    await this.#writers.ask(SnapshotCommand.flushCut, written, cut);
    await committer.commitStaged();
    return (this.current = { ...cut, hasState: state !== undefined });
  }

  /** Makes the moment the base of the next changes. The record decides which bookmarks count, so it changes while old and new ones exist. */
  async confirm(moment: TakenMoment, state: string, commit: "now" | "with the next"): Promise<void> {
    const { cut, createdMs, changes } = moment;
    const written = changes.flatMap(({ items }) => items?.id ?? []);
    const saveRecord: Edit = async (trees) => {
      const { backup } = trees.datasets;
      const record = await backup.read();
      await backup.write(record && { ...record, cut, state, unsentSinceMs: undefined });
      if (this.#unsent.later.isEmpty) await backup.clearChanges();
      // A round without changes has not reached the target, so it counts as a backup only if a user asked for it.
      if (record?.state !== state || record.everyMs === 0)
        trees.amend({ lastBackupMs: Math.max(1, createdMs) });
    };
    // If only some of the commits succeed, the lists may no longer count from the recorded moment.
    this.#unsent.earlier.isIncomplete = true;
    await (commit === "now" ? commitEdits : stageEdits)(this.#context.committer, [
      ...written.map(addBookmark),
      saveRecord,
      ...written.map((id) => keepOnlyBookmark(id, cut)),
    ]);
    this.#unsent.sent(moment);
    this.current = undefined;
  }

  /** Frees the old items and objects that a moment has kept, also a moment of a former server. */
  async release(): Promise<void> {
    const { committer, compactor, objects } = this.#context;
    const keeper = this.#keeper;
    [this.current, this.#keeper] = [undefined, undefined];
    if (keeper !== undefined) {
      objects.commits.keeps.narrow(keeper, { keep: KEEP, bound: 0 });
      objects.reaper.sweep();
    }
    const removals = await committer.read(snapshotRemovals);
    await commitEdits(committer, removals);
    if (keeper === undefined && removals.length === 0) return;
    compactor.lookForWork();
    await resumeSweeps(this.#context);
  }

  /** Step 1. */
  async #raise(trees: VolumeTrees, { rid, offer, isWhole }: MomentRequest): Promise<Omit<Cut, "createdMs">> {
    const [{ compactor, objects, geometry, sizes }, unsent] = [this.#context, this.#unsent];
    const { datasets, state } = trees;
    const former = await datasets.backup.read();
    // Another target may lack the last moment.
    const record = { state: "", ...former, ...offer, cut: former?.target === offer.target ? former.cut : 0 };
    await datasets.backup.write(record);
    if (offer.address !== undefined) await datasets.backup.setAddress(offer.target, offer.address);
    const [cut, sentCut] = [state.cut + 1, isWhole ? 0 : record.cut];
    // A member learns the cut with the manifest, before it uses a later grant (U8).
    trees.amend({ cut, manifestVersion: state.manifestVersion + 1n });
    unsent.beginMoment();
    const listsAll = sentCut === 0 || unsent.earlier.isIncomplete;
    const written = new Set<bigint>();
    if (listsAll || unsent.areWritesUnknown) for await (const { id } of datasets.all()) written.add(id);
    for (const id of unsent.written.keys())
      if ((await datasets.get(id)) === undefined) unsent.written.delete(id);
      else written.add(id);
    compactor.assumeSnapshot({ cut, datasets: written });
    datasets.destroyedSinceCut = new Set();
    this.#keeper = rid;
    objects.commits.keeps.begin(rid, { keep: KEEP, bound: 0 });
    const [{ lastId }, { nextDataset }] = [await trees.objects.ledger.totals(), await datasets.ledger()];
    const stores = new Set(listsAll ? (await trees.objects.stores.list()).map(({ id }) => id) : []);
    objects.commits.keeps.narrow(rid, { keep: KEEP, bound: lastId }, stores);
    return {
      cut,
      sentCut,
      listsAll,
      written,
      changes: await readMetadata(
        trees,
        listsAll ? { datasets: written, stores, objects: new Map() } : unsent.earlier,
      ),
      creation: await datasets.takeCreation(),
      counters: { nextDataset, lastObject: lastId },
      tokenEpoch: state.tokenEpoch ?? 0n,
      votes: state.votes,
      sizeBytes: Number(geometry.layout.blockCount) * BLOCK_BYTES,
      unusedBytes: Math.max(0, trees.free.freeBlocks - sizes.kept.data) * BLOCK_BYTES,
    };
  }
}

async function readMetadata(
  { datasets, objects }: VolumeTrees,
  changed: Pick<MetadataChanges, "datasets" | "stores" | "objects">,
): Promise<BackupChange[]> {
  const changes: BackupChange[] = [];
  for (const id of changed.datasets)
    changes.push({
      dataset: { id, record: await datasets.get(id), user: await userPropertiesOf(datasets, id) },
    });
  for (const id of changed.stores) changes.push({ store: { id, state: await objects.stores.get(id) } });
  for (const object of changed.objects.values())
    changes.push({ object: { ...object, after: await objects.find(object.store, object.name) } });
  return changes;
}

/** Step 3 for one dataset. */
function addSnapshot(id: bigint, moment: Cut, owner: bigint): Edit {
  const { cut, creation, createdMs } = moment;
  return async ({ datasets }) => {
    const dataset = await datasets.get(id);
    if (dataset === undefined && !(await datasets.isDestroyedSinceCut(id))) return;
    const baseCut = await baseCutOf(datasets, id, moment.sentCut);
    const isYoungerThanCut = baseCut === undefined && !moment.written.has(id);
    if (isYoungerThanCut) return;
    const base: BaseRecord = {
      dataset: id,
      kind: "snapshot",
      name: BACKUP_SNAPSHOT,
      guid: backupGuid(cut),
      cut,
      creation,
      createdMs,
      state: "whole",
    };
    await datasets.bases.put(base);
    await datasets.bases.setOwner(base, owner);
    moment.changes.push({ items: { id, name: dataset?.name ?? String(id), baseCut } });
  };
}
