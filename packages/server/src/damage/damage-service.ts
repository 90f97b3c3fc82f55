/*
 * Examines the segments that members report, and has them rewritten (docs/internals/protocols/damage.md).
 *
 * The server does so by itself only if no dataset and no snapshot needs a lost row (V19). Any other loss waits for an operator, and is
 * examined again from time to time, since its keys may have been replaced.
 */
import { assessSegment, type RepairNeed, repairNeedOf } from "@holdfast/compaction/internal";
import { type Cancel, HoldfastError, isRangeError, Mutex } from "@holdfast/environment";
import {
  DamageCommand,
  DamagedObjectReport,
  DamageRequest,
  EMPTY_BODY,
  RepairReply,
  SegmentLoss,
  SPACE_PART_BYTES,
  SpacePart,
} from "@holdfast/volume/internal";
import { failRequestOnly } from "../accounting/account-service.ts";
import { writeOut } from "../accounting/write-out.ts";
import type { Handler, Service, ServiceContext } from "../service.ts";
import { endLogging } from "../watches/logging.ts";
import { type DescribedLoss, describeLoss, lossText } from "./describe-loss.ts";

/** The shortest pause between two reviews. Reviews also take at most 1/`REVIEW_SHARE` of the time. */
const REVIEW_MS = 5000;
const REVIEW_SHARE = 20;

/** Writers flush their journals only at every n-th review, because each flush adds segments to level 0. */
const WRITE_OUT_REVIEWS = 6;

/** The most reports that may be pending. Further ones are dropped; members report again when they next hit the damage. */
const REPORTS_MAX = 1024;

/** A job may lose its worker, or its segment may move down meanwhile. */
const REPAIR_ATTEMPTS_MAX = 3;

interface Finding {
  readonly need: RepairNeed;
  readonly loss: DescribedLoss;
}

