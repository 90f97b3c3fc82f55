/*
 * Clients of snapshots. Each makes one call at a time, while the faults of the run strike. In the end everything is read and destroyed.
 */
import type { History } from "../judge/history.ts";
import type { ObjectStage } from "../objects/store-access.ts";
import type { SnapshotsConfig } from "../plan/snapshots-config.ts";
import { ClientPool } from "../scenario/client-pool.ts";
import type { Host } from "../scenario/fleet.ts";
import type { Violation } from "../scenario/violation.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { BaseCalls } from "./base-calls.ts";
import { CopyCalls } from "./copy-calls.ts";
import { CutCalls, type SharedHistory } from "./cut-calls.ts";
import { DatasetAccess } from "./dataset-access.ts";
import { basesOf, creationOf, type Subject } from "./subjects.ts";

/** What the load works with. */
export interface SnapshotLoadOptions extends ObjectStage, SharedHistory {
  readonly config: SnapshotsConfig;
}

const CUT_GAP_MS_MAX = 500;
const PACE_GAP_MS_MAX = 50;
const THINK_MS_MAX = 50;
const WATCH_GAP_MS_MAX = 100;

/** The first read of a snapshot empties all journals. With long gaps, replays meet cuts too. */
const USE_GAPS_MS_MAX = [100, 400, 3000];

/** Few datasets, so that each gets a past and clients meet. */
const DATASETS_MAX = 3;

/** The snapshots of one run. */
export class SnapshotLoad {
  readonly bases: BaseCalls;
  readonly cuts: CutCalls;
  readonly copies: CopyCalls;
  readonly #options: SnapshotLoadOptions;
  readonly #access: DatasetAccess;
  readonly #clients: ClientPool;

  constructor(options: SnapshotLoadOptions) {
    this.#options = options;
    this.#access = new DatasetAccess(options);
    this.#clients = new ClientPool(options, "datasets");
    this.bases = new BaseCalls(this.#access);
    this.cuts = new CutCalls(this.#access, this.bases, options);
    this.copies = new CopyCalls(this.#access, this.bases);
  }

  /** Clients that have not ended. */
  get runningCount(): number {
    return this.#clients.runningCount;
  }

  start(): void {
    const { config, fleet, world } = this.#options;
    const { cuts, bases } = this;
    const useGapMsMax = world.random("snapshots/gap").pick(USE_GAPS_MS_MAX) ?? 0;
    for (let client = 0; client < config.cutClientCount; client++) {
      void this.#clients.repeat(`cut-${client}`, CUT_GAP_MS_MAX, (host) => cuts.take(host));
      void this.#clients.repeat(`use-${client}`, useGapMsMax, (host, random) =>
        bases.use(host, random.chance(0.7) ? cuts.main : cuts.side, random),
      );
    }
    for (const host of config.cutClientCount > 0 ? fleet.hosts : [])
      void this.#clients.repeat(host.name, PACE_GAP_MS_MAX, () => cuts.pace(host));
    for (let client = 0; client < config.copyClientCount; client++)
      void this.#clients.repeat(`copy-${client}`, THINK_MS_MAX, (host, random) =>
        this.#useCopies(host, random),
      );
    if (config.copyClientCount > 0)
      void this.#clients.repeat("watch", WATCH_GAP_MS_MAX, (host, random) => this.#watch(host, random));
  }

  /** No client begins another call. */
  stop(): void {
    this.#clients.stop();
  }

  /** After the faults: reads and destroys one dataset after the other, so clones and replicas outlive their sources. */
  async dismantle(hosts: readonly Host[]): Promise<void> {
    const random = this.#options.world.random("snapshots/end");
    const { cuts, copies } = this;
    const shared = [cuts.main, cuts.side].filter(({ bases }) => bases.length > 0);
    for (const subject of [...shared, ...copies.subjects]) {
      const host = random.pick(hosts);
      if (host === undefined || subject.presence === "gone") continue;
      await this.#dismantleBases(host, subject, random);
      if (shared.includes(subject)) continue;
      for (const reader of hosts) await copies.states.read(reader, subject);
      const isWritable = subject.presence === "there" && !copies.isReplica(subject);
      if (isWritable && (await copies.states.write(host, subject)) === "refused")
        this.#access.complain(`${subject.name} has stayed read-only`);
      await copies.destroy(host, subject);
    }
  }

  /** Judges the whole run, given the history of the other loads. */
  violations(history: History | undefined): readonly Violation[] {
    return [
      ...(history === undefined ? [] : this.cuts.violations(history)),
      ...this.copies.states.history.violations(),
    ];
  }

  /** In random order, so that each snapshot is read after others have handed their versions down to it. */
  async #dismantleBases(host: Host, subject: Subject, random: RandomStream): Promise<void> {
    const { bases } = this;
    await bases.list(host, subject);
    await bases.releaseAll(host, subject);
    for (const base of random.shuffle(subject.bases.filter(({ presence }) => presence !== "gone"))) {
      const to = basesOf(subject, "snapshot").findLast((later) => creationOf(later) > creationOf(base));
      if (base.kind === "snapshot" && base.info !== undefined) await bases.reads.read(host, base);
      if (to !== undefined) await bases.reads.changes(host, { from: base, to });
      await bases.destroy(host, base);
    }
  }

  /** Also reads datasets that are still being filled, or destroyed. */
  async #watch(host: Host, random: RandomStream): Promise<void> {
    const subject = random.pick(this.copies.subjects.filter(({ presence }) => presence !== "gone"));
    if (subject !== undefined) await this.copies.states.read(host, subject);
  }

  async #useCopies(host: Host, random: RandomStream): Promise<void> {
    const { copies } = this;
    const living = copies.subjects.filter(({ presence }) => presence === "there");
    const eldest = living.find((one) => !copies.isReplica(one));
    const subject = random.chance(0.7) ? eldest : random.pick(living);
    if (subject === undefined) return await copies.write(host, await copies.create(host));
    if (living.length > DATASETS_MAX && random.chance(subject === eldest ? 0.02 : 0.3))
      return await copies.destroy(host, subject);
    await this.#useCopy(host, subject, random);
  }

  #useCopy(host: Host, subject: Subject, random: RandomStream): Promise<void> {
    const { copies, bases } = this;
    const snapshot = random.pick(basesOf(subject, "snapshot"));
    const dice = random.unit();
    if (dice < 0.3) return copies.write(host, subject);
    if (snapshot !== undefined) {
      if (dice < 0.57) return bases.use(host, subject, random);
      if (dice < 0.72)
        return copies.replicate(host, subject, random.chance(0.3) ? random.between(1, 8) : Infinity);
      if (dice < 0.76) return copies.clone(host, snapshot);
    }
    if (copies.isReplica(subject))
      return dice > 0.93 ? copies.promote(host, subject) : bases.list(host, subject);
    return snapshot !== undefined && dice < 0.84
      ? copies.rollBack(host, snapshot)
      : copies.states.snapshot(host, subject);
  }
}
