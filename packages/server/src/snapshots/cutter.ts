/*
 * Takes snapshots, in rounds (docs/internals/protocols/snapshots.md). All requests that wait when a round begins share its cut (U7).
 *
 *   1. Their records are committed as "cutting". Merges thus know them before any item has the new number (V5).
 *   2. A commit raises the cut.
 *   3. The writers of their datasets enter it.
 *   4. A commit decides each request, with the result of its operation. The records become "taken".
 *
 * The records of a void round are removed, and its requests join the next one. A new server does the same with the records that it finds.
 */
import { sleep } from "@holdfast/environment";
import {
  type NamedDataset,
  NoSpaceError,
  SnapshotCommand,
  SnapshotMoment,
  wallTime,
} from "@holdfast/volume/internal";
import { livingMember } from "../commits/operations.ts";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { ServiceContext } from "../service.ts";
import { addBase, existingDataset } from "./bases.ts";
import {
  concludeSome,
  cuttingRecord,
  decide,
  hasUnconcluded,
  isTarget,
  type SnapshotOrder,
  targetsOf,
} from "./snapshot-records.ts";
import { changeSome } from "./steps.ts";
import type { Writers } from "./writers.ts";

/** The delay before concluding records is retried after a lack of space. */
const RETRY_MS = 1000;

/** If receives have used up a round's cut number, the next round skips this many times as many numbers as they took. */
const LEAD_FACTOR = 4;

/** The parts of the server that a {@link Cutter} uses. */
export type CutterContext = Pick<
  ServiceContext,
  "committer" | "operations" | "compactor" | "clock" | "log" | "onFatal"
>;

interface Waiting {
  readonly order: SnapshotOrder;
  readonly done: PromiseWithResolvers<SnapshotMoment>;
}

/** A request that has reached step 1. It has no targets if a former server has already decided it. */
interface Staged extends Waiting {
  readonly moment: SnapshotMoment;
  readonly targets: readonly NamedDataset[];
  /** The targets that have no record yet. */
  readonly left: readonly NamedDataset[];
}

/** The cuts of one server. */
export class Cutter {
  readonly #context: CutterContext;
  readonly #writers: Writers;
  #waiting: Waiting[] = [];
  #isRunning = false;
  #concluded: Promise<void> = Promise.resolve();
  /** How far the next round's number lies above the cut in force. */
  #lead = 1;

  constructor(context: CutterContext, writers: Writers) {
    this.#context = context;
    this.#writers = writers;
  }

  /** Resolves when the snapshots that are decided by now are taken in all their datasets. */
  get concluded(): Promise<void> {
    return this.#concluded;
  }

