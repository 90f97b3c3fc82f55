/*
 * Frees the segments of destroyed datasets, unread, for the server's own member (docs/internals/protocols/datasets.md).
 *
 * Requests name their term. One that is repeated at a later server is refused, since that server's member has taken the work over.
 */
import { datasetRange, MAIN_DATASET } from "@holdfast/item-store/internal";
import type { SegmentRef } from "@holdfast/segment";
import {
  Command,
  ConfirmReignRequest,
  DropSegmentsReply,
  DropSegmentsRequest,
  EMPTY_BODY,
  Refusal,
} from "@holdfast/volume/internal";
import { compareBytes } from "@holdfast/wire-format/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { RefusedError } from "../refusals.ts";
import type { Handler, Service, ServiceContext } from "../service.ts";

/** The most segments in one commit: each may touch a leaf of the manifest and leaves of the free space. */
const SEGMENTS_PER_COMMIT = 32;

type Context = Pick<ServiceContext, "committer" | "compactor" | "leadership" | "hooks">;

/** Destroyed datasets at one server. */
export class DatasetService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [Command.confirmReign, (_rid, body) => this.#confirmReign(body)],
    [Command.dropSegments, (_rid, body) => this.#dropSegments(body)],
  ]);
  readonly #context: Context;
  readonly #recovered: PromiseWithResolvers<void> = Promise.withResolvers();
  #awaited: Set<bigint> = new Set();

  constructor(context: Context) {
    this.#context = context;
    void this.#recovered.promise.then(() => context.hooks().recovered());
  }

  opened(members: readonly bigint[]): void {
    this.#awaited = new Set(members);
  }

  memberEntered(rid: bigint): void {
    this.#accountFor(rid);
  }

  memberRemoved(rid: bigint): void {
    this.#accountFor(rid);
  }

  #accountFor(rid: bigint): void {
    this.#awaited.delete(rid);
    if (this.#awaited.size === 0) this.#recovered.resolve();
  }

  async #confirmReign(body: Uint8Array): Promise<Uint8Array> {
    checkSweepTerm(this.#context.leadership, ConfirmReignRequest.decode(body).term);
    // Wait for recovery: the caller requests locks next, and a lock request would shorten the time that absent members have to return.
    await this.#recovered.promise;
    await this.#context.leadership.check();
    return EMPTY_BODY;
  }

  async #dropSegments(body: Uint8Array): Promise<Uint8Array> {
    const { term, dataset } = DropSegmentsRequest.decode(body);
    checkSweepTerm(this.#context.leadership, term);
    if (dataset <= MAIN_DATASET) throw new RangeError(`dataset ${dataset} is never destroyed`);
    const { committer, compactor } = this.#context;
    const { start, end } = datasetRange(dataset);
    await compactor.loadManifest();
    const view = await committer.read((trees) => compactor.viewOf(trees));
    const inside = view
      .sourcesIn({ start, end })

      .filter(({ first, last }) => compareBytes(first, start) >= 0 && compareBytes(last, end) <= 0);
    let busyCount = inside.length;
    for (let index = 0; index < inside.length; index += SEGMENTS_PER_COMMIT) {
      const some = inside.slice(index, index + SEGMENTS_PER_COMMIT);
      const droppedCount = await committer.mutate((trees) => this.#drop(trees, some));
      busyCount -= droppedCount;
      if (droppedCount > 0) compactor.freed();
    }
    return DropSegmentsReply.encode({ busyCount });
  }

  async #drop(trees: VolumeTrees, segments: readonly SegmentRef[]): Promise<number> {
    const busyIds = this.#context.compactor.idsInUse();
    let droppedCount = 0;
    for (const segment of segments) {
      if (busyIds.has(segment.id) || !(await trees.manifest.remove(segment))) continue;
      await trees.free.add(segment.extent);
      droppedCount += 1;
    }
    if (droppedCount > 0) trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
    return droppedCount;
  }
}

/** @throws {@link RefusedError} for the sweep of another reign (X4). */
export function checkSweepTerm(leadership: Context["leadership"], term: bigint): void {
  if (term !== leadership.term)
    throw new RefusedError(Refusal.otherReign, `the server of term ${term} no longer serves`);
}
