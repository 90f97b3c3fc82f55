/*
 * Group commit: transactions queue, and all that are waiting when the journal becomes free form one entry.
 *
 * Each group goes through these steps: write the journal entry, durably unless it is relaxed (write-back.ts); check that this member was not evicted before the entry could be read;
 * put the items into the memtable; answer the transactions. Journal order and order of effect are the same, and no reader sees
 * an unacknowledged write. A group takes the cut that is known after its check (U1 in docs/internals/protocols/snapshots.md).
 *
 * These steps are one synchronous call, unless the device or the check has to wait.
 *
 * A failed write or check ends the commit permanently. The outcome of that group is unknown, and later transactions were certainly not
 * written. A receipt can tell the outcome (W12).
 *
 * If the journal has no room because the volume is full, only the affected transaction is refused, before any of it is written.
 *
 * The first transaction may have to wait for space. It does so without the commit mutex, so that locks can be written back, and
 * transactions under other locks overtake it (overtaking.ts). Its wait is limited if it blocks other calls (hold-up.ts).
 */
import {
  after,
  type Clock,
  DONE,
  invariant,
  type Mutex,
  settling,
  sleep,
} from "@holdfast/environment/internal";
import { hasLifetime } from "@holdfast/segment/internal";
import type { BlockWait } from "../flushing/block-wait.ts";
import { CommitQueueFullError } from "../errors/store-errors.ts";
import type { HeldLocks, ItemStorePool } from "../ports/item-store-ports.ts";
import { HoldUp } from "./hold-up.ts";
import type { Journal } from "../journal/journal.ts";
import type { EntrySize, Memtables } from "../flushing/memtables.ts";
import { overtakers } from "./overtaking.ts";
import { type JournalEnd, type Receipt, wasReplayed } from "../ports/receipt.ts";
import { isShortOfSpace } from "../flushing/shortage.ts";
import type { Operation } from "../types/operation.ts";
import { WriteBack } from "./write-back.ts";

/**
 * The maximum size of a group's items, unless a single transaction is larger. It bounds the latency of the group's
 * first transaction.
 */
export const GROUP_BYTES_MAX = 1_048_576;

/** Default limit of what may queue for the journal, 64 MiB. */
export const COMMIT_QUEUE_BYTES_MAX: number = 64 * 1024 * 1024;

/**
 * The maximum bytes of change-log rows that may use the reserve for deletions in one epoch (J8). More could fill it, and
 * only a flush can free them.
 */
const RESERVED_ROWS_BYTES_MAX = 32_768;

/** The interval at which the queue is checked while its first transaction waits for space, in milliseconds. */
const LOOK_AGAIN_MS = 100;

/** A transaction ready to be committed; its locks are held until `done` is called. */
export interface Submission {
  /** The writes, which must not be modified until `done` is called. */
  readonly operations: readonly Operation[];
  /** `seq` of each operation. */
  readonly seqs: readonly bigint[];
  /** Bytes that the operations take in a journal entry. */
  readonly itemsBytes: number;
  /** True if all operations are deletions or count as such. They may use the reserve for deletions. */
  readonly isDeletesOnly: boolean;
  /** For deletions in watched datasets: a smaller form with gap markers in place of the log rows. It may always use the reserve. */
  readonly lean?: Items | undefined;
  /** The locks of all keys that the transaction has read or writes. */
  readonly locks: readonly HeldLocks[];
  /** Called once: without an error when the transaction is durable, checked and applied. */
  done(error?: unknown): void;
}

type Items = Pick<Submission, "operations" | "seqs" | "itemsBytes">;

