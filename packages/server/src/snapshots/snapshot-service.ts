/*
 * The snapshot service: snapshots, bookmarks and holds (docs/internals/protocols/snapshots.md).
 *
 * A request is answered after the commit that holds its effect or, if it has none, after a check that began after its arrival (E8 in
 * docs/internals/protocols/election.md).
 */
import {
  BaseAddress,
  BaseEntry,
  type BaseRecord,
  DestroyBaseRequest,
  EMPTY_BODY,
  LabelBaseRequest,
  ListBasesRequest,
  NoSpaceError,
  SnapshotCommand,
  SnapshotReply,
  TakeSnapshotRequest,
} from "@holdfast/volume/internal";
import type { MessageCodec } from "@holdfast/wire-format";
import type { Handler, Removal, Service, ServiceContext } from "../service.ts";
import {
  addBookmark,
  addHold,
  entryOf,
  existingBase,
  existingDataset,
  listBases,
  releaseHold,
} from "./bases.ts";
import { withSpace } from "../space/with-space.ts";
import { Cutter, type CutterContext } from "./cutter.ts";
import { destroyBases } from "./destroying.ts";
import { destroyOrphans } from "./orphans.ts";
import { ProblemError } from "./problems.ts";
import { takenBy } from "./snapshot-records.ts";
import { Writers, type WritersContext } from "./writers.ts";
import { resumeSweeps } from "./lingering.ts";

type Context = CutterContext & WritersContext & Pick<ServiceContext, "fsid" | "operationHost">;
type Answer = Promise<Partial<SnapshotReply>>;

const DONE: SnapshotReply = { problem: undefined, datasets: [], manifestVersion: 0n };

