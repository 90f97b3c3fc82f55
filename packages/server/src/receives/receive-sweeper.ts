/*
 * Ends the receives that can never be accepted, and frees the segments of discarded runs (I8). All its work follows from the trees, so the
 * next server goes on where this one stops.
 */
import { type Cancel, Mutex } from "@holdfast/environment";
import {
  NoSpaceError,
  type ReceiveRecord,
  type ReceiveSession,
  ReceiveTable,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { ServiceContext } from "../service.ts";
import { discardReceive } from "./ending.ts";

/** The most segments in one commit: each may touch a leaf of the manifest and leaves of the free space. */
const SEGMENTS_PER_COMMIT = 64;

/** Pause after a commit found no room for its metadata. */
const RETRY_MS = 1000;

type Context = Pick<ServiceContext, "committer" | "compactor" | "roster" | "clock" | "log" | "onFatal">;

/** The sweeper of one server. */
export class ReceiveSweeper {
  readonly #context: Context;
  readonly #freeing: Mutex = new Mutex();
  /** The members with a rollback or a clone under way. */
  #owners: ReadonlySet<bigint> = new Set();
  #retry: Cancel | undefined;
  #isClosed = false;

  constructor(context: Context) {
    this.#context = context;
  }

  isOwner(rid: bigint): boolean {
    return this.#owners.has(rid);
  }

  /** Sweeps in the background. @param gone - A member whose removal may not be committed yet. */
  look(gone?: bigint): void {
    this.sweep(gone).catch((error: unknown) => {
      if (!this.#isClosed && !this.#context.committer.isStopped) this.#context.onFatal(error);
    });
  }

  /** Resolves when all is swept, or put off for lack of space. */
  async sweep(gone?: bigint): Promise<void> {
    const { committer, clock } = this.#context;
    try {
      const orphans = await committer.read((trees) => this.#findOrphans(trees, gone));
      await Promise.all(orphans.map((orphan) => this.#discard(orphan)));
      await this.#freeing.run(() => this.#freeAll());
    } catch (error) {
      if (!(error instanceof NoSpaceError) || this.#isClosed) throw error;
      this.#retry?.();
      this.#retry = clock.at(clock.now() + RETRY_MS, () => this.look());
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#retry?.();
  }

  async #findOrphans(trees: VolumeTrees, gone: bigint | undefined): Promise<readonly ReceiveRecord[]> {
    const orphans: ReceiveRecord[] = [];
    const owners = new Set<bigint>();
    for await (const record of new ReceiveTable(trees.datasets).all()) {
      if (await isOrphan(trees, record, gone)) orphans.push(record);
      else if (record.restore !== undefined) owners.add(record.restore.owner);
    }
    this.#owners = owners;
    for (const rid of owners) this.#context.roster.want(rid);
    return orphans;
  }

  #discard({ dataset, session }: ReceiveSession): Promise<void> {
    const { committer, log } = this.#context;
    return committer.mutate(async ({ datasets }) => {
      const record = await new ReceiveTable(datasets).get(dataset);
      if (record?.session !== session) return;
      await discardReceive(datasets, record);
      log.info(
        { event: "receive.discarded", dataset, snapshot: record.snapshot },
        "a receive, rollback or clone ends without effect",
      );
    });
  }

  async #freeAll(): Promise<void> {
    const { committer, compactor } = this.#context;
    for (;;) {
      const next = await committer.read(({ datasets }) => new ReceiveTable(datasets).discarded.first());
      if (next === undefined) return;
      await compactor.loadManifest();
      await committer.mutate((trees) => freeSome(trees, next.word(0)));
      compactor.freed();
    }
  }
}

async function isOrphan(
  { datasets, members }: VolumeTrees,
  { dataset, restore }: ReceiveRecord,
  gone: bigint | undefined,
): Promise<boolean> {
  if (restore === undefined) return (await datasets.get(dataset))?.isReceiving !== true;
  return restore.owner === gone || (await members.living(restore.owner)) === undefined;
}

async function freeSome(trees: VolumeTrees, run: bigint): Promise<void> {
  const staged = (await trees.manifest.view()).staged.get(run);
  let leftCount = staged?.length ?? 0;
  for (const ref of staged?.slice(0, SEGMENTS_PER_COMMIT) ?? []) {
    await trees.manifest.changeRuns({ removed: [{ run, ref }], added: [] });
    await trees.free.add(ref.extent);
    leftCount -= 1;
    if (trees.isCrowded) break;
  }
  if (leftCount === 0) await new ReceiveTable(trees.datasets).discarded.delete([run]);
  trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
}
