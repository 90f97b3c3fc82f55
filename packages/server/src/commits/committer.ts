/*
 * Group commit. Changes are applied in memory, one after another. All changes requested while a record is being written become durable
 * together, with the next record. A request is answered only after the record with its change has passed its check (S2 in ARCHITECTURE.md).
 *
 * A change that fails, or that no commit could hold, is undone and affects no other change. A failed commit ends the reign: its outcome is
 * unknown, and only the next server can determine it.
 */
import { invariant, type Logger, Mutex } from "@holdfast/environment";
import type { Leadership } from "@holdfast/quorum";
import { NoSpaceError, VolumeState } from "@holdfast/volume";
import { ScanInTheWaySignal, type VolumeTrees } from "./volume-trees.ts";

/** Options of {@link Committer}. */
export interface CommitterOptions {
  readonly trees: VolumeTrees;
  /** Writes records and runs checks. Only the election's driver can create one. */
  readonly leadership: Pick<Leadership, "term" | "commit" | "check" | "hasNews">;
  /** Address that the records publish. */
  readonly address: string;
  readonly log: Logger;
  /** Called once, when a commit failed: the server must stop. */
  readonly onFatal: (error: unknown) => void;
  /** Called after each record that passed its check. */
  readonly onRecorded?: (trees: VolumeTrees) => void;
}

/** Address of a record whose server has left. */
const RESIGNED_ADDRESS = "";

/** Serialises changes of the volume's metadata and commits them in groups. */
export class Committer {
  /** True while the volume takes no writes, because it does not own the address of its backup. */
  bansAll = false;
  /**
   * Grows the volume beyond a data area of `dataBlocks`, so that running scans keep their blocks. Resolves with false
   * if it cannot. Undefined if the volume does not grow by itself.
   */
  growForScans: ((dataBlocks: number) => Promise<boolean>) | undefined;
  readonly #options: CommitterOptions;
  readonly #mutex: Mutex = new Mutex();
  #pending: PromiseWithResolvers<void> | undefined;
  #failure: { readonly error: unknown } | undefined;
  #committed: VolumeState;
  #commits = 0;

  constructor(options: CommitterOptions, adopted: VolumeState) {
    this.#options = options;
    this.#committed = adopted;
  }

  /** The state of the newest commit that passed its check. */
  get committed(): VolumeState {
    return this.#committed;
  }

  /** True if the {@link committed} state bans writes to a dataset, or if {@link bansAll} is set. */
  isBanned(dataset: bigint): boolean {
    return this.bansAll || this.#options.trees.datasets.bans.committed.has(dataset);
  }

  /** The datasets whose writes are logged as of the {@link committed} state. */
  get watched(): ReadonlySet<bigint> {
    return this.#options.trees.datasets.watched.committed;
  }

  /** True once no further change can be committed. */
  get isStopped(): boolean {
    return this.#failure !== undefined;
  }

  /** Records written by this server. */
  get commits(): number {
    return this.#commits;
  }

  /**
   * Applies a change and resolves when it is committed. If the blocks that it takes belong to a running scan, it is undone, and applied
   * again after a growth (W28). Other changes go on meanwhile.
   *
   * @throws the error of `change` or of {@link VolumeTrees.checkFits}, after undoing the change; or the error that ended the reign.
   */
  mutate<T>(change: (trees: VolumeTrees) => Promise<T>): Promise<T> {
    return this.#change(change, "commit");
  }

  /** Applies a change for the next commit, without causing one. No answer may rely on it before then. @throws as {@link mutate}. */
  stage<T>(change: (trees: VolumeTrees) => Promise<T>): Promise<T> {
    return this.#change(change, "stage");
  }

