/*
 * Spares the blocks that long scans still read (W8 and W9 in docs/internals/protocols/scans.md). They are freed as always, so nothing is recorded and
 * nothing can leak. The allocator only hands them out last, and a folder grows before that (W28).
 */
import { coveringExtents, ExtentSet, type FreeSpace } from "@holdfast/alloc-extent/internal";
import type { Cancel } from "@holdfast/environment";
import { SPARE_BLOCKS_COMMAND, SpareBlocksReply, SpareBlocksRequest } from "@holdfast/volume/internal";
import type { Handler, Service, ServiceContext } from "../service.ts";

type Context = Pick<ServiceContext, "committer" | "leadership" | "clock" | "timing" | "onFatal">;

/** The blocks that one server spares. */
export class SparingService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [SPARE_BLOCKS_COMMAND, (rid, body) => this.#note(rid, SpareBlocksRequest.decode(body))],
  ]);
  /** A member reports its spared blocks to a new server before its locks, so it is not present yet. */
  readonly openCommands: ReadonlySet<number> = new Set([SPARE_BLOCKS_COMMAND]);
  readonly #context: Context;
  /** The last request of each member. */
  readonly #members: Map<bigint, SpareBlocksRequest | undefined> = new Map();
  #cancelWait: Cancel | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  opened(members: readonly bigint[]): void {
    const { leadership, clock, timing } = this.#context;
    for (const rid of members) this.#members.set(rid, undefined);
    if (members.every((rid) => rid === leadership.adopted.writer)) return;
    this.#change((free) => free.awaitSpared(true));
    // Limit the wait, because a member that is away could delay the end of recovery for an hour.
    this.#cancelWait = clock.at(clock.now() + timing.recoveryMs, () => this.recovered());
  }

  recovered(): void {
    if (this.#cancelWait === undefined) return;
    this.close();
    this.#change((free) => free.awaitSpared(false));
  }

  memberEntered(rid: bigint): void {
    this.#members.getOrInsert(rid, undefined);
  }

  memberRemoved(rid: bigint): void {
    const hadBlocks = (this.#members.get(rid)?.extents.length ?? 0) > 0;
    this.#members.delete(rid);
    if (hadBlocks) this.#change((free) => free.spare(this.#all()));
  }

  close(): void {
    this.#cancelWait?.();
    this.#cancelWait = undefined;
  }

  #note(rid: bigint, request: SpareBlocksRequest): Promise<Uint8Array> {
    const { committer } = this.#context;
    if (this.#members.has(rid) && (this.#members.get(rid)?.version ?? 0) < request.version)
      this.#members.set(rid, request);
    return committer.read(async ({ free }) => {
      free.spare(this.#all());
      return SpareBlocksReply.encode({ manifestVersion: committer.committed.manifestVersion });
    });
  }

  #all(): ExtentSet {
    const extents = [...this.#members.values()].flatMap((request) => request?.extents ?? []);
    return new ExtentSet(coveringExtents(extents));
  }

  #change(change: (free: FreeSpace) => void): void {
    const { committer, onFatal } = this.#context;
    committer.read(async ({ free }) => change(free)).catch(onFatal);
  }
}