/** The snapshots of a volume at one server. */
export class SnapshotService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [SnapshotCommand.take, this.#handler(TakeSnapshotRequest, (rid, request) => this.#take(rid, request))],
    [SnapshotCommand.list, this.#handler(ListBasesRequest, (_rid, request) => this.#list(request))],
    [SnapshotCommand.open, this.#handler(BaseAddress, (_rid, address) => this.#open(address))],
    [
      SnapshotCommand.destroy,
      this.#handler(DestroyBaseRequest, (rid, request) => this.#destroy(rid, request)),
    ],
    [
      SnapshotCommand.bookmark,
      this.#handler(LabelBaseRequest, (rid, request) => this.#bookmark(rid, request)),
    ],
    [SnapshotCommand.hold, this.#holdHandler(addHold)],
    [SnapshotCommand.release, this.#holdHandler(releaseHold)],
  ]);
  readonly #context: Context;
  readonly #writers: Writers;
  readonly #cutter: Cutter;
  /** The snapshots that are being made whole, by GUID. */
  readonly #completing: Map<string, Promise<void>> = new Map();

  constructor(context: Context) {
    this.#context = context;
    this.#writers = new Writers(context);
    this.#cutter = new Cutter(context, this.#writers);
  }

  opened(members: readonly bigint[]): void {
    this.#writers.expect(members);
    this.#cutter.open();
    this.#destroyOrphans();
  }

  memberEntered(rid: bigint): void {
    this.#writers.reported(rid);
  }

  memberRemoved(rid: bigint, how: Removal): void {
    this.#writers.removed(rid, how);
    this.#destroyOrphans(rid);
  }

  isWanted(rid: bigint): boolean {
    return this.#writers.isAwaited(rid);
  }

  close(error: unknown): void {
    this.#writers.close(error);
  }

  #destroyOrphans(removed?: bigint): void {
    destroyOrphans(this.#context, removed).catch(this.#context.onFatal);
  }

  #handler<T>(codec: MessageCodec<T>, answer: (rid: bigint, request: T) => Answer): Handler {
    return async (rid, body) => {
      const { committer } = this.#context;
      const request = codec.decode(body);
      await this.#cutter.concluded;
      try {
        return SnapshotReply.encode({ ...DONE, ...(await answer(rid, request)) });
      } catch (error) {
        if (!(error instanceof ProblemError)) throw error;
        // The problem may rest on a change that is not committed yet.
        await committer.readCommitted(() => Promise.resolve());
        return SnapshotReply.encode({ ...DONE, problem: error.problem });
      }
    };
  }

  #holdHandler(change: typeof addHold): Handler {
    return this.#handler(LabelBaseRequest, async (rid, request) => {
      await this.#withSpace(() =>
        this.#context.operations.once(rid, request, async (trees) => {
          await change(trees, request);
          return EMPTY_BODY;
        }),
      );
      if (change === releaseHold) this.#destroyOrphans();
      return DONE;
    });
  }

  /** Retries a change after reclaiming space, which a running merge or a member's pool may hold. */
  #withSpace<T>(change: () => Promise<T>): Promise<T> {
    return withSpace(this.#context.compactor, false, change);
  }

  async #take(rid: bigint, request: TakeSnapshotRequest): Answer {
    if (request.datasets.length === 0) throw new RangeError("a snapshot needs a dataset");
    const { committer, fsid } = this.#context;
    const order = { ...request, fsid, rid };
    const moment = await this.#withSpace(() => this.#cutter.take(order));
    await this.#cutter.concluded;
    return { datasets: await committer.read(({ datasets }) => takenBy(datasets, order, moment)) };
  }

  async #list({ dataset }: ListBasesRequest): Answer {
    return {
      datasets: [await this.#context.committer.readCommitted(({ datasets }) => listBases(datasets, dataset))],
    };
  }

  async #destroy(rid: bigint, request: DestroyBaseRequest): Answer {
    await destroyBases(this.#context, rid, request);
    await resumeSweeps(this.#context);
    return DONE;
  }

  async #bookmark(rid: bigint, request: LabelBaseRequest): Answer {
    const { operations, committer } = this.#context;
    const result = await this.#withSpace(() =>
      operations.once(rid, request, async (trees) => BaseEntry.encode(await addBookmark(trees, request))),
    );
    const { name } = await committer.read(({ datasets }) => existingDataset(datasets, request.base.dataset));
    return { datasets: [{ name, bases: [BaseEntry.decode(result)] }] };
  }

  /** @param flushed - The GUID of a snapshot that this request has made whole. */
  async #open(address: BaseAddress, flushed?: string): Answer {
    const { dataset, base, entry, manifestVersion } = await this.#context.committer.readCommitted(
      async ({ datasets, state }) => {
        const found = await existingBase(datasets, address);
        // Read the version together with the record: a later manifest may date from after the snapshot's destruction.
        return {
          ...found,
          manifestVersion: state.manifestVersion,
          entry: await entryOf(datasets, found.base),
        };
      },
    );
    const { guid } = base;
    if (base.state === "whole" || guid === flushed)
      return { datasets: [{ name: dataset.name, bases: [entry] }], manifestVersion };
    const completing = this.#completing.getOrInsertComputed(guid, () =>
      this.#makeWhole(base).finally(() => this.#completing.delete(guid)),
    );
    await completing;
    // Look the snapshot up again, because it may have been destroyed meanwhile.
    return await this.#open(address, guid);
  }

  /** Makes the writers flush the snapshot's items, because its readers see only segments (U9). */
  async #makeWhole(base: BaseRecord): Promise<void> {
    const { committer } = this.#context;
    await this.#writers.ask(SnapshotCommand.flushCut, new Set([base.dataset]), base);
    try {
      await committer.mutate(async ({ datasets: { bases } }) => {
        if ((await bases.get(base))?.creation === base.creation) await bases.put({ ...base, state: "whole" });
      });
    } catch (error) {
      // The state "whole" is only an optimisation: without it, the next reader asks the writers again.
      if (!(error instanceof NoSpaceError) || committer.isStopped) throw error;
    }
  }
}