  /**
   * Applies a change to the trees, and undoes it if it fails. If `end` is "commit", it also waits for the next commit.
   * It asks for that commit directly after the change, so that it shares one that has not begun yet and needs no second
   * one.
   */
  async #change<T>(change: (trees: VolumeTrees) => Promise<T>, end: "commit" | "stage"): Promise<T> {
    const { trees } = this.#options;
    let grow = this.growForScans;
    const apply = async (): Promise<T> => {
      this.#assertAlive();
      if (trees.isCrowded) await this.#commit();
      const before = trees.snapshot();
      trees.protectsScans = grow !== undefined;
      try {
        const made = await change(trees);
        trees.checkFits();
        return made;
      } catch (error) {
        trees.restore(before);
        throw error;
      }
    };
    let value: T;
    // The loop ends: each retry follows a growth of the volume, and the trees stop asking for growth at a limit.
    for (;;) {
      try {
        value = await this.#mutex.run(apply);
        break;
      } catch (error) {
        if (!(error instanceof ScanInTheWaySignal)) throw error;
        if ((await grow?.(error.dataBlocks)) !== true) grow = undefined;
      }
    }
    if (end === "stage") return value;
    await this.#nextCommit();
    return value;
  }

  /** Resolves when the staged changes are committed. */
  commitStaged(): Promise<void> {
    return this.#nextCommit();
  }

  /** Commits so that freed blocks can be allocated again. False if no freed block was waiting for a commit. */
  async settleFreed(): Promise<boolean> {
    const isWaiting = await this.read(async (trees) => trees.free.unsettledBlocks > 0);
    if (isWaiting) await this.#nextCommit();
    return isWaiting;
  }

  /** Runs `look` while no change is being made. */
  read<T>(look: (trees: VolumeTrees) => Promise<T>): Promise<T> {
    return this.#mutex.run(() => look(this.#options.trees));
  }

  /** Like {@link read}, but settles only when all state that `look` saw is committed, and no successor can have changed that state earlier. */
  async readCommitted<T>(look: (trees: VolumeTrees) => Promise<T>): Promise<T> {
    let isDirty = false;
    try {
      return await this.read((trees) => {
        isDirty = trees.isDirty;
        return look(trees);
      });
    } finally {
      this.#assertAlive();
      await (isDirty ? this.#nextCommit() : this.#options.leadership.check());
    }
  }

  /** Makes the last commit of a resigning server, which publishes no address and returns unused blocks and ids. Later changes fail with `error`. */
  async resign(error: unknown): Promise<void> {
    await this.#returnIds();
    await this.#mutex.run(async () => {
      this.#assertAlive();
      // Pending changes are committed first, because blocks that they have freed become available only after a commit.
      if (this.#options.trees.isDirty) await this.#commit();
      await this.#options.trees.giveUpGrants();
      await this.#commit(RESIGNED_ADDRESS);
      this.stop(error);
    });
  }

  /** Makes all work fail with `error` from now on. Idempotent. */
  stop(error: unknown): void {
    this.#failure ??= { error };
  }

  /** Lets the next server go on without a gap in the ids. */
  async #returnIds(): Promise<void> {
    try {
      for (const id of this.#options.trees.datasets.reserving)
        await this.stage(({ datasets }) => datasets.returnIds(id));
    } catch (error) {
      // On a full volume the gap stays, which is harmless. The resignation matters more.
      if (!(error instanceof NoSpaceError)) throw error;
    }
  }

  /** The commit that will hold every change made so far; started here if none is waiting. */
  #nextCommit(): Promise<void> {
    if (this.#pending === undefined) {
      const pending = Promise.withResolvers<void>();
      this.#pending = pending;
      this.#mutex
        .run(() => {
          this.#pending = undefined;
          return this.#commit();
        })
        .then(
          () => pending.resolve(),
          (error: unknown) => pending.reject(error),
        );
    }
    return this.#pending.promise;
  }

  async #commit(address = this.#options.address): Promise<void> {
    this.#assertAlive();
    const { trees, leadership, log, onFatal } = this.#options;
    try {
      if (!trees.isDirty && !leadership.hasNews) return await leadership.check();
      const state = await trees.flush();
      assertFollows(state, this.#committed);
      const seq = await leadership.commit(VolumeState.encode(state), address);
      log.debug({ event: "commit.recorded", term: leadership.term, seq }, "a commit is recorded");
      invariant(trees.state === state, "the state does not change while its record is written");
      trees.recorded();
      invariant(!trees.isDirty, "S2: a record holds every change that was applied before it");
      this.#committed = state;
      this.#commits += 1;
      this.#options.onRecorded?.(trees);
    } catch (error) {
      this.stop(error);
      onFatal(error);
      throw error;
    }
  }

  #assertAlive(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }
}

/**
 * Asserts that no counter of the state decreases. That would hide a change from the members, or give a number out
 * twice.
 */
function assertFollows(next: VolumeState, last: VolumeState): void {
  const { manifestVersion, evictGeneration, cut, nextMember, nextJob, addedBlocks, tokenEpoch = 0n } = last;
  invariant(next.manifestVersion >= manifestVersion, "no commit lowers the version of the manifest");
  invariant(next.evictGeneration >= evictGeneration, "no commit lowers the count of evictions");
  invariant(next.cut >= cut, "no commit lowers the cut");
  invariant(next.nextMember >= nextMember && next.nextJob >= nextJob, "no number of a member or job returns");
  invariant((next.tokenEpoch ?? 0n) >= tokenEpoch, "no commit lowers the epoch of tokens");
  invariant(next.addedBlocks >= addedBlocks, "no commit takes back a growth");
}
