/* The fencing service: collects evidence that members are dead, from their processes and from operators, and has their blocks released. */
import { NO_QUARANTINE } from "@holdfast/alloc-extent/internal";
import type { Evidence } from "@holdfast/volume";
import type { Roster } from "../roster.ts";
import type { VolumeTrees } from "../../commits/volume-trees.ts";
import { Fencing, type FencingOptions } from "./fencing.ts";
import { OperatorFencing } from "./operator-fencing.ts";
import { QuarantineAlarm } from "./quarantine-alarm.ts";
import { SelfRelease } from "./self-release.ts";

/** Options of {@link FencingService}. */
export interface FencingServiceOptions extends Omit<FencingOptions, "onUnconfirmed"> {
  readonly own: bigint;
  readonly roster: Pick<Roster, "isConnected" | "condemn"> & Partial<Pick<Roster, "isAwaited">>;
  /** Begins to remove a member that has ended, unless that is under way. By default the roster condemns it. */
  readonly remove?: (rid: bigint) => void;
  /** Evicts a member whose process an operator has declared ended, without the wait for its lease. */
  readonly removeEnded?: (rid: bigint) => void;
  /** True if a member's eviction cannot end for now. */
  readonly isStalled?: (rid: bigint) => boolean;
}

/** Fencing at one server. */
export class FencingService {
  readonly #fencing: Fencing;
  readonly #operator: OperatorFencing;
  readonly #selfRelease: SelfRelease;
  readonly #alarm: QuarantineAlarm;
  /** The figures of the last commit. */
  #space = { quarantine: NO_QUARANTINE, dataBlocks: 0, spareBlocks: 0 };
  /** Members whose process is gone, until their eviction is done. */
  readonly #gone: Map<bigint, Evidence> = new Map();
  /** Resolves when the grants of former servers are in quarantine. Until then, some of these servers have no record. */
  readonly #opened: PromiseWithResolvers<void> = Promise.withResolvers();

  constructor(options: FencingServiceOptions) {
    const { roster, log } = options;
    this.#fencing = new Fencing({ ...options, onUnconfirmed: () => this.#reviewAlarm() });
    this.#operator = new OperatorFencing({ ...options, fencing: this.#fencing });
    // Avoid an unhandled rejection when the reign ends and nothing awaits this promise.
    this.#opened.promise.catch(() => {});
    const { remove = (rid: bigint): void => void roster.condemn(rid) } = options;
    this.#selfRelease = new SelfRelease({ ...options, remove, fencing: this.#fencing });
    this.#alarm = new QuarantineAlarm(log);
  }

  /** Resumes the work of former servers. @throws the error of a failed commit. */
  open(): Promise<void> {
    this.#selfRelease.open();
    this.#opened.resolve();
    return this.#fencing.open();
  }

  /** True while blocks of former members may be released without an operator. */
  get isLooking(): boolean {
    return this.#fencing.isLooking;
  }

  /** True if fencing would release nothing, since the owners of the quarantine live on this host. */
  get isQuarantineOfLiving(): boolean {
    return this.#fencing.hasOnlyLiving;
  }

  /** The sweep of retained nodes that is under way. */
  get sweeping(): Promise<void> | undefined {
    return this.#fencing.sweeping;
  }

  /** Fences a member at an operator's request. */
  async fence(body: Uint8Array): Promise<Uint8Array> {
    await this.#opened.promise;
    return await this.#operator.fence(body);
  }

  /** A member's eviction cannot end for now. */
  stalled(rid: bigint): void {
    this.#operator.stalled(rid);
  }

  /** Handles a process's notice that its former writes are no longer in flight. */
  drained(body: Uint8Array): Promise<Uint8Array> {
    return this.#selfRelease.take(body);
  }

  /** Keeps the exit of a member's process as evidence for its eviction. */
  processExited(rid: bigint): void {
    const evidence = this.#fencing.evidence("process");
    if (this.evidenceOf(rid).kind === "none") this.#gone.set(rid, evidence);
  }

  /** The evidence, if any, that a member about to be evicted is dead. */
  evidenceOf(rid: bigint): Evidence {
    return this.#gone.get(rid) ?? this.#operator.evidenceOf(rid);
  }

  /** A member's eviction is done. */
  evicted(rid: bigint): void {
    this.#gone.delete(rid);
    this.#operator.evicted(rid);
    this.#selfRelease.removed(rid);
    this.#fencing.look(rid);
  }

  /** A member has left. */
  left(rid: bigint): void {
    this.#selfRelease.removed(rid);
    this.#fencing.look(rid);
  }

  /** The fence agent's reason for not confirming an owner's death. */
  problemOf(rid: bigint): string {
    return this.#fencing.problemOf(rid);
  }

  /** True if {@link problemOf} reports a failure of the agent. */
  hasFailed(rid: bigint): boolean {
    return this.#fencing.hasFailed(rid);
  }

  /** A commit is recorded. */
  recorded(trees: VolumeTrees): void {
    const { state, dataBlocks, spareBlocks } = trees;
    this.#space = { quarantine: state.quarantine, dataBlocks, spareBlocks };
    this.#reviewAlarm();
    this.#fencing.recorded(trees.droppedElsewhere);
  }

  /** Starts no further work. The next server finishes the work in progress. */
  stop(): void {
    this.#fencing.close();
  }

  /** The reign is over. */
  close(error: unknown): void {
    this.stop();
    this.#opened.reject(error);
    this.#operator.close(error);
    this.#selfRelease.close(error);
  }

  /** Blocks that return without an operator raise no alarm. */
  #reviewAlarm(): void {
    const { quarantine, dataBlocks, spareBlocks } = this.#space;
    const { hasUnconfirmed } = this.#fencing;
    const totals = hasUnconfirmed ? quarantine : NO_QUARANTINE;
    this.#alarm.recorded(totals, dataBlocks);
    this.#alarm.weigh(totals, spareBlocks);
    if (hasUnconfirmed) this.#alarm.unconfirmed();
  }
}
