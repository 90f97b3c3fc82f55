/*
 * One cache at the server: checks the requests of readers against the tree, and commits the reports of fetchers.
 *
 * A request is checked against the tree and posted to the claims machine while no change can happen (P7). So a recorded extent is either
 * in the tree already, or reaches the machine after the request, and no reader misses its answer. That answer needs no check of the
 * reign: it only tells the reader to retry.
 */
import { BLOCK_BYTES, elapsedOn, MIB, unlessError } from "@holdfast/environment/internal";
import {
  LOCATED_EXTENTS_MAX,
  type ObjectExtent,
  type ObjectHead,
  type StoreSettings,
  type StoreState,
} from "@holdfast/object-store/internal";
import {
  type Asker,
  type ByteRange,
  cacheNoteOf,
  type FetchClaim,
  type FetchClaimReport,
  type FetchFailure,
  isFresh,
  maxAgeFor,
  noteOf,
  type OriginPage,
  planPieces,
  type RangeWish,
  type WaitReply,
  type WaitRequest,
} from "@holdfast/on-demand/internal";
import { NoSpaceError } from "@holdfast/volume";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { listObjects } from "../objects/listing.ts";
import type { ObjectChange } from "../objects/object-change.ts";
import type { ObjectTree } from "../objects/tree/object-tree.ts";
import type { ServiceContext } from "../service.ts";
import { withSpace } from "../space/with-space.ts";
import {
  commitChange,
  discard,
  enterDescription,
  enterMissing,
  enterRefusal,
  forgetMissing,
} from "./cache-changes.ts";
import type { CacheEvictor } from "./cache-evictor.ts";
import { defaultLimitBytes } from "./default-limit.ts";
import { FetchClaimsDriver } from "./fetch-claims-driver.ts";
import { MissingNames } from "./missing-names.ts";
import { RecentExtents } from "./recent-extents.ts";

/** How often the room on the volume is measured. */
const MEASURE_MS = 1000;

/**
 * The most entries in the map that remembers which member has fetched an object's metadata. Few are needed, because the
 * first read of an object follows at once.
 */
const DESCRIBERS_MAX = 256;

/**
 * An answer that may come later. The promise is wrapped so that the caller can get it while the tree is locked against
 * changes, and await it after unlocking.
 */
export interface Later<T> {
  readonly answer: T | Promise<T>;
}

/** One cache during one reign. */
export class ServedCache {
  readonly driver: FetchClaimsDriver;
  readonly recent: RecentExtents = new RecentExtents();
  readonly counts: { evictedBytes: number; damagedCount: number } = { evictedBytes: 0, damagedCount: 0 };
  readonly #context: ServiceContext;
  readonly #evictor: CacheEvictor;
  readonly #store: number;
  readonly #missing: MissingNames = new MissingNames();
  /**
   * The member that fetched each object's metadata from the origin, by object name. Kept only for objects whose origin
   * serves no ranges.
   */
  readonly #describers: Map<string, bigint> = new Map();
  #settings: StoreSettings;
  #room = { bytes: 0, untilMs: -Infinity, dataBlocks: 0 };
  #defaultLimitBytes: number | undefined;
  #nextTrim: Promise<void> | undefined;

  constructor(context: ServiceContext, evictor: CacheEvictor, state: StoreState) {
    this.#context = context;
    this.#evictor = evictor;
    this.#store = state.id;
    this.#settings = state.settings;
    this.driver = new FetchClaimsDriver({ ...context, storeName: state.name, makeRoom: () => this.trim() });
  }