/** Handles damage reports during one reign. It has no timer while no damage is known. */
export class DamageService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [DamageCommand.report, (_rid, body) => this.#report(DamageRequest.decode(body))],
    [DamageCommand.reportObject, (_rid, body) => this.#reportObject(DamagedObjectReport.decode(body))],
    [
      DamageCommand.examine,
      (rid, body) => this.#list(rid, DamageRequest.decode(body)).catch(failRequestOnly),
    ],
    [DamageCommand.repair, (_rid, body) => this.#giveUp(DamageRequest.decode(body)).catch(failRequestOnly)],
  ]);
  readonly #context: ServiceContext;
  /** Serialises examinations, so that only one segment is in memory at a time. */
  readonly #mutex: Mutex = new Mutex();
  readonly #reported: Set<bigint> = new Set();
  readonly #listings: Map<bigint, { readonly segment: bigint; readonly bytes: Uint8Array }> = new Map();
  #reviewing: Promise<void> | undefined;
  #reviewCount = 0;
  #cancelReview: Cancel | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  memberGone(rid: bigint): void {
    this.#listings.delete(rid);
  }

  close(error: unknown): void {
    this.#failure = { error };
    this.#cancelReview?.();
  }

  #report({ segment }: DamageRequest): Promise<Uint8Array> {
    const { damage } = this.#context.compactor;
    if (damage.segments.has(segment) || this.#reported.has(segment) || this.#reported.size >= REPORTS_MAX)
      return Promise.resolve(EMPTY_BODY);
    this.#reported.add(segment);
    const examining = this.#inBackground(segment, async () => {
      const found = await this.#examine(segment);
      // The rows that replace the lost ones may be in journals.
      if (hasLiveLoss(found)) await this.#writeOut("quick");
    }).then(() => {
      this.#reported.delete(segment);
      if (damage.examining === examining) damage.examining = undefined;
      this.#reviewAfter(0);
    });
    damage.examining = examining;
    return Promise.resolve(EMPTY_BODY);
  }

  #reportObject(report: DamagedObjectReport): Promise<Uint8Array> {
    const { compactor, log } = this.#context;
    const { objects } = compactor.damage;
    if (!objects.has(report.object) && objects.size < REPORTS_MAX) {
      objects.set(report.object, report);
      log.warn({ event: "object.damaged", store: report.store, object: report.name }, "an object is damaged");
    }
    return Promise.resolve(EMPTY_BODY);
  }

  async #list(rid: bigint, { segment, offset = 0 }: DamageRequest): Promise<Uint8Array> {
    if (offset === 0) {
      await this.#writeOut("exact");
      const found = await this.#mutex.run(() => this.#find(segment));
      this.#listings.set(rid, {
        segment,
        bytes: found === undefined ? EMPTY_BODY : SegmentLoss.encode(found.loss),
      });
    }
    const listing = this.#listings.get(rid);
    const whole = listing?.segment === segment ? listing.bytes : EMPTY_BODY;
    const end = offset + SPACE_PART_BYTES;
    if (end >= whole.length) this.#listings.delete(rid);
    return SpacePart.encode({ lengthBytes: whole.length, bytes: whole.subarray(offset, end) });
  }

  #giveUp({ segment, rowCount, mark }: DamageRequest): Promise<Uint8Array> {
    return this.#mutex.run(async () => {
      let problem: string | undefined;
      for (let attempt = 0; attempt < REPAIR_ATTEMPTS_MAX; attempt += 1) {
        const found = (await this.#examine(segment)) ?? (await this.#find(segment, { includesSound: true }));
        if (found === undefined) return RepairReply.encode({});
        problem =
          found.loss.rowCount === rowCount && found.loss.mark === (mark ?? found.loss.mark)
            ? await this.#repair(found)
            : "its damage has changed since it was listed: run the repair again";
        if (problem === undefined) break;
      }
      this.#reviewAfter(REVIEW_MS);
      return RepairReply.encode({ problem });
    });
  }

  #reviewAfter(delayMs: number): void {
    const { clock, compactor } = this.#context;
    if (this.#reviewing !== undefined || this.#failure !== undefined) return;
    if (compactor.damage.segments.size === 0) return;
    this.#cancelReview?.();
    this.#cancelReview = clock.at(clock.now() + delayMs, () => {
      const startMs = clock.now();
      this.#reviewing = this.#review().then(() => {
        this.#reviewing = undefined;
        this.#reviewAfter(Math.max(REVIEW_MS, REVIEW_SHARE * (clock.now() - startMs)));
      });
    });
  }

  async #review(): Promise<void> {
    this.#reviewCount += 1;
    for (const segment of this.#context.compactor.damage.segments.keys())
      await this.#inBackground(segment, async () => {
        const found = await this.#examine(segment);
        if (found?.loss.losses.length === 0) await this.#repair(found);
        else if (this.#reviewCount % WRITE_OUT_REVIEWS === 0 && hasLiveLoss(found))
          await this.#writeOut("quick");
      });
  }

  /** Never rejects. An operating error leaves the segment to the next review or report. */
  async #inBackground(segment: bigint, work: () => Promise<void>): Promise<void> {
    const { log, onFatal } = this.#context;
    try {
      await this.#mutex.run(work);
    } catch (err) {
      if (this.#failure !== undefined) return;
      if (!(err instanceof HoldfastError || isRangeError(err))) return onFatal(err);
      log.warn(
        { event: "segment.not-examined", segment, err },
        "a segment that may be damaged cannot be examined",
      );
    }
  }

  /** Examines a segment, and updates the known damage with the result. */
  async #examine(segment: bigint): Promise<Finding | undefined> {
    const { compactor, log } = this.#context;
    const { segments } = compactor.damage;
    const found = await this.#find(segment);
    if (found === undefined) {
      if (segments.delete(segment)) compactor.lookForWork();
      return undefined;
    }
    const [{ ref }, { itemCount }] = [found.need.salvage, found.loss];
    const text = lossText(segment, found.loss);
    if (!segments.has(segment))
      log.warn(
        { event: "segment.damaged", segment, itemCount, detail: text.summary },
        "a segment is damaged",
      );
    segments.set(segment, { ref, itemCount, ...text });
    // The keys are left out, because the worker of a repair lists them anew, perhaps in this heap.
    return {
      ...found,
      loss: { ...found.loss, losses: found.loss.losses.map((loss) => ({ ...loss, keys: [] })) },
    };
  }

  async #find(segment: bigint, { includesSound = false } = {}): Promise<Finding | undefined> {
    const { device, fsid, compactor, committer } = this.#context;
    const look = () => compactor.lookWithBases();
    const pause = () => this.#pause();
    const assessment = await assessSegment(segment, { device, fsid, look, pause, includesSound });
    return (
      assessment && {
        need: repairNeedOf(assessment),
        loss: await committer.read((trees) => describeLoss(trees, assessment)),
      }
    );
  }

  /** Rewrites a damaged segment. Returns the reason if it could not be replaced. */
  async #repair({ need, loss }: Finding): Promise<string | undefined> {
    const { compactor, hooks, log } = this.#context;
    const segment = need.salvage.ref.id;
    if (loss.problem !== undefined) return loss.problem;
    const problem = await compactor.repair(need, async (trees) => {
      for (const dataset of loss.unwatched) await endLogging(trees, dataset);
    });
    if (problem !== undefined) return problem;
    compactor.damage.segments.delete(segment);
    compactor.lookForWork();
    for (const dataset of loss.unwatched) hooks().datasetReplaced(dataset);
    const facts = { event: "segment.repaired", segment, itemCount: loss.itemCount };
    log.warn(facts, "a damaged segment is written anew");
    return undefined;
  }

  async #writeOut(kind: "quick" | "exact"): Promise<void> {
    await writeOut(this.#context, { kind, pause: () => this.#pause() });
  }

  async #pause(): Promise<void> {
    await this.#context.clock.yield();
    if (this.#failure !== undefined) throw this.#failure.error;
  }
}

function hasLiveLoss(found: Finding | undefined): boolean {
  return found?.loss.losses.some(({ isLive }) => isLive) === true;
}
