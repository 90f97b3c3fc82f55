/*
 * The claims service: fills caches on demand (docs/internals/protocols/objects.md). A new server starts without claims. Members resend their
 * pending waits and offers to it.
 */
import { ObjectRefusal } from "@holdfast/object-store/internal";
import {
  ActivityRequest,
  CacheActivity,
  ClaimCommand,
  DamageNotice,
  FetchClaimId,
  FetchClaimReport,
  ObjectNotice,
  OfferReply,
  OfferRequest,
  RenewalReply,
  WaitReply,
  WaitRequest,
  WithdrawRequest,
} from "@holdfast/on-demand/internal";
import { EMPTY_BODY, Refusal } from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { ObjectListener } from "../objects/object-change.ts";
import type { Apply } from "../objects/object-commits.ts";
import type { ObjectTree } from "../objects/tree/object-tree.ts";
import { RefusedError } from "../refusals.ts";
import type { Handler, Service, ServiceContext } from "../service.ts";
import { commitChange, discard, noteVerified, punch } from "./cache-changes.ts";
import { CacheEvictor } from "./cache-evictor.ts";
import { type Later, ServedCache } from "./served-cache.ts";
import { Uses } from "./uses.ts";

/** The caches of one reign. */
export class FetchClaimService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [ClaimCommand.wait, (rid, body) => this.#wait(rid, WaitRequest.decode(body))],
    [ClaimCommand.withdraw, (rid, body) => this.#withdraw(rid, WithdrawRequest.decode(body))],
    [ClaimCommand.offer, (rid, body) => this.#offer(rid, OfferRequest.decode(body))],
    [ClaimCommand.renew, (rid, body) => Promise.resolve(this.#renew(rid, FetchClaimId.decode(body)))],
    [ClaimCommand.report, (rid, body) => this.#report(rid, FetchClaimReport.decode(body))],
    [ClaimCommand.used, (_, body) => this.#used(ObjectNotice.decode(body))],
    [ClaimCommand.verified, (_, body) => this.#verified(ObjectNotice.decode(body))],
    [ClaimCommand.refuted, (_, body) => this.#refuted(ObjectNotice.decode(body))],
    [ClaimCommand.damaged, (rid, body) => this.#damaged(rid, DamageNotice.decode(body))],
    [ClaimCommand.activity, (rid, body) => this.#activity(rid, ActivityRequest.decode(body))],
  ]);
  readonly #context: ServiceContext;
  readonly #caches: Map<number, ServedCache> = new Map();
  readonly #uses: Uses;
  readonly #evictor: CacheEvictor;
  #isClosed = false;

  constructor(context: ServiceContext) {
    this.#context = context;
    this.#uses = new Uses(context);
    this.#evictor = new CacheEvictor({
      ...context,
      uses: this.#uses,
      isRecent: ({ store, id }, extent) => this.#caches.get(store)?.recent.has(id, extent) === true,
      onEvicted: (store, bytes) => {
        const cache = this.#caches.get(store);
        if (cache !== undefined) cache.counts.evictedBytes += bytes;
      },
    });
    context.objects.listen(this.#listener());
  }

  memberConnected(rid: bigint): void {
    for (const { driver } of this.#caches.values()) driver.connected(rid);
  }

  memberDisconnected(rid: bigint): void {
    for (const { driver } of this.#caches.values()) driver.post({ type: "disconnected", rid });
  }

  memberGone(rid: bigint): void {
    for (const { driver } of this.#caches.values())
      driver.remove(rid, new RefusedError(Refusal.evicted, "the requester is gone"));
  }

  memberRemoved(rid: bigint): void {
    this.memberGone(rid);
  }

  close(): void {
    this.#isClosed = true;
    this.#uses.close();
    for (const { driver } of this.#caches.values()) driver.stop();
  }

  #listener(): ObjectListener {
    const { unnamed } = this.#evictor;
    return {
      onOpened: (head) => this.#uses.note(head),
      onRecorded: (head, extents) => {
        if (!head.isNamed) unnamed.add(head.id);
        this.#uses.note(head);
        const cache = this.#caches.get(head.store);
        if (cache === undefined) this.#review(head.store);
        else cache.recorded(head, extents);
      },
      onUnnamed: ({ id, isCached }) => {
        if (isCached) unnamed.add(id);
      },
      onDropped: (object) => {
        unnamed.delete(object);
        for (const { driver } of this.#caches.values()) driver.post({ type: "object-dropped", object });
      },
      onStoreChanged: (store) => this.#review(store),
      onStoreDropped: (store) => {
        this.#caches.get(store)?.driver.fail(unknownCache(store));
        this.#caches.delete(store);
      },
      shrink: (blocks) => this.#evictor.shrink(blocks),
    };
  }

  async #wait(rid: bigint, request: WaitRequest): Promise<Uint8Array> {
    return WaitReply.encode(
      await this.#within(rid, request.store, (cache, tree) => cache.wait(tree, rid, request)),
    );
  }

  #withdraw(rid: bigint, { store, ticket }: WithdrawRequest): Promise<Uint8Array> {
    return this.#within(rid, store, ({ driver }) => {
      driver.post({ type: "withdrawn", rid, ticket });
      return { answer: EMPTY_BODY };
    });
  }

  async #offer(rid: bigint, request: OfferRequest): Promise<Uint8Array> {
    if (request.stallMs === 0) throw new RangeError("a claim lasts at least 1 ms");
    const known = this.#caches.get(request.store);
    // An offer need not wait for the commit in progress.
    const claims = await (known?.driver.offer(rid, request) ??
      this.#within(rid, request.store, ({ driver }) => ({ answer: driver.offer(rid, request) })));
    return OfferReply.encode({ term: this.#context.leadership.term, claims });
  }

  #renew(rid: bigint, id: FetchClaimId): Uint8Array {
    const driver = this.#grantor(id)?.driver;
    driver?.post({ type: "renewed", rid, claim: id.claim });
    return RenewalReply.encode({ isHeld: driver?.machine.held(rid, id.claim) !== undefined });
  }

  async #report(rid: bigint, report: FetchClaimReport): Promise<Uint8Array> {
    await this.#grantor(report.id)?.report(rid, report);
    return EMPTY_BODY;
  }

  /** Each server numbers its claims from 1, so a claim of another term must be ignored (P5). */
  #grantor({ store, term }: FetchClaimId): ServedCache | undefined {
    return term === this.#context.leadership.term ? this.#caches.get(store) : undefined;
  }

  async #used({ object }: ObjectNotice): Promise<Uint8Array> {
    const head = await this.#context.committer.read((trees) => trees.objects.head(object));
    if (head !== undefined) this.#uses.note(head);
    return EMPTY_BODY;
  }

  #verified({ object }: ObjectNotice): Promise<Uint8Array> {
    return this.#commit((change) => noteVerified(change, { object, isVerified: true }));
  }

  #refuted({ object }: ObjectNotice): Promise<Uint8Array> {
    return this.#commit(async (change) => discard(change, await change.tree.head(object)));
  }

  async #damaged(rid: bigint, notice: DamageNotice): Promise<Uint8Array> {
    const { objects, log } = this.#context;
    const counts = await this.#within(rid, notice.store, (cache) => ({ answer: cache.counts }));
    if (await commitChange(objects, (change) => punch(change, notice))) {
      counts.damagedCount += 1;
      log.warn(
        { event: "cache.damaged", object: notice.object, offset: notice.offset, block: notice.start },
        "a damaged extent is fetched again",
      );
    }
    return EMPTY_BODY;
  }

  #activity(rid: bigint, { store }: ActivityRequest): Promise<Uint8Array> {
    return this.#within(rid, store, ({ driver, counts }) => ({
      answer: CacheActivity.encode({ ...driver.machine.activity(this.#context.clock.now()), ...counts }),
    }));
  }

  async #commit(apply: Apply<void>): Promise<Uint8Array> {
    await commitChange(this.#context.objects, apply);
    return EMPTY_BODY;
  }

  /** Begins a request while the tree cannot change. Such requests keep their order. */
  async #within<T>(
    rid: bigint,
    store: number,
    begin: (cache: ServedCache, tree: ObjectTree) => Later<T> | Promise<Later<T>>,
  ): Promise<T> {
    const { committer, objects } = this.#context;
    const begun = await committer.read(async (trees) => {
      const cache = await this.#find(trees, store);
      objects.checkPresent(rid);
      return cache && (await begin(cache, trees.objects));
    });
    // The store's removal may not be committed yet.
    if (begun === undefined) return await committer.readCommitted(() => Promise.reject(unknownCache(store)));
    return await begun.answer;
  }

  #review(store: number): void {
    const { committer, onFatal } = this.#context;
    committer
      .read((trees) => this.#find(trees, store))
      .then((cache) => cache?.trim())
      .catch(onFatal);
  }

  async #find(trees: VolumeTrees, store: number): Promise<ServedCache | undefined> {
    const state = await trees.objects.stores.get(store);
    if (state?.settings.note === undefined) return undefined;
    const cache = this.#caches.getOrInsertComputed(
      store,
      () => new ServedCache(this.#context, this.#evictor, state),
    );
    if (this.#isClosed) cache.driver.stop();
    await cache.configure(trees, state);
    return cache;
  }
}

function unknownCache(store: number): RefusedError {
  return new RefusedError(ObjectRefusal.unknownStore, `there is no cache ${store}`);
}
