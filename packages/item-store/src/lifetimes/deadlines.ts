/*
 * Tracks commits in flight whose transactions read an item that can expire (Z9, Z10 and Z14 in docs/internals/protocols/lifetimes.md).
 *
 * Such a transaction precedes the item's expiry in the serial order. So once the item may have expired, the commit is overdue: readers
 * must see its writes, and reads of those keys wait for it. Other members wait anyway, for its locks.
 */
import type { Cancel, Clock } from "@holdfast/environment";
import { type Key, type KeyRange, rangeHas } from "@holdfast/wire-format/internal";
import type { GroupCommit } from "../writing/group-commit.ts";
import type { Operation } from "../types/operation.ts";
import { keyName } from "../keys/key-names.ts";
import type { Lifetimes } from "./lifetimes.ts";
import type { SeenAlive } from "../types/lifetimes.ts";

/** A transaction that holds its locks and is about to be submitted. */
export interface Committing {
  readonly writes: readonly Operation[];
  readonly alive: SeenAlive | undefined;
}

/** The result of {@link CommitDeadlines.check}. */
export interface DeadlineCheck {
  /** True if none of the items that a transaction saw has expired. No await may lie between this call and the submission. */
  holds(alive: SeenAlive | undefined): boolean;
  /** Call it once, after the submission or in place of it. */
  end: Cancel;
}

interface Pending {
  readonly writes: readonly Operation[];
  /**
   * The deadline on the wall clock. The owner of an ephemeral item may end at any time, so a commit that depends on one
   * is always overdue.
   */
  readonly dueMs: number;
  readonly done: PromiseWithResolvers<void>;
}

/** The dependencies of {@link CommitDeadlines}. */
export interface DeadlineSources {
  readonly clock: Pick<Clock, "wallMs">;
  readonly lifetimes: Pick<Lifetimes, "ends">;
  readonly commits: Pick<GroupCommit, "position" | "settled" | "heldUntilMs">;
  /** Called with the earliest deadline of the commits in flight, both before a commit is validated and after it is applied. */
  onDue?(dueMs: number): void;
}

/**
 * The most by which a transaction's look-ahead time may lie in the future at its commit. More means that clocks
 * disagree, and the journal must not wait for that.
 */
const AHEAD_MS_MAX = 2000;

const NO_DEADLINES: DeadlineCheck = { holds: () => true, end: () => {} };

const NO_OWNERS: ReadonlySet<bigint> = new Set();

/** The deadlines of one store. */
export class CommitDeadlines {
  readonly #sources: DeadlineSources;
  readonly #pending: Set<Pending> = new Set();
  readonly #byKey: Map<string, Set<Pending>> = new Map();
  readonly #pauses: Set<Promise<void>> = new Set();

  constructor(sources: DeadlineSources) {
    this.#sources = sources;
  }

  /**
   * Registers these transactions so that readers wait for them, and checks the owners of the ephemeral items that they
   * saw. Returns a promise only if there are such owners.
   */
  check(all: readonly Committing[], signal: AbortSignal | undefined): DeadlineCheck | Promise<DeadlineCheck> {
    const owners = new Set(all.flatMap(({ alive }) => alive?.owners ?? []));
    return owners.size === 0 ? this.checkTimes(all) : this.#ask(all.filter(isBound), owners, signal);
  }

  /** A synchronous {@link check}, for transactions that have seen no ephemeral item. */
  checkTimes(all: readonly Committing[]): DeadlineCheck {
    return all.some(isBound) ? this.#checkOf(this.#enter(all.filter(isBound)), NO_OWNERS) : NO_DEADLINES;
  }

  /** False while no key can be overdue. */
  get hasAny(): boolean {
    return this.#byKey.size > 0;
  }

