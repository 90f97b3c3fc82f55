/*
 * The service for data that enters a dataset as one run: streams from other volumes, rollbacks and clones (docs/internals/protocols/snapshots.md).
 */
import { SegmentRef } from "@holdfast/segment";
import {
  AcceptRequest,
  BeginRestoreRequest,
  BeginStreamRequest,
  DiscardRequest,
  EMPTY_BODY,
  PartialsRequest,
  ReceiveCommand,
  ReceiveSession,
  ReceiveState,
  ReceiveTable,
  StageRequest,
  TokenEpochReply,
} from "@holdfast/volume/internal";
import { checkCarriedOver } from "../datasets/carry-over.ts";
import { occupiedRanges } from "../datasets/occupied-ranges.ts";
import { checkNewSegment } from "../manifest/manifest-service.ts";
import type { Handler, Service, ServiceContext } from "../service.ts";
import { beginRestore, beginStream, isReplaceable } from "./beginning.ts";
import { receiveOf, refused } from "./conditions.ts";
import { acceptReceive, discardReceive } from "./ending.ts";
import { answerPartials } from "./partials.ts";
import { ReceiveSweeper } from "./receive-sweeper.ts";
import { stageSegments, stateOf } from "./staging.ts";

/** The receives at one server. */
export class ReceiveService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [ReceiveCommand.beginStream, (rid, body) => this.#beginStream(rid, body)],
    [ReceiveCommand.beginRestore, (rid, body) => this.#beginRestore(rid, body)],
    [ReceiveCommand.stage, (rid, body) => this.#stage(rid, body)],
    [ReceiveCommand.awaitRoom, () => this.#context.compactor.roomForRun().then(() => EMPTY_BODY)],
    [ReceiveCommand.accept, (rid, body) => this.#accept(rid, body)],
    [ReceiveCommand.discard, (rid, body) => this.#discard(rid, body)],
    [ReceiveCommand.partials, (_rid, body) => this.#partials(body)],
    [ReceiveCommand.tokenEpoch, () => this.#tokenEpoch()],
  ]);
  readonly #context: ServiceContext;
  readonly #sweeper: ReceiveSweeper;

  constructor(context: ServiceContext) {
    this.#context = context;
    this.#sweeper = new ReceiveSweeper(context);
  }

  opened(): void {
    this.#sweeper.look();
  }

  datasetPromoted(): void {
    this.#sweeper.look();
  }

  memberGone(rid: bigint): void {
    if (this.#sweeper.isOwner(rid)) this.#sweeper.look(rid);
  }

  memberRemoved(): void {
    this.#sweeper.look();
  }

  /** A silent member must not keep a dataset read-only, or the space of a clone. */
  isWanted(rid: bigint): boolean {
    return this.#sweeper.isOwner(rid);
  }

  close(): void {
    this.#sweeper.close();
  }

  async #beginStream(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = BeginStreamRequest.decode(body);
    checkCarriedOver(this.#context.committer.committed);
    const { committer, compactor, operations, datasets, clock } = this.#context;
    await compactor.loadManifest();
    const found = await committer.read((trees) => trees.datasets.find(request.name));
    const begin = (empty?: bigint): Promise<Uint8Array> =>
      operations.once(rid, request, async (trees) => {
        // A stream that replaces another skips this check: it adds no record, and may free much space.
        if (found === undefined || (await new ReceiveTable(trees.datasets).get(found.id)) === undefined)
          await trees.checkRoomForRecords("a stream");
        return ReceiveSession.encode(
          await beginStream(trees.datasets, request, { empty, nowMs: Math.floor(clock.wallMs()) }),
        );
      });
    if (request.fromGuid !== undefined || found === undefined || !isReplaceable(found))
      return await this.#begun(await begin());
    const { id } = found;
    return await this.#begun(
      await datasets.bar(id, async () =>
        begin((await occupiedRanges(this.#context, id, 1)).length > 0 ? undefined : id),
      ),
    );
  }

  async #beginRestore(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = BeginRestoreRequest.decode(body);
    checkCarriedOver(this.#context.committer.committed);
    const { compactor, operations, datasets } = this.#context;
    const begin = (): Promise<Uint8Array> =>
      operations.once(rid, request, async (trees) => {
        if (request.cloneName !== undefined) await trees.checkRoomForRecords("a clone");
        return ReceiveSession.encode(await beginRestore(trees.datasets, request, rid));
      });
    await compactor.loadManifest();
    return await this.#begun(
      await (request.cloneName === undefined ? datasets.bar(request.source, begin) : begin()),
    );
  }

  /**
   * Reads the state of a receive that has begun. The last staged key is too long to store as an operation's result. Reading it separately
   * is safe, because only the new session can change it.
   */
  async #begun(result: Uint8Array): Promise<Uint8Array> {
    const { dataset, session } = ReceiveSession.decode(result);
    // The new run may need the space of the one that it replaces.
    await this.#sweeper.sweep();
    return await this.#context.committer.readCommitted(async (trees) => {
      const record = await new ReceiveTable(trees.datasets).get(dataset);
      if (record?.session !== session) throw refused("superseded");
      return ReceiveState.encode(await stateOf(trees, record));
    });
  }

  async #stage(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = StageRequest.decode(body);
    const segments = request.segments.map((encoded) => SegmentRef.decode(encoded));
    const { compactor, operations } = this.#context;
    await compactor.loadManifest();
    return await operations.once(rid, request, async (trees, member) => {
      for (const segment of segments) checkNewSegment(segment, member);
      await stageSegments(trees, await receiveOf(trees.datasets, request), { rid, segments });
      return EMPTY_BODY;
    });
  }

  async #accept(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = AcceptRequest.decode(body);
    const { nextId, tokenEpoch = 0n } = request;
    const { compactor, operations, datasets, clock } = this.#context;
    const accept = (): Promise<Uint8Array> =>
      operations.once(rid, request, async (trees) => {
        const facts = { nextId, tokenEpoch, nowMs: Math.floor(clock.wallMs()) };
        await acceptReceive(trees, await receiveOf(trees.datasets, request), facts);
        return EMPTY_BODY;
      });
    await compactor.loadManifest();
    const result = await datasets.bar(request.dataset, accept);
    this.#context.hooks().datasetReplaced(request.dataset);
    compactor.lookForWork();
    if (this.#sweeper.isOwner(rid)) this.#sweeper.look();
    return result;
  }

  async #discard(rid: bigint, body: Uint8Array): Promise<Uint8Array> {
    const request = DiscardRequest.decode(body);
    checkCarriedOver(this.#context.committer.committed);
    const { session, name } = request;
    const result = await this.#context.operations.once(rid, request, async ({ datasets }) => {
      const id = session?.dataset ?? (await datasets.find(name))?.id;
      if (id === undefined) throw refused("noDataset");
      const record = await new ReceiveTable(datasets).get(id);
      const isMeant =
        session === undefined ? record?.restore === undefined : record?.session === session.session;
      if (record !== undefined && isMeant) await discardReceive(datasets, record);
      return EMPTY_BODY;
    });
    await this.#sweeper.sweep();
    return result;
  }

  #tokenEpoch(): Promise<Uint8Array> {
    const { tokenEpoch = 0n } = this.#context.committer.committed;
    return Promise.resolve(TokenEpochReply.encode({ tokenEpoch }));
  }

  async #partials(body: Uint8Array): Promise<Uint8Array> {
    const { from } = PartialsRequest.decode(body);
    const { committer, compactor } = this.#context;
    await compactor.loadManifest();
    return await committer.readCommitted((trees) => answerPartials(trees, from));
  }

  async datasetDestroyed(dataset: bigint): Promise<void> {
    await this.#context.committer.mutate(({ datasets }) =>
      new ReceiveTable(datasets).setHead(dataset, undefined),
    );
    await this.#sweeper.sweep();
  }
}