/** The dependencies and options of {@link GroupCommit}. */
export interface GroupCommitOptions {
  readonly journal: Journal;
  readonly memtables: Memtables;
  /** Held for each group, so that other holders never see a group half applied. */
  readonly commitMutex: Mutex;
  readonly clock: Clock;
  readonly space: ItemStorePool;
  readonly queueBytesMax: number;
  checkCommitted(): Promise<void>;
  /** True while relaxed writes need not wait for the device. Default: never. */
  readonly mayRelax?: (() => boolean) | undefined;
  /** The newest cut that the member knows. */
  cut(): number;
  /** Called for each group after its check, before its writes become visible. It may end the store. */
  publish?(group: readonly { readonly items: Items }[]): void;
  /** Called for each key, synchronously with its insertion into the memtable. */
  onWritten?(key: Operation["key"], cut: number): void;
  /** Called for each item with a lifetime that enters the memtable. */
  onLifetime(stored: Uint8Array): void;
  /** Called once when a group has failed. */
  failed(error: unknown): void;
}

interface Queued extends EntrySize {
  readonly submission: Submission;
  /** The items to write: those of the submission, or of its `lean` form. */
  readonly items: Items;
  /** The transaction's position in the commit order, counted from 1. */
  readonly position: number;
}

interface Waiting {
  readonly submission: Submission;
  readonly wait: BlockWait;
  /** When the first wait of this transaction began. */
  readonly sinceMs: number;
}

/** Queues the transactions of one store, and commits them to its journal in groups. */
export class GroupCommit {
  readonly #options: GroupCommitOptions;
  #queue: Queued[] = [];
  #group: Queued[] = [];
  /** The journal position after the entry of the current group. */
  #groupEnd: JournalEnd = { epoch: 0n, entryCount: 0 };
  #queuedBytes = 0;
  #position = 0;
  readonly #waiters: { readonly position: number; readonly resolve: () => void }[] = [];
  /** The bytes of change-log rows that have used the reserve in an epoch. */
  #reservedRows = { epoch: 0n, sizeBytes: 0 };
  /** The last epoch in which change-log rows found no space. Its later deletions drop their rows instead of waiting. */
  #leanEpoch: bigint | undefined;
  /** The first transaction, while it waits for space without holding the commit mutex. */
  #waiting: Waiting | undefined;
  /** True if the last group overtook the waiting transaction, so that the next group may too. */
  #wasPassed = false;
  readonly #holdUp: HoldUp;
  readonly #writeBack: WriteBack;
  /** Set by {@link holdUntil}. No group begins while it is set. */
  #hold: { readonly untilMs: number; readonly over: Promise<void> } | undefined;
  /** "due" means that committing starts in a microtask, so that transactions submitted in the same tick share the first group. */
  #pumping: "no" | "due" | "running" = "no";
  #failure: unknown;
  #closed: Error | undefined;