  /**
   * Applies the cache's current settings, and measures the room that caches have on the volume if that figure is out of
   * date.
   */
  async configure(trees: VolumeTrees, { settings }: StoreState): Promise<void> {
    const { clock, objects, superBlock } = this.#context;
    this.#settings = settings;
    const { dataBlocks } = trees;
    if (clock.now() >= this.#room.untilMs || dataBlocks !== this.#room.dataBlocks) {
      const caches = (await trees.objects.stores.list()).filter((store) => store.settings.note !== undefined);
      const blocks = caches.reduce(
        (sum, { counts }) => sum + counts.blocks,
        await objects.space.roomBlocks(trees),
      );
      this.#defaultLimitBytes = defaultLimitBytes(
        { label: superBlock.label, sizeBytes: dataBlocks * BLOCK_BYTES },
        caches.filter((store) => store.settings.limitBytes === undefined).length,
      );
      this.#room = {
        bytes: Math.max(MIB, blocks * BLOCK_BYTES),
        untilMs: clock.now() + MEASURE_MS,
        dataBlocks,
      };
    }
    const capacityBytes = this.#capacityBytes;
    this.recent.fit(capacityBytes);
    this.driver.post({
      type: "configured",
      capacityBytes,
      expectsFiller: cacheNoteOf(settings).expectsFiller,
    });
  }

  /**
   * Handles a reader's request to wait until the cache has fetched an object, a range of it, or a page of a listing.
   * Call it while the tree cannot change.
   */
  async wait(tree: ObjectTree, rid: bigint, request: WaitRequest): Promise<Later<WaitReply>> {
    const { clock } = this.#context;
    const { name, ticket, mayFetch, waitedMs, range, after, wantedAgeMs, refusesStale = false } = request;
    const asker = { rid, name, ticket, mayFetch, waitedMs };
    if (range !== undefined) return await this.#waitForRange(tree, asker, range);
    if (ticket === 0) throw new RangeError("only a range can be prefetched");
    if (after !== undefined) {
      const hasFallback = request.hasFallback === true && (await this.#knowsFolder(tree, name));
      return { answer: this.driver.wait({ type: "page-wanted", asker: { ...asker, hasFallback }, after }) };
    }
    const { maxAgeMs } = cacheNoteOf(this.#settings);
    const head = await tree.find(this.#store, name);
    const note = head && noteOf(head);
    if (note !== undefined && isFresh(note, maxAgeFor(note, { maxAgeMs, wantedAgeMs }), clock.wallMs()))
      return { answer: {} };
    const missingMs = Math.min(maxAgeMs ?? Infinity, wantedAgeMs ?? Infinity);
    const failure =
      head === undefined
        ? this.#missing.find(name, { now: elapsedOn(clock), maxAgeMs: missingMs })
        : undefined;
    if (failure !== undefined) return { answer: { failure } };
    if (note === undefined && !refusesStale) {
      const hasFallback = (await this.#lastNotFound(tree, name)) !== undefined;
      return { answer: this.#waitForUncached({ ...asker, hasFallback }) };
    }
    const hasStale = note?.reuse === undefined && !refusesStale;
    return { answer: this.driver.wait({ type: "name-wanted", asker, hasStale }) };
  }

  /** Ends a claim. Readers hear of the outcome only after its commit. */
  async report(rid: bigint, report: FetchClaimReport): Promise<void> {
    const { objects, compactor, clock, onFatal } = this.#context;
    const { id, page, description } = report;
    let { failure } = report;
    const claim = this.driver.machine.held(rid, id.claim);
    if (claim === undefined) return;
    if (description !== undefined) this.driver.post({ type: "committing", rid, claim: id.claim });
    try {
      if (description !== undefined || failure?.kind === "not-found" || failure?.kind === "changed")
        await withSpace(compactor, false, () =>
          commitChange(objects, async (change) => {
            // The fetcher's report is stored only if it still holds its claim (P5). If it has lost the claim, its
            // answer from the origin may be older than the one that the tree has by now.
            if (this.driver.machine.held(rid, id.claim) !== undefined)
              await this.#enter(change, claim, report);
          }),
        );
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      failure = {
        kind: error.code === "ERR_HOLDFAST_NO_SPACE" ? "full" : "quarantined",
        message: error.message,
      };
    }
    // Trouble of one process, such as a missing certificate, must not cost the others their stale version.
    const denial = failure?.kind === "denied" && failure.isAnswer === true ? failure : undefined;
    if (denial !== undefined && isAboutName(claim) && this.driver.machine.isRefusal(rid, denial))
      await unlessError(
        commitChange(objects, async (change) => {
          if (this.driver.machine.held(rid, id.claim) !== undefined)
            await enterRefusal(change, { store: this.#store, name: claim.name });
        }),
        NoSpaceError,
      );
    if (failure?.kind === "not-found" && isAboutName(claim))
      this.#missing.add(claim.name, failure, elapsedOn(clock));
    if (description !== undefined) this.#missing.remove(claim.name);
    if (page !== undefined) this.#missing.addPage({ folder: claim.name, after: claim.after ?? "" }, page);
    if (page !== undefined) await this.#forgetListed(page);
    if (description?.hasRanges === false) this.#noteDescriber(claim.name, rid);
    this.driver.post({ type: "reported", rid, claim: id.claim, failure, page });
    if (description !== undefined) this.trim().catch(onFatal);
  }

  /** Called when a commit has added these extents to a partly cached object. */
  recorded(head: ObjectHead, extents: readonly ObjectExtent[]): void {
    for (const extent of extents) {
      this.recent.add(head.id, extent);
      this.driver.post({
        type: "recorded",
        object: head.id,
        range: { start: extent.offset, end: extent.offset + extent.bytes },
      });
    }
    this.recent.fit(this.#capacityBytes);
    // The cache is trimmed, because these bytes may come from a fetch whose claim had already ended, so that no room
    // was made for them.
    this.trim().catch(this.#context.onFatal);
  }

  /** Evicts until the cache is within its limit. Callers share a run that has not begun yet. */
  async trim(): Promise<void> {
    if ((this.#settings.limitBytes ?? this.#defaultLimitBytes) === undefined) return;
    const comingBytes = (): number => {
      this.#nextTrim = undefined;
      return this.driver.machine.claimedBytes;
    };
    await (this.#nextTrim ??= this.#evictor.trim(this.#store, comingBytes, this.#defaultLimitBytes));
  }

  get #capacityBytes(): number {
    return Math.min(this.#settings.limitBytes ?? this.#defaultLimitBytes ?? Infinity, this.#room.bytes);
  }

  #noteDescriber(name: string, rid: bigint): void {
    this.#describers.delete(name);
    const [oldest = name] = this.#describers.set(name, rid).keys();
    if (this.#describers.size > DESCRIBERS_MAX) this.#describers.delete(oldest);
  }

  /**
   * True if the cache can list this folder without the origin. Reporting an unknown folder as empty would fail readers that only have to
   * wait.
   */
  async #knowsFolder(tree: ObjectTree, prefix: string): Promise<boolean> {
    if (this.#missing.lacksFolder(prefix)) return true;
    const first = await listObjects(tree, {
      store: this.#store,
      prefix,
      after: "",
      limit: 1,
      isFolded: true,
    });
    return first.entries.length > 0;
  }

  /** While the origin is down, an object that it last reported as not found is still reported as not found. */
  async #waitForUncached(asker: Asker): Promise<WaitReply> {
    const reply = await this.driver.wait({ type: "name-wanted", asker, hasStale: false });
    if (reply.outage === undefined) return reply;
    const failure = await this.#context.committer.read(({ objects }) =>
      this.#lastNotFound(objects, asker.name),
    );
    return failure === undefined ? { cause: reply.outage } : { failure };
  }

  /** Returns "not found" if that was the origin's latest answer to this server or to an earlier one. */
  async #lastNotFound(tree: ObjectTree, name: string): Promise<FetchFailure | undefined> {
    const heard = this.#missing.lastNotFound(name);
    if (heard !== undefined) return heard;
    const entry = await tree.missing.get(this.#store, name);
    return (
      entry && {
        kind: "not-found",
        message: "the origin lacked it when it was last asked",
        headers: entry.headers,
      }
    );
  }

  async #forgetListed({ entries }: OriginPage): Promise<void> {
    const { committer, objects } = this.#context;
    const listed = entries.map(({ name }) => name);
    let left: readonly string[] = await committer.read((trees) =>
      trees.objects.missing.among(this.#store, listed),
    );
    while (left.length > 0) {
      const names = left;
      left =
        (await unlessError(
          commitChange(objects, (change) => forgetMissing(change, this.#store, names)),
          NoSpaceError,
        )) ?? [];
    }
  }

  async #waitForRange(tree: ObjectTree, asker: Asker, wish: RangeWish): Promise<Later<WaitReply>> {
    const head = await tree.head(wish.object);
    // The object has been removed. An empty answer is enough: the reader retries, and its next lookup shows that.
    if (head === undefined) return { answer: {} };
    const { size, version, sha256 } = head.attributes;
    if (head.store !== this.#store || wish.start >= size)
      throw new RangeError(`this cache has no byte ${wish.start} of object ${head.id}`);
    const plan = planPieces(
      { size, hasRanges: noteOf(head).hasRanges, hasDigest: sha256 !== undefined },
      wish,
      this.#capacityBytes,
    );
    const gaps = await gapsIn(tree, head.id, plan);
    const object = { id: head.id, size, version, sha256, describer: this.#describers.get(asker.name) };
    return {
      answer: this.driver.wait({ type: "range-wanted", asker, object, offset: wish.start, plan, gaps }),
    };
  }

  async #enter(
    change: ObjectChange,
    claim: FetchClaim,
    { description, failure }: FetchClaimReport,
  ): Promise<void> {
    const { tree } = change;
    if (claim.range !== undefined) return await discard(change, await tree.head(claim.range.object));
    if (!isAboutName(claim)) return;
    const old = await tree.find(this.#store, claim.name);
    if (failure?.kind === "not-found")
      await enterMissing(change, { store: this.#store, name: claim.name, failure }, this.#context.objects);
    if (description === undefined) return await discard(change, old);
    if (old === undefined) await this.#context.objects.space.checkGrowth(change.trees);
    await enterDescription(change, { store: this.#store, name: claim.name }, description);
  }
}

function isAboutName({ range, after }: FetchClaim): boolean {
  return range === undefined && after === undefined;
}

/** The parts of a range that no extent holds. */
async function gapsIn(
  tree: ObjectTree,
  object: number,
  { start, end }: ByteRange,
): Promise<readonly ByteRange[]> {
  const gaps: ByteRange[] = [];
  let covered = start;
  for (let from = start; from < end;) {
    const located = await tree.extents.locate({ object, start: from, end }, LOCATED_EXTENTS_MAX);
    for (const { offset, bytes } of located.extents) {
      if (offset > covered) gaps.push({ start: covered, end: offset });
      covered = offset + bytes;
    }
    from = located.end;
  }
  return covered < end ? [...gaps, { start: covered, end }] : gaps;
}