  /** Concludes the round of a former server. */
  open(): void {
    const { committer, onFatal } = this.#context;
    this.#concluded = committer
      .read(({ datasets }) => hasUnconcluded(datasets))
      .then((isLeft) => (isLeft ? this.#conclude() : undefined));
    this.#concluded.catch(onFatal);
  }

  /** Resolves when the snapshot is decided. */
  take(order: SnapshotOrder): Promise<SnapshotMoment> {
    const done = Promise.withResolvers<SnapshotMoment>();
    this.#waiting.push({ order, done });
    // Requests that a failure leaves unanswered go to the next server.
    if (!this.#isRunning) this.#run().catch(this.#context.onFatal);
    return done.promise;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    await this.#concluded;
    await this.#writers.known();
    while (this.#waiting.length > 0) await this.#round(this.#waiting.splice(0));
    this.#isRunning = false;
  }

  async #round(requests: readonly Waiting[]): Promise<void> {
    const cut = this.#context.committer.committed.cut + this.#lead;
    const outcomes = await Promise.all(
      requests.map((request) =>
        this.#stage(request, cut).catch((error: unknown) => request.done.reject(error)),
      ),
    );
    const staged = outcomes.filter((outcome) => outcome !== undefined);
    try {
      if (await this.#cut(staged, cut)) for (const request of staged) this.#decide(request);
      else this.#waiting = [...staged, ...this.#waiting];
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      for (const { done } of staged) done.reject(error);
    }
    // Changes keep their order, so this one follows the decisions, and usually shares their commit.
    this.#concluded = this.#conclude();
    await this.#concluded;
  }

  /** Step 1. */
  async #stage(request: Waiting, cut: number): Promise<Staged> {
    let staged: Staged | undefined;
    const step = async (trees: VolumeTrees): Promise<Staged> => {
      const plan = staged ?? (await this.#plan(trees, request, cut));
      const left = await changeSome(trees, plan.left, async (dataset) => {
        const present = await trees.datasets.get(dataset.id);
        if (present === undefined || !isTarget(present, plan.order)) return;
        const base = cuttingRecord(plan.order, dataset.id, plan.moment);
        await addBase(trees, { dataset, base });
        if (plan.order.isEphemeral === true) await trees.datasets.bases.setOwner(base, plan.order.rid);
      });
      return { ...plan, left };
    };
    do staged = await this.#context.committer.mutate(step);
    while (staged.left.length > 0);
    return staged;
  }

  async #plan(trees: VolumeTrees, { order, done }: Waiting, cut: number): Promise<Staged> {
    await livingMember(trees, order.rid);
    const known = await trees.members.result(order.rid, order.operation);
    if (known !== undefined)
      return { order, done, moment: SnapshotMoment.decode(known), targets: [], left: [] };
    const targets = await targetsOf(trees.datasets, order);
    const createdMs = Number(wallTime(this.#context.clock.wallMs()));
    const moment = { cut, creation: await trees.datasets.takeCreation(), createdMs };
    return { order, done, moment, targets, left: targets };
  }

  /** Steps 2 and 3. False if the cut is void. */
  async #cut(staged: readonly Staged[], cut: number): Promise<boolean> {
    const { committer, log } = this.#context;
    const datasets = new Set(staged.flatMap(({ targets }) => targets.map(({ id }) => id)));
    if (datasets.size === 0) return true;
    const { evictionCount } = this.#writers;
    if (!(await committer.mutate(async (trees) => this.#raise(trees, cut)))) return false;
    await this.#writers.ask(SnapshotCommand.enterCut, datasets, { cut });
    // The last entry of a replayed journal does not say on which side of the cut it lies (U3).
    if (this.#writers.evictionCount === evictionCount) return true;
    log.info({ event: "snapshot.cut-void", cut }, "a member was evicted during a cut, which begins anew");
    return false;
  }

  /** Raises the cut. False if an accepted receive has taken this number meanwhile (I5): merges may have seen it before all records existed. */
  #raise(trees: VolumeTrees, cut: number): boolean {
    const isOvertaken = trees.state.cut >= cut;
    this.#lead = isOvertaken ? LEAD_FACTOR * (trees.state.cut - cut + this.#lead) : 1;
    // A member learns the cut with the manifest, before it uses a later grant (U8).
    if (!isOvertaken) trees.amend({ cut, manifestVersion: trees.state.manifestVersion + 1n });
    return !isOvertaken;
  }

  /** Step 4. */
  #decide({ order, moment, done }: Staged): void {
    this.#context.operations
      .once(order.rid, order, async ({ datasets }) => {
        for (const id of order.datasets) await existingDataset(datasets, id);
        await decide(datasets, moment);
        return SnapshotMoment.encode(moment);
      })
      .then(
        () => done.resolve(moment),
        (error: unknown) => done.reject(error),
      );
  }

  async #conclude(): Promise<void> {
    const { committer, compactor, clock, log } = this.#context;
    for (let isDone = false; !isDone;) {
      try {
        isDone = await committer.mutate(concludeSome);
      } catch (error) {
        if (!(error instanceof NoSpaceError) || committer.isStopped) throw error;
        log.warn({ event: "snapshot.waits", err: error }, "calls about snapshots wait for room for metadata");
        await sleep(clock, RETRY_MS);
      }
    }
    // Versions may have been set aside for a record that is gone.
    compactor.lookForWork();
  }
}