  constructor(options: GroupCommitOptions) {
    this.#options = options;
    this.#holdUp = new HoldUp(options.clock, options.space);
    const { journal, clock, commitMutex, mayRelax = () => false } = options;
    this.#writeBack = new WriteBack({
      journal,
      clock,
      mayRelax,
      prove: () => commitMutex.run(() => this.#proveFlush()),
      failed: (error) => options.failed(error),
    });
  }

  /** The number of transactions submitted so far, which serves as a position in the commit order. */
  get position(): number {
    return this.#position;
  }

  /** The time of the wall clock before which no queued transaction is written; `-Infinity` if there is none. */
  get heldUntilMs(): number {
    return this.#hold?.untilMs ?? -Infinity;
  }

  /** Begins no group before this time of the wall clock (Z13). Setting that clock back does not prolong the wait. */
  holdUntil(untilMs: number | undefined): void {
    if (untilMs === undefined || untilMs <= this.heldUntilMs) return;
    const { clock } = this.#options;
    const waitMs = untilMs - clock.wallMs();
    if (waitMs <= 0) return;
    // One millisecond is added, because the wall clock rounds down.
    const over = sleep(clock, waitMs + 1).then(() => {
      if (this.#hold?.over === over) this.#hold = undefined;
    });
    this.#hold = { untilMs, over };
  }

  /**
   * Appends a transaction to the commit order.
   *
   * @throws {@link CommitQueueFullError} `ERR_HOLDFAST_COMMIT_QUEUE_FULL`: nothing was queued, try again later. After
   *   {@link close} it throws the error that was passed there.
   */
  submit(submission: Submission): void {
    if (this.#closed !== undefined) throw this.#closed;
    const { queueBytesMax } = this.#options;
    const { operations, itemsBytes } = submission;
    let longestValueBytes = 0;
    for (const { value } of operations) longestValueBytes = Math.max(longestValueBytes, value?.length ?? 0);
    if (this.#queuedBytes > 0 && this.#queuedBytes + submission.itemsBytes > queueBytesMax)
      throw new CommitQueueFullError(this.#queuedBytes, queueBytesMax);
    this.#position += 1;
    this.#queuedBytes += submission.itemsBytes;
    const isDeletesOnly = submission.isDeletesOnly || this.#reserveRows(submission);
    this.#queue.push({
      submission,
      items: submission,
      position: this.#position,
      itemsBytes,
      longestValueBytes,
      isDeletesOnly,
    });
    this.#waiting?.wait.wake();
    if (this.#failure !== undefined) this.fail(this.#failure);
    else if (this.#pumping === "no") {
      this.#pumping = "due";
      void DONE.then(this.playNow);
    }
  }

  /** Begins the next group without a wait for further transactions. */
  readonly playNow = (): void => {
    if (this.#pumping !== "due") return;
    this.#pumping = "running";
    this.#pump();
  };

  /**
   * Refuses new transactions; queued ones continue. A transaction that is still waiting for its locks when the store closes must not reach
   * a journal that will never be replayed.
   */
  close(error: Error): void {
    this.#closed ??= error;
    this.#writeBack.stop();
  }

  /**
   * Makes all acknowledged writes durable. A failure with unflushed entries ends the commit, so that a replay saves
   * what the page cache still has.
   */
  flush(): Promise<void> {
    const { journal } = this.#options;
    return journal
      .flush()
      .catch((error: unknown) => (journal.hasUnflushed ? this.#endWith(error) : Promise.reject(error)));
  }

  /** Removes a transaction from the queue. Returns false if it has already joined a group. */
  withdraw(submission: Submission): boolean {
    const index = this.#queue.findIndex((queued) => queued.submission === submission);
    if (index < 0) return false;
    if (this.#waiting?.submission === submission) this.#waiting.wait.abandon();
    this.#finish(this.#queue.splice(index, 1));
    return true;
  }

  /** True if every transaction is applied, withdrawn or failed. */
  get isIdle(): boolean {
    return this.#group.length + this.#queue.length === 0;
  }

  /** The writes that are submitted, and not yet in the memtable. */
  unapplied(): readonly Operation[] {
    return [...this.#group, ...this.#queue].flatMap(({ submission }) => submission.operations);
  }

  /** True if every transaction up to `position` is applied, withdrawn or failed. */
  isSettled(position: number): boolean {
    return this.#settledPosition() >= position;
  }

  /** Resolves when {@link isSettled} is true for `position`. */
  settled(position: number): Promise<void> {
    if (this.isSettled(position)) return DONE;
    return new Promise((resolve) => this.#waiters.push({ position, resolve }));
  }

  /**
   * Resolves when no group is in flight that began before the call, and a replay would give all earlier groups their final cuts (U2).
   *
   * @throws the error of a full volume, or what ended the commit.
   */
  async settleCuts(): Promise<void> {
    const { commitMutex, memtables } = this.#options;
    if (!(await commitMutex.run(() => this.#noteCut()))) await memtables.flush();
  }

  /** Fails all queued and future transactions. If a `receipt` is given, it decides the outcome of the group in flight. */
  fail(error: unknown, receipt?: Promise<Receipt>): void {
    this.#failure ??= error;
    this.#writeBack.stop();
    this.#waiting?.wait.abandon();
    this.#waiting = undefined;
    const [group, queue, end] = [this.#group, this.#queue, this.#groupEnd];
    this.#group = [];
    this.#queue = [];
    this.#finish([...group, ...queue]);
    if (receipt === undefined) answer(group, this.#failure);
    else
      receipt.then(
        (found) => answer(group, wasReplayed(found, end) ? undefined : this.#failure),
        (unknown: unknown) => answer(group, unknown),
      );
    answer(queue, this.#failure);
  }

  readonly #pump = (): void => {
    while (this.#queue.length > 0 || this.#waiting !== undefined) {
      const position = this.#position;
      const step =
        this.#hold?.over ??
        after(
          this.#options.commitMutex.runNow(this.#commitGroup),
          () => this.#waiting && this.#pause(this.#waiting, position),
        );
      if (step !== DONE) return void step.then(this.#pump, this.#stop);
    }
    this.#pumping = "no";
  };

  readonly #stop = (error: unknown): void => {
    this.#options.failed(error);
    this.fail(error);
    this.#pumping = "no";
  };

  /**
   * Sleeps while the first transaction waits for space, unless a new one was submitted after `position` or a group has
   * just overtaken it.
   */
  async #pause(waiting: Waiting, position: number): Promise<void> {
    this.#holdUp.look(waiting, () => this.#isHoldingUp());
    if (position === this.#position && !this.#wasPassed)
      await waiting.wait.pause(this.#options.clock, LOOK_AGAIN_MS);
  }

  /** True if the queue keeps a call waiting that needs no space, here or at another member. */
  #isHoldingUp(): boolean {
    return (
      this.#waiters.length > 0 ||
      this.#queue.some((queued) => this.#hasRoom(queued) || queued.submission.locks.some(isDemanded))
    );
  }

  #hasRoom(queued: Queued): boolean {
    return this.#options.memtables.hasRoom(queued, queued.submission.operations);
  }

  /**
   * Writes an entry without items if that is needed to record the last entry's final cut. False if its epoch has no
   * room for that, and must be flushed to segments instead.
   */
  async #noteCut(): Promise<boolean> {
    const { journal } = this.#options;
    if (this.#failure !== undefined) throw this.#failure;
    // A power loss must lose neither a write that belongs to a snapshot, nor the entry that excludes a write
    // from it (W26).
    if (journal.hasUnflushed) await this.flush();
    if (journal.misnumberedEpoch === undefined) return true;
    if (journal.misnumberedEpoch !== journal.epoch || !journal.hasRoom(0)) return false;
    journal.entry.begin(0);
    await journal.append(undefined, this.#options.cut()).catch(this.#endWith);
    return true;
  }

  /**
   * Writes an empty entry which records that earlier ones are durable (W23). An epoch that has ended or is full needs no
   * proof, because its items are on their way into segments.
   */
  async #proveFlush(): Promise<void> {
    const { journal } = this.#options;
    if ((this.#failure ?? this.#closed) !== undefined || !journal.lacksProof) return;
    if (journal.entryCount === 0 || !journal.hasRoom(0, journal.reserveBlocks)) return;
    journal.entry.begin(0);
    await journal.append(undefined, this.#options.cut(), "relaxed").catch(this.#endWith);
  }

  /**
   * Fails the commit queue before the mutex is released, so that the next holder cannot mistake a failed group for a
   * finished one.
   */
  readonly #endWith = (error: unknown): never => {
    this.#options.failed(error);
    this.fail(error);
    throw error;
  };

  readonly #commitGroup = (): Promise<void> => {
    if (this.#hold !== undefined) return DONE;
    this.#wasPassed = false;
    if (this.#waiting === undefined && this.#takeGroup()) return this.#write();
    return this.#makeRoom().then(() => {
      if (this.#hold !== undefined || !this.#takeGroup()) return DONE;
      this.#wasPassed = this.#waiting !== undefined;
      return this.#write();
    });
  };

  #write(): Promise<void> {
    const { journal } = this.#options;
    this.#groupEnd = { epoch: journal.epoch, entryCount: journal.entryCount + 1 };
    return after(settling(this.#appendAndCheck), this.#apply, this.#endWith);
  }

  readonly #apply = (): void => {
    const { journal, memtables } = this.#options;
    const group = this.#group;
    if (this.#failure === undefined) this.#options.publish?.(group);
    // The store may have failed meanwhile; this group has then been rejected already.
    if (this.#failure !== undefined) return;
    invariant(journal.epoch === this.#groupEnd.epoch, "a group enters the memtable of its own epoch");
    invariant(
      journal.entryCount === this.#groupEnd.entryCount,
      "a group takes effect after its entry, and before the next",
    );
    const cut = this.#options.cut();
    journal.renumber(cut);
    memtables.active.enterCut(cut);
    for (const { items } of group)
      items.operations.forEach(({ key, value }, index) => {
        memtables.active.put(key, items.seqs[index] ?? 0n, value);
        this.#options.onWritten?.(key, cut);
        if (hasLifetime(value)) this.#options.onLifetime(value);
      });
    this.#group = [];
    memtables.applied();
    this.#finish(group);
    for (const { submission } of group) submission.done();
  };

  /** The check begins when a replay would find the entry. On some devices that is before it is durable, and the two waits overlap. */
  readonly #appendAndCheck = (): Promise<void> => {
    const { journal } = this.#options;
    let before: Promise<void> | undefined;
    let checked: Promise<void> | undefined;
    const checkBefore = (): Promise<void> => (before ??= handled(journal.checkBefore()));
    // The check is awaited after the write, so that an error of the write takes precedence.
    const check = (): Promise<void> => (checked ??= handled(this.#check(checkBefore())));
    const durability = this.#writeBack.durabilityOf(this.#group);
    const appended = journal.append(() => void check(), this.#options.cut(), durability);
    // Starts the read-back a microtask after the write, so that both are in flight together. A network device is
    // excluded, because its write may wait for a new connection.
    if (appended !== DONE && journal.isLocal) void DONE.then(() => void checkBefore());
    return after(durability === "strict" ? appended : after(appended, () => this.#writeBack.wrote()), check);
  };

  /** An eviction is reported first: it would explain an overwritten journal, whose blocks may have been reused. */
  #check(before: Promise<void>): Promise<void> {
    return after(this.#options.checkCommitted(), () => before);
  }

  /** Makes room for the first queued transaction, lets it wait for space, or refuses it. */
  async #makeRoom(): Promise<void> {
    const first = this.#queue[0];
    const waiting = this.#waiting;
    const isSame = first !== undefined && first.submission === waiting?.submission;
    if (isSame && !waiting.wait.isOver && !this.#hasRoom(first)) return;
    this.#waiting = undefined;
    waiting?.wait.abandon();
    if (waiting !== undefined && !isSame) return await this.#options.memtables.giveUpRoom();
    if (first === undefined) return;
    const { submission } = first;
    const { journal, memtables } = this.#options;
    const hasRows = submission.lean !== undefined && !first.isDeletesOnly;
    if (hasRows && this.#leanEpoch === journal.epoch && !memtables.hasRoom(first, submission.operations))
      return this.#shedRows();
    try {
      if (!this.#hasRoom(first)) waiting?.wait.check();
      const sinceMs = waiting?.sinceMs ?? this.#options.clock.now();
      const wait = await memtables.makeRoom(first, submission.operations);
      // The transaction may have been cancelled meanwhile.
      if (this.#queue[0] !== first) wait?.abandon();
      else if (wait !== undefined) this.#waiting = { submission, wait, sinceMs };
      else if (waiting !== undefined) this.#holdUp.relieved();
    } catch (error) {
      if (!isShortOfSpace(error)) throw error;
      if (hasRows) {
        this.#shedRows();
        return await memtables.giveUpRoom();
      }
      const { keptDeletions } = this.#options.memtables;
      const kept = first.isDeletesOnly ? keptDeletions.suspects(submission.operations).join() : "";
      const isAlike = ({ isDeletesOnly, lean, operations }: Submission): boolean =>
        (!isDeletesOnly && lean === undefined) ||
        (kept !== "" && keptDeletions.suspects(operations).join() === kept);
      // Also refuse queued transactions that need as much space. They have waited as long, and would fail one by one.
      const refused = this.#queue
        .map((queued) => queued.submission)
        .filter(
          (other) => other === submission || (other.itemsBytes >= submission.itemsBytes && isAlike(other)),
        );
      // `withdraw` returns false for a transaction that was cancelled meanwhile.
      for (const other of refused) if (this.withdraw(other)) other.done(error);
    }
    if (this.#queue[0] !== first) await this.#options.memtables.giveUpRoom();
  }

  /** Charges the change-log rows of deletions to the reserve. Returns false if they do not fit. */
  #reserveRows({ itemsBytes, lean }: Submission): boolean {
    if (lean === undefined) return false;
    const { epoch } = this.#options.journal;
    const usedBytes = this.#reservedRows.epoch === epoch ? this.#reservedRows.sizeBytes : 0;
    const sizeBytes = usedBytes + itemsBytes - lean.itemsBytes;
    if (sizeBytes > RESERVED_ROWS_BYTES_MAX) return false;
    this.#reservedRows = { epoch, sizeBytes };
    return true;
  }

  /** Queued deletions whose change-log rows need space drop those rows, and log a gap instead (J8). */
  #shedRows(): void {
    this.#leanEpoch = this.#options.journal.epoch;
    this.#queue = this.#queue.map((queued) => {
      const { lean } = queued.submission;
      if (lean === undefined || queued.isDeletesOnly) return queued;
      return { ...queued, items: lean, itemsBytes: lean.itemsBytes, isDeletesOnly: true };
    });
  }

  /**
   * Moves the first transactions of the queue that fit one entry, or those that overtake a waiting one, into the group
   * and builds the entry. False if there is none.
   */
  #takeGroup(): boolean {
    const { journal, memtables } = this.#options;
    let count = 0;
    let size: EntrySize = { itemsBytes: 0, longestValueBytes: 0, isDeletesOnly: true };
    const add = (queued: Queued): boolean => {
      const together = {
        itemsBytes: size.itemsBytes + queued.itemsBytes,
        longestValueBytes: Math.max(size.longestValueBytes, queued.longestValueBytes),
        isDeletesOnly: size.isDeletesOnly && queued.isDeletesOnly,
      };
      if (count > 0 && together.itemsBytes > GROUP_BYTES_MAX) return false;
      if (!memtables.hasRoom(together, queued.submission.operations)) return false;
      size = together;
      count += 1;
      return true;
    };
    if (this.#waiting === undefined) {
      for (const queued of this.#queue) if (!add(queued)) break;
      this.#group = this.#queue.splice(0, count);
    } else {
      this.#group = overtakers(this.#queue, add);
      const passing = new Set(this.#group);
      if (count > 0) this.#queue = this.#queue.filter((queued) => !passing.has(queued));
    }
    journal.entry.begin(size.itemsBytes);
    for (const { items } of this.#group)
      items.operations.forEach(({ key, value }, index) =>
        journal.entry.add(key, items.seqs[index] ?? 0n, value),
      );
    return count > 0;
  }

  /** Group and queue are ordered, so everything before both their first entries is settled. */
  #settledPosition(): number {
    const next = this.#position + 1;
    return Math.min(this.#group[0]?.position ?? next, this.#queue[0]?.position ?? next) - 1;
  }

  /** Accounts for transactions that have left the group or the queue, and wakes their waiters. */
  #finish(finished: readonly Queued[]): void {
    for (const { submission } of finished) this.#queuedBytes -= submission.itemsBytes;
    if (this.#waiters.length === 0) return;
    const settled = this.#settledPosition();
    for (let index = this.#waiters.length - 1; index >= 0; index -= 1) {
      const waiter = this.#waiters[index];
      if (waiter === undefined || waiter.position > settled) continue;
      this.#waiters.splice(index, 1);
      waiter.resolve();
    }
  }
}

/** Suppresses the unhandled rejection of a promise that is awaited later, or never after another error. */
function handled(step: Promise<void>): Promise<void> {
  if (step !== DONE) step.catch(() => {});
  return step;
}

function answer(answered: readonly Queued[], error: unknown): void {
  for (const { submission } of answered) submission.done(error);
}

function isDemanded(held: HeldLocks): boolean {
  return [...held.values()].some((hold) => hold.isDemanded === true);
}
