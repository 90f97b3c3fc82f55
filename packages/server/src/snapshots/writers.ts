/*
 * Asks the members that may have unrecorded items of some datasets (U3 and U4 in docs/internals/protocols/snapshots.md).
 *
 * Those are the holders of WRITE locks, because a lock is given up only when its items are recorded (G2). A member under eviction keeps
 * its locks until its journal is replayed, so it is waited for like any other.
 */
import { type Cancel, defer } from "@holdfast/environment/internal";
import { DATASET_ZONE, partOfLock } from "@holdfast/item-store/internal";
import { CutRequest, NoSpaceError, Refusal, SnapshotCommand } from "@holdfast/volume/internal";
import { unpackKey } from "@holdfast/wire-format/internal";
import type { Removal, ServiceContext } from "../service.ts";

/** The delay before a retry to a member whose window was full, or whose store has ended. */
const ASK_AGAIN_MS = 250;

/**
 * How long the list of lock holders is cached for first reads of snapshots. An older list would name members that have long stopped
 * writing.
 */
const HOLDERS_MS = 500;

/** The members with a WRITE lock, by dataset. */
type Holders = ReadonlyMap<bigint, ReadonlySet<bigint>>;

/** The parts of the server that {@link Writers} uses. */
export interface WritersContext extends Pick<ServiceContext, "clock"> {
  readonly locks: Pick<ServiceContext["locks"], "writeLocks">;
  readonly roster: Pick<ServiceContext["roster"], "want" | "isBarred" | "requestWaits">;
  readonly sessions: Pick<ServiceContext["sessions"], "call">;
}

interface Question {
  readonly command: number;
  readonly body: Uint8Array;
  /** The members that have not answered, each with its timer for the next attempt. */
  readonly awaited: Map<bigint, Cancel | undefined>;
  readonly done: PromiseWithResolvers<void>;
}

/** The writing members of one server. */
export class Writers {
  readonly #context: WritersContext;
  readonly #questions: Set<Question> = new Set();
  readonly #recovered: PromiseWithResolvers<void> = Promise.withResolvers();
  #unreported: Set<bigint> = new Set();
  #evictionCount = 0;
  #recent: { readonly cut: number; readonly untilMs: number; readonly holders: Holders } | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(context: WritersContext) {
    this.#context = context;
    // Avoid an unhandled rejection when the reign ends and nothing awaits this promise.
    this.#recovered.promise.catch(() => {});
  }

  /** Rises when the journal of a member has been replayed. */
  get evictionCount(): number {
    return this.#evictionCount;
  }

  /** Resolves when the lock table knows all holders. */
  known(): Promise<void> {
    if (this.#unreported.size > 0) this.#context.roster.requestWaits();
    return this.#recovered.promise;
  }

  /**
   * Sends `enterCut` or `flushCut`. Resolves when each writer has answered or is removed.
   *
   * @throws {@link NoSpaceError} when a member cannot flush; the error that ended the reign.
   */
  async ask(command: number, datasets: ReadonlySet<bigint> | "all", request: CutRequest): Promise<void> {
    await this.known();
    if (this.#failure !== undefined) throw this.#failure.error;
    const question: Question = {
      command,
      body: CutRequest.encode(request),
      awaited: new Map(),
      done: Promise.withResolvers(),
    };
    const holders = command === SnapshotCommand.flushCut ? this.#recentHolders(request) : this.#holders();
    for (const dataset of datasets === "all" ? holders.keys() : datasets)
      for (const rid of holders.get(dataset) ?? []) question.awaited.set(rid, undefined);
    if (question.awaited.size === 0) return;
    this.#questions.add(question);
    using _ = defer(() => {
      this.#questions.delete(question);
      for (const cancel of question.awaited.values()) cancel?.();
      question.awaited.clear();
    });
    for (const rid of question.awaited.keys()) this.#send(question, rid);
    await question.done.promise;
  }

  /** These members may hold locks of an earlier server. */
  expect(members: readonly bigint[]): void {
    this.#unreported = new Set(members);
  }

  /** True for a member of an earlier server that has neither reported nor been removed. */
  isExpected(rid: bigint): boolean {
    return this.#unreported.has(rid);
  }

  /** The locks of a member are in the table. */
  reported(rid: bigint): void {
    this.#unreported.delete(rid);
    if (this.#unreported.size === 0) this.#recovered.resolve();
  }

  /** All items of a member are recorded, and it writes no more. */
  removed(rid: bigint, how: Removal): void {
    if (how !== "left") this.#evictionCount += 1;
    this.#recent = undefined;
    this.reported(rid);
    for (const question of this.#questions) strike(question, rid);
  }

  isAwaited(rid: bigint): boolean {
    return [...this.#questions].some(({ awaited }) => awaited.has(rid));
  }

  close(error: unknown): void {
    this.#failure = { error };
    this.#recovered.reject(error);
    for (const { done } of this.#questions) done.reject(error);
  }

  #holders(): Holders {
    const holders = new Map<bigint, Set<bigint>>();
    for (const { rid, range } of this.#context.locks.writeLocks()) {
      const { zone, first } = unpackKey((partOfLock(range)?.whole ?? range).start);
      if (zone === DATASET_ZONE) holders.getOrInsertComputed(first, () => new Set()).add(rid);
    }
    return holders;
  }

  /**
   * The lock holders, cached: scanning the table for each dataset of a subtree would take quadratic time. The cache is safe, because a
   * later holder has no items below a cut that is already taken (U8).
   */
  #recentHolders({ cut }: CutRequest): Holders {
    const nowMs = this.#context.clock.now();
    if (this.#recent === undefined || this.#recent.cut < cut || this.#recent.untilMs <= nowMs)
      this.#recent = { cut, untilMs: nowMs + HOLDERS_MS, holders: this.#holders() };
    return this.#recent.holders;
  }

  #send(question: Question, rid: bigint): void {
    const { roster, sessions, clock } = this.#context;
    const { command, body, awaited, done } = question;
    roster.want(rid);
    sessions.call(rid, command, body, (error) => {
      // Ignore a barred member's answer: the replay may have read its journal before the member finished writing it.
      if (!awaited.has(rid) || roster.isBarred(rid)) return;
      if (error === 0) strike(question, rid);
      else if (error === Refusal.noSpace) done.reject(new NoSpaceError(0, "the items of a snapshot"));
      else
        awaited.set(
          rid,
          clock.at(clock.now() + ASK_AGAIN_MS, () => this.#send(question, rid)),
        );
    });
  }
}

function strike({ awaited, done }: Question, rid: bigint): void {
  awaited.get(rid)?.();
  awaited.delete(rid);
  if (awaited.size === 0) done.resolve();
}