  /** Resolves when the overdue commits that write `key` are applied or aborted; undefined if there is none. */
  overdueAt(key: Key): Promise<unknown> | undefined {
    if (!this.hasAny) return undefined;
    const pending = this.#byKey.get(keyName(key));
    return pending && allDone([...pending].filter(isDueAt(this.#sources.clock.wallMs())));
  }

  /** Like {@link overdueAt}, for all keys in `ranges` at the wall-clock time `nowMs`. */
  overdueIn(ranges: readonly KeyRange[], nowMs: number): Promise<unknown> | undefined {
    if (this.#pending.size === 0) return undefined;
    const isInside = ({ key }: Operation): boolean => ranges.some((range) => rangeHas(range, key));
    return allDone([...this.#pending].filter(isDueAt(nowMs)).filter(({ writes }) => writes.some(isInside)));
  }

  /**
   * Holds back new commits that depend on ephemeral items, until the result is called. Otherwise they could overlap
   * forever, and starve a scan that needs a moment without one.
   */
  pause(): Cancel {
    const over = Promise.withResolvers<void>();
    this.#pauses.add(over.promise);
    return () => {
      this.#pauses.delete(over.promise);
      over.resolve();
    };
  }

  async #ask(
    bound: readonly Committing[],
    owners: ReadonlySet<bigint>,
    signal: AbortSignal | undefined,
  ): Promise<DeadlineCheck> {
    while (this.#pauses.size > 0) await Promise.all(this.#pauses);
    const leave = this.#enter(bound);
    try {
      return this.#checkOf(leave, (await this.#sources.lifetimes.ends(owners, signal)).owners);
    } catch (error) {
      leave();
      throw error;
    }
  }

  #checkOf(leave: Cancel, ended: ReadonlySet<bigint>): DeadlineCheck {
    const { commits } = this.#sources;
    return {
      holds: (alive) =>
        alive === undefined || (this.#isInTime(alive) && !alive.owners.some((owner) => ended.has(owner))),
      end: () => void commits.settled(commits.position).then(leave),
    };
  }

  /**
   * A transaction that is queued after one with a look-ahead takes effect at that later time, so its items must
   * live until then (Z14).
   */
  #isInTime({ fromMs = -Infinity, untilMs = Infinity }: SeenAlive): boolean {
    const { clock, commits } = this.#sources;
    const nowMs = clock.wallMs();
    return Math.max(nowMs, commits.heldUntilMs) < untilMs && fromMs <= nowMs + AHEAD_MS_MAX;
  }

  #enter(bound: readonly Committing[]): Cancel {
    const done = Promise.withResolvers<void>();
    const entries: (readonly [string, Pending])[] = [];
    const all = bound.map(({ writes, alive }) => {
      const dueMs = alive === undefined || alive.owners.length > 0 ? -Infinity : (alive.untilMs ?? Infinity);
      const pending = { writes, dueMs, done };
      this.#pending.add(pending);
      for (const { key } of writes) entries.push([keyName(key), pending]);
      return pending;
    });
    for (const [name, pending] of entries)
      this.#byKey.getOrInsertComputed(name, () => new Set()).add(pending);
    this.#tellDue();
    return () => {
      for (const pending of all) this.#pending.delete(pending);
      this.#tellDue();
      for (const [name, pending] of entries) {
        const others = this.#byKey.get(name);
        if (others?.delete(pending) === true && others.size === 0) this.#byKey.delete(name);
      }
      done.resolve();
    };
  }

  #tellDue(): void {
    let firstMs = Infinity;
    for (const { dueMs } of this.#pending) firstMs = Math.min(firstMs, dueMs);
    this.#sources.onDue?.(firstMs);
  }
}

function isBound({ alive }: Committing): boolean {
  return alive !== undefined;
}

function isDueAt(nowMs: number): (pending: Pending) => boolean {
  return ({ dueMs }) => dueMs <= nowMs;
}

function allDone(overdue: readonly Pending[]): Promise<unknown> | undefined {
  return overdue.length === 0 ? undefined : Promise.all(overdue.map(({ done }) => done.promise));
}
