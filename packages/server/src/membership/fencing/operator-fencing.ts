/*
 * Fencing by hand: an operator asserts that a member can never write again.
 *
 * The server trusts the assertion, since it may have no other source. Two guards prevent mistakes: the server's own member is never fenced,
 * and a connected member only by force. A current member is evicted first, like one that broke the protocol: it is barred at once, and its
 * locks are released when its lease has expired, or at once if its process is declared ended.
 * The server answers only when all steps are complete, so an interrupted request starts
 * again at the next server. If the member's journal cannot be replayed for lack of room, it answers once the evidence is committed.
 */
import { FenceReply, FenceRequest, Refusal, type Evidence, NO_EVIDENCE } from "@holdfast/volume/internal";
import type { Committer } from "../../commits/committer.ts";
import { RefusedError } from "../../refusals.ts";
import type { Roster } from "../roster.ts";
import type { VolumeTrees } from "../../commits/volume-trees.ts";
import type { Fencing } from "./fencing.ts";

/** Options of {@link OperatorFencing}. */
export interface OperatorFencingOptions {
  /** The server's own member. */
  readonly own: bigint;
  readonly committer: Committer;
  readonly fencing: Fencing;
  readonly roster: Pick<Roster, "isConnected" | "condemn">;
  /** Evicts a member without the wait for its lease. */
  readonly removeEnded?: ((rid: bigint) => void) | undefined;
  /** True if a member's eviction cannot end for now. */
  readonly isStalled?: ((rid: bigint) => boolean) | undefined;
}

interface PendingFence {
  readonly evidence: Evidence;
  /** Resolves when the eviction is done or has stalled. */
  readonly evicted: PromiseWithResolvers<void>;
}

/** Handles operators' requests to fence members. */
export class OperatorFencing {
  readonly #options: OperatorFencingOptions;
  /** Members that are being evicted at an operator's request. */
  readonly #pending: Map<bigint, PendingFence> = new Map();

  constructor(options: OperatorFencingOptions) {
    this.#options = options;
  }

  /**
   * Fences one member.
   *
   * @throws {@link RefusedError} `unknownMember` when nothing is known of it, `living` when it is connected, `serves`.
   */
  async fence(body: Uint8Array): Promise<Uint8Array> {
    const { own, committer, fencing } = this.#options;
    const { rid, isForced, operator, hasEnded } = FenceRequest.decode(body);
    if (rid === own) throw new RefusedError(Refusal.serves, "the member serves");
    const found = await committer.read((trees) => lookUp(trees, rid));
    if (found === undefined) throw new RefusedError(Refusal.unknownMember, "no such member, no such owner");
    const { blocks, isMember } = found;
    const evidence = fencing.evidence("operator", operator);
    if (isMember) await this.#evict(rid, { isForced, hasEnded, evidence });
    await fencing.confirm(rid, evidence);
    const isLeft = isMember && (await committer.read((trees) => trees.members.get(rid))) !== undefined;
    return FenceReply.encode({ blocks: isLeft ? 0 : blocks, wasMember: isMember });
  }

  /** A member's eviction waits for room. The operator need not wait with it. */
  stalled(rid: bigint): void {
    const pending = this.#pending.get(rid);
    if (pending === undefined) return;
    pending.evicted.resolve();
    const evicted = Promise.withResolvers<void>();
    // Avoid an unhandled rejection when the reign ends and nothing awaits this promise.
    evicted.promise.catch(() => {});
    this.#pending.set(rid, { ...pending, evicted });
  }

  /** The operator's evidence for a member under eviction. */
  evidenceOf(rid: bigint): Evidence {
    return this.#pending.get(rid)?.evidence ?? NO_EVIDENCE;
  }

  /** A member's eviction is done. */
  evicted(rid: bigint): void {
    this.#pending.get(rid)?.evicted.resolve();
    this.#pending.delete(rid);
  }

  /** Fails the requests that wait for an eviction. */
  close(error: unknown): void {
    for (const { evicted } of this.#pending.values()) evicted.reject(error);
    this.#pending.clear();
  }

  async #evict(
    rid: bigint,
    {
      isForced,
      hasEnded,
      evidence,
    }: Pick<FenceRequest, "isForced" | "hasEnded"> & { readonly evidence: Evidence },
  ): Promise<void> {
    const { roster } = this.#options;
    if (roster.isConnected(rid) && !isForced)
      throw new RefusedError(Refusal.living, "the member is connected");
    const pending = this.#pending.getOrInsertComputed(rid, () => ({
      evidence,
      evicted: Promise.withResolvers(),
    }));
    pending.evicted.promise.catch(() => {});
    // Does nothing if the member is already barred; its eviction is then under way.
    roster.condemn(rid);
    if (hasEnded === true) this.#options.removeEnded?.(rid);
    if (this.#options.isStalled?.(rid) !== true) await pending.evicted.promise;
  }
}

async function lookUp(
  trees: VolumeTrees,
  rid: bigint,
): Promise<{ readonly blocks: number; readonly isMember: boolean } | undefined> {
  const member = await trees.members.get(rid);
  if (member === undefined && (await trees.members.owner(rid)) === undefined) return undefined;
  const { first, second } = member?.journal ?? { first: NO_BLOCKS, second: NO_BLOCKS };
  let blocks = first.lengthBlocks + second.lengthBlocks;
  for (const { lengthBlocks } of await trees.members.grants(rid)) blocks += lengthBlocks;
  for await (const { extent } of trees.quarantined(rid)) blocks += extent.lengthBlocks;
  return { blocks, isMember: member !== undefined };
}

const NO_BLOCKS = { lengthBlocks: 0 };
