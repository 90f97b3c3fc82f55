/*
 * The writes of one dataset. Each enters the call order, and stays there until its outcome is final.
 *
 * Writes that wait at one key share a commit. Puts and deletions share a batch, and other writes that must read first
 * share a transaction; a watch still sees each of them. Increments share an operation. Puts or deletions that begin
 * together under one lock share a batch too. In a dataset with a limit, each write is a transaction with the ledger, so
 * all writes of a handle share one.
 *
 * A write from the body of a transaction that is being retried shares nothing, because the others may wait for the keys
 * that this transaction has reserved.
 */
import { isUtf8 } from "node:buffer";
import {
  CancelledError,
  type Gathering,
  hasCode,
  HoldfastError,
  isRangeError,
  isTypeError,
  KIB,
  ownBytes,
  SEALED_BYTES_MIN,
  sealedBytes,
  settling,
  utf8,
} from "@holdfast/environment/internal";
import {
  type Bytes,
  type Change,
  CommitQueueFullError,
  type Counted,
  type DatasetPort,
  type DatasetScanOptions,
  deletedRangeOf,
  deleteRange,
  type ItemLifetime,
  type ItemRangeOptions,
  type Pages,
  pagesOf,
  type PutOptions,
  WEIGHT_BYTES,
  WEIGHTS,
  writeChanges,
} from "@holdfast/item-store/internal";
import {
  checkStep,
  type Codec,
  type Expected,
  incrementTogether,
  writeByLane,
} from "@holdfast/datasets/internal";
import { ReadOnlyError } from "@holdfast/member";
import { memoryBudget, RUNNING_CALLS_MAX } from "@holdfast/memory-budget";
import type { Work } from "@holdfast/volume-node";
import { SHORTAGES } from "../opening/errors.ts";
import { LastingScan } from "./lasting-scan.ts";
import type { SetOptions } from "../calls/options.ts";
import { type CallKeys, type LinedWrite, WriteQueues } from "../order/call-line.ts";
import { change } from "../calls/remedies.ts";
import { owned, type Transacting, transactWithin } from "../transactions/transaction.ts";
import type { DatasetParts, ItemsParts, Transaction, Within } from "../transactions/transaction-types.ts";

/** A change with a text key. */
export interface TextChange extends Change {
  readonly key: string;
}

/** A counter, and how long it will live. */
export interface TimedCount extends ItemLifetime {
  readonly value: number;
}

/** A counter that has a lifetime. */
export interface ExpiringCount extends TimedCount {
  /** The milliseconds until the counter expires. */
  readonly expiresMs: number;
  /** When the counter expires, in milliseconds since 1970. */
  readonly expiresAtMs: number;
}

/** One write that is queued for a shared commit. */
interface QueuedWrite {
  readonly parts: DatasetParts;
  readonly sizeBytes: number;
  /** Its weight among the pending calls. */
  readonly weight: number;
  /** True if the write only deletes, so that a full volume accepts it. */
  readonly isDeletion: boolean;
  /** True if the write is an increment. Of the increments that share a commit, a watch sees only the last. */
  readonly isCounting?: boolean;
  /** Applies the write within a transaction. */
  apply(within: Within): unknown;
}

/** A write that reads nothing. */
interface BlindWrite extends QueuedWrite {
  readonly changes: readonly TextChange[];
  /** True if its values were encoded before the handle knew the record of the encoding. */
  readonly isGuessed: boolean;
  /** The parts of its handle for values that are encoded already. */
  readonly encoded: ItemsParts<Bytes>;
}

/** An increment. */
interface QueuedIncrement extends Pick<QueuedWrite, "parts" | "sizeBytes" | "weight" | "isDeletion"> {
  readonly key: string;
  readonly by: number;
  readonly life: PutOptions;
  /** True if the increment resolves with the counter's lifetime as well as its value. */
  readonly isTimed: boolean;
  /** True if it was called before the handle knew the record of the encoding. */
  readonly isGuessed: boolean;
}

/**
 * The approximate size of an item without its value. The next constant adds the rows that record the item in the ledger
 * of a size limit.
 */
const ITEM_BYTES = 64;
const COUNTED_ITEM_BYTES = 512;

/** Writes share a commit up to this size. The server would not execute a much larger one on behalf of a member. */
const SHARED_BYTES_MAX = 128 * KIB;

/**
 * A dummy value of 4 KiB that stands in for a stored value of unknown size. It limits how many writes with such values
 * share a commit.
 */
const ASSUMED_VALUE: Bytes = " ".repeat(4 * KIB);

/** A codec that passes bytes through unchanged, for values that are already encoded and copied. */
const AS_ENCODED: Codec<Bytes> = { encode: (value) => value, decode: (bytes) => bytes };

const BATCHES: Gathering<BlindWrite> = gatheringOf(commitBatch, "in-turn");
const INCREMENTS: Gathering<QueuedIncrement> = gatheringOf(commitIncrements, "in-turn");
const TRANSACTIONS: Gathering<QueuedWrite> = gatheringOf(commitTransaction);

/** The write queues that all handles of one membership share. */
class SharedQueues {
  readonly batches: WriteQueues<BlindWrite> = new WriteQueues(BATCHES, "by-key");
  readonly increments: WriteQueues<QueuedIncrement> = new WriteQueues(INCREMENTS, "by-key");
  readonly transactions: WriteQueues<QueuedWrite> = new WriteQueues(TRANSACTIONS, "by-key");
  readonly budget: ReturnType<typeof memoryBudget> = memoryBudget();
  waitingBytes = 0;
}

const queuesOfVolumes: WeakMap<object, SharedQueues> = new WeakMap();

/**
 * Executes the writes of one handle. Arguments must be validated already. A method may throw synchronously instead of
 * rejecting.
 */
export class Writes<T> {
  readonly #parts: ItemsParts<T>;
  readonly #encoded: ItemsParts<Bytes>;
  readonly #shared: SharedQueues;
  /** In a dataset with a size limit, all writes go through this one queue. */
  readonly #counted: WriteQueues<QueuedWrite> | undefined;
  readonly #itemBytes: number;
  readonly #obstacle: () => string | undefined;
  #quick: WriteQueues<QueuedWrite> | undefined;

  constructor(parts: ItemsParts<T>) {
    const { scope, dataset, limit } = parts;
    this.#parts = parts;
    this.#encoded = { ...parts, encoding: AS_ENCODED };
    this.#shared = queuesOfVolumes.getOrInsertComputed(scope.shared, () => new SharedQueues());
    this.#counted = limit && new WriteQueues(TRANSACTIONS, "one");
    this.#itemBytes = limit === undefined ? ITEM_BYTES : COUNTED_ITEM_BYTES;
    this.#obstacle = () => dataset.now && dataset.now.value.live?.obstacle();
  }

  put(key: string, encoded: Bytes, options: PutOptions | undefined): Promise<void> {
    const value = ownValueOf(encoded);
    // Destructuring options is slow, and most puts have none.
    if (options === undefined) return this.#blind([{ key, value }], undefined);
    const { signal, keepLifetime, ...life } = options;
    if (keepLifetime === true)
      return this.#conditional(key, { value, signal }, (items) =>
        items.put(key, value, lifeOf({ ...life, keepLifetime })),
      );
    return this.#blind([{ ...life, key, value }], signal);
  }

  delete(key: string, signal: AbortSignal | undefined): Promise<void> {
    return this.#blind([{ key }], signal);
  }

  /**
   * Applies changes atomically. Each value must have been copied by {@link ownValueOf} before the next was encoded,
   * because a codec may reuse its array.
   */
  batch(changes: readonly TextChange[], signal: AbortSignal | undefined): Promise<void> {
    return this.#blind(changes, signal);
  }

  compareAndSet(
    key: string,
    { expected, encoded }: { readonly expected: Expected | undefined; readonly encoded: Bytes | undefined },
    { signal, ...life }: PutOptions = {},
  ): Promise<boolean> {
    const value = encoded === undefined ? undefined : ownValueOf(encoded);
    return this.#conditional(key, { value, signal }, async (items) => {
      const found = await items.get(key);
      const stored = found === undefined ? undefined : encodeValue(found);
      const isExpected = expected?.isMetBy(stored) ?? stored === undefined;
      if (isExpected && value !== undefined) items.put(key, value, lifeOf(life));
      else if (isExpected && found !== undefined) items.delete(key);
      return isExpected;
    });
  }

  increment(key: string, by: number = 1, { signal, ...life }: PutOptions = {}): Promise<number> {
    if (this.#forced !== undefined)
      return this.update([key], (items) => items.increment(key, by, lifeOf(life)), {
        isCounting: true,
        signal,
      });
    return this.#count({ key, by, life, isTimed: false }, signal);
  }

  incrementTimed(key: string, by: number | undefined, { signal, ...life }: PutOptions): Promise<TimedCount> {
    if (this.#forced === undefined)
      return this.#count({ key, by: by === undefined ? 1 : by, life, isTimed: true }, signal);
    const count = async (items: Transaction<T>): Promise<TimedCount> => {
      const value = await items.increment(key, by, lifeOf(life));
      // A counter that is created with an expiry in the past has already expired.
      const ended = { expiresMs: 0, expiresAtMs: life.expiresAtMs, ephemeral: false };
      return { value, ...((await items.lifetime(key)) ?? ended) };
    };
    return this.update([key], count, { isCounting: true, signal });
  }

  /** Changes an item's lifetime. The value is written again too, because both are stored in one row. */
  setLifetime(key: string, { signal, ...life }: PutOptions = {}): Promise<boolean> {
    return this.#conditional(key, { value: ASSUMED_VALUE, signal }, async (items) => {
      const found = await items.get(key);
      if (found !== undefined) items.put(key, found, lifeOf(life));
      return found !== undefined;
    });
  }

  /** Reads and writes in one step, in the order of the calls on `keys`. `update` may run several times. */
  update<R>(
    keys: readonly string[],
    update: (items: Transaction<T>) => R | Promise<R>,
    { sizeBytes = 0, isDeletion = false, isCounting = false, isQuick = false, signal }: Updating,
  ): Promise<R> {
    const step = this.#stepOf(this.#itemBytes + sizeBytes, isDeletion, (within) =>
      update(within(this.#parts)),
    );
    const queues = isQuick
      ? (this.#quick ??= new WriteQueues(TRANSACTIONS, "one"))
      : this.#shared.transactions;
    const weight =
      (isQuick ? WEIGHTS.usual : WEIGHTS.heavy) +
      WEIGHTS.change * Math.max(0, keys.length - 1) +
      Math.floor(sizeBytes / WEIGHT_BYTES);
    return this.#enter(keys, this.#forced ?? queues, { ...step, weight, isCounting }, signal);
  }

  /**
   * Deletes a range in many batches. Each has a known outcome, so the call continues after a rejoin and still returns
   * an exact count.
   */
  deleteRange(given: ItemRangeOptions): Promise<number> {
    const options = deletedRangeOf(given);
    const { dataset } = this.#parts;
    const pages = (scan: DatasetScanOptions): Pages => pagesOf(new LastingScan({ dataset }, scan, "omitted"));
    const batch = (changes: readonly Change[]): Promise<void> => this.#deletePage(changes, options.signal);
    return this.alone(options, () => deleteRange(options, pages, batch), options.signal);
  }

  /** Runs a write with exclusive access to its keys. `textLength` is the length of its value, if that is text. */
  alone<R>(
    keys: CallKeys,
    work: () => Promise<R>,
    signal: AbortSignal | undefined,
    textLength = 0,
  ): Promise<R> {
    const { scope, line } = this.#parts;
    const cancelling = { signal, obstacle: this.#obstacle, settled: () => this.#settled() };
    const { shared } = scope;
    const inTurn = (): Promise<R> =>
      shared.callsCount < RUNNING_CALLS_MAX.commits || line.bodies.calling !== undefined
        ? work()
        : shared.commitTurns.run(work, signal);
    const weight = WEIGHTS.usual + WEIGHTS.character * textLength;
    return this.#refusal(keys) ?? scope.call(() => line.alone(keys, inTurn, cancelling), weight);
  }

  /**
   * The queue for writes that must run as transactions, or undefined for an ordinary write. They must if the dataset
   * has a size limit, or if the caller is the body of another transaction that is being retried.
   */
  get #forced(): WriteQueues<QueuedWrite> | undefined {
    const outer = this.#parts.line.bodies.calling;
    if (outer === undefined) return this.#counted;
    const nested = gatheringOf<QueuedWrite>((steps, signal) => commitTransaction(steps, signal, { outer }));
    return new WriteQueues(nested, "by-key");
  }

  /**
   * Resolves when the dataset's earlier writes have settled. If the dataset has a size limit, it queues an empty write
   * and waits for that.
   */
  #settled(): Promise<unknown> {
    if (this.#counted === undefined) return settled(this.#parts);
    const step = this.#stepOf(0, true, () => undefined);
    return Promise.allSettled([this.#parts.line.write([], this.#counted, { step, sizeBytes: 0 })]);
  }

  #count<R>(
    { key, by, life, isTimed }: Pick<QueuedIncrement, "key" | "by" | "life" | "isTimed">,
    signal: AbortSignal | undefined,
  ): Promise<R> {
    checkStep("by", by);
    const codec = this.#parts.recorded?.codec;
    codec?.noteIncrement();
    const step = {
      parts: this.#parts,
      sizeBytes: ITEM_BYTES,
      weight: WEIGHTS.change,
      isDeletion: false,
      key,
      by,
      life,
      isTimed,
      isGuessed: codec?.isGuessing === true,
    };
    return this.#enter([key], this.#shared.increments, step, signal);
  }

  #blind(changes: readonly TextChange[], signal: AbortSignal | undefined): Promise<void> {
    const keys = changes.map(({ key }) => key);
    const step = this.#blindStepOf(changes);
    const forced = this.#forced;
    if (forced !== undefined) return this.#enter(keys, forced, step, signal);
    // A write that can be cancelled is not batched with writes to other keys, so that the store can still withdraw it.
    const affinity = signal === undefined ? affinityOf(keys, step) : undefined;
    return this.#enter(keys, this.#shared.batches, step, signal, affinity);
  }

  /**
   * Runs a conditional write, which reads the stored value and may write it back. That value's size is unknown, so the
   * write gets a commit of its own, unless the dataset's writes must all go through one queue.
   */
  #conditional<R>(
    key: string,
    { value, signal }: { readonly value: Bytes | undefined; readonly signal: AbortSignal | undefined },
    write: (items: Transaction<Bytes>) => R | Promise<R>,
  ): Promise<R> {
    const sizeBytes = this.#itemBytes + (value?.length ?? 0);
    const encoded = this.#encodedOf(this.#parts.recorded?.codec.isGuessing === true);
    const step = this.#stepOf(sizeBytes, value === undefined, (within) => write(within(encoded)));
    const forced = this.#forced;
    if (forced !== undefined) return this.#enter([key], forced, step, signal);
    // The cast is safe: the result of a step is that of its `apply`.
    return this.alone(
      [key],
      async () => (await commitTransaction([step], signal))[0] as R,
      signal,
      typeof value === "string" ? value.length : 0,
    );
  }

  /**
   * Deletes one page of keys for `deleteRange`. It does not queue behind other calls, because `deleteRange` already has
   * exclusive access to the range.
   */
  async #deletePage(page: readonly Change[], signal: AbortSignal | undefined): Promise<void> {
    const queues = this.#forced;
    // The page is deleted by a plain batch, unless it must run as a transaction. Without a size limit, a page with a
    // key that is not UTF-8 takes the batch too, because a transaction accepts only text keys.
    if (
      queues === undefined ||
      (this.#counted === undefined && !page.every(({ key }) => isUtf8(encodeValue(key))))
    ) {
      const step = { parts: this.#parts, sizeBytes: page.length * ITEM_BYTES };
      return await commitWrite(step, (port) => writeChanges(port, page, signal), signal);
    }
    const changes = page.map(({ key }) => ({ key: utf8.decode(encodeValue(key)) }));
    const step = this.#blindStepOf(changes);
    await this.#parts.line.write([], queues, { step, sizeBytes: step.sizeBytes, signal });
  }

  #blindStepOf(changes: readonly TextChange[]): BlindWrite {
    let [sizeBytes, isDeletion] = [0, true];
    let weight = 0;
    for (const { value } of changes) {
      weight += WEIGHTS.change + (typeof value === "string" ? WEIGHTS.character * value.length : 0);
      sizeBytes += this.#itemBytes + (value?.length ?? 0);
      isDeletion &&= value === undefined;
    }
    const isGuessed = !isDeletion && this.#parts.recorded?.codec.isGuessing === true;
    const encoded = this.#encodedOf(isGuessed);
    return {
      parts: this.#parts,
      sizeBytes,
      weight,
      isDeletion,
      apply: applyBlind,
      changes,
      isGuessed,
      encoded,
    };
  }

  #encodedOf(isGuessed: boolean): ItemsParts<Bytes> {
    return isGuessed ? { ...this.#encoded, isGuessed } : this.#encoded;
  }

  #stepOf(sizeBytes: number, isDeletion: boolean, apply: QueuedWrite["apply"]): QueuedWrite {
    return {
      parts: this.#parts,
      sizeBytes,
      weight: WEIGHTS.usual + Math.floor(sizeBytes / WEIGHT_BYTES),
      isDeletion,
      apply,
    };
  }

  #enter<S extends Pick<QueuedWrite, "sizeBytes" | "weight">, R>(
    keys: readonly string[],
    queues: WriteQueues<S>,
    step: S,
    signal: AbortSignal | undefined,
    affinity?: number,
  ): Promise<R> {
    const refusal = this.#refusal(keys);
    if (refusal !== undefined) return refusal;
    const [{ scope, line }, shared, { sizeBytes }] = [this.#parts, this.#shared, step];
    const bytesMax = shared.budget.take(sizeBytes).waitingBytes;
    if (shared.waitingBytes > 0 && shared.waitingBytes + sizeBytes > bytesMax)
      return Promise.reject(new CommitQueueFullError(shared.waitingBytes, bytesMax));
    // A write is cheap only if it shares a commit: by its affinity, or behind an earlier write of its keys.
    const isAlone = affinity === undefined && (signal !== undefined || line.isReadable(keys));
    const weight = isAlone ? Math.max(step.weight, WEIGHTS.usual) : step.weight;
    try {
      scope.begin(weight);
    } catch (error) {
      return Promise.reject(error);
    }
    shared.waitingBytes += sizeBytes;
    const write = {
      step,
      sizeBytes,
      signal,
      obstacle: this.#obstacle,
      affinity,
      weight,
      onAnswered: this.#onAnswered,
    };
    // The cast is safe: a queued write resolves with the result of its `apply` function, which is an `R`.
    return line.write(keys, queues, write) as Promise<R>;
  }

  readonly #onAnswered = ({ sizeBytes, weight }: LinedWrite<unknown>): void => {
    this.#shared.waitingBytes -= sizeBytes;
    this.#parts.scope.end(weight);
  };

  #refusal(keys: CallKeys): Promise<never> | undefined {
    const { line, scope } = this.#parts;
    return scope.isReadOnly ? Promise.reject(new ReadOnlyError()) : line.refusal(keys);
  }
}

/** Facts about a read-modify-write, which decide how it shares a commit with other writes. */
export interface Updating {
  /** The approximate size of the written value. */
  readonly sizeBytes?: number;
  /** True if the update only deletes. */
  readonly isDeletion?: boolean;
  /** True if the update only changes a counter. A watch then sees only the last of the updates that share a commit. */
  readonly isCounting?: boolean;
  /** True if the update waits for no code of the program. All such updates of a handle share commits, whatever their keys. */
  readonly isQuick?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Groups single-key writes by their first character, which determines their lock. Deletions are grouped separately, so
 * that they never wait for space with a put.
 */
function affinityOf(keys: readonly string[], { isDeletion }: QueuedWrite): number | undefined {
  const first = keys.length === 1 ? keys[0]?.codePointAt(0) : undefined;
  return first === undefined ? undefined : 2 * first + Number(isDeletion);
}

/** All blind writes share this method, because a closure for each would take a tenth of its heap. */
function applyBlind(this: BlindWrite, within: Within): void {
  const items = within(this.encoded);
  for (const { key, value, ...life } of this.changes)
    if (value === undefined) items.delete(key);
    else items.put(key, value, lifeOf(life));
}

function commitBatch(steps: readonly BlindWrite[], signal: AbortSignal | undefined): Promise<void> {
  const [first] = steps;
  if (first === undefined) return Promise.resolve();
  const recording = recordingOf(steps, signal);
  if (recording !== undefined) return recording.then(() => commitBatch(steps, signal));
  const write: Work<DatasetPort, Promise<void>> = (port, membership) => {
    const all: Change[] = [];
    for (const { parts, changes } of steps)
      for (const each of changes) all.push(owned(parts.scope, membership, each));
    const otherwise = (): Promise<void> =>
      settling(() =>
        port.write(
          all.map((change) => port.operationOf(change)),
          signal,
        ),
      );
    // A cancellable write avoids the fast path (lane), from which the store cannot withdraw it.
    return signal === undefined ? writeByLane(port, all, otherwise) : otherwise();
  };
  if (steps.length === 1) return commitWrite(first, write, signal);
  return commitWrite(
    { parts: (steps.find(isStrict) ?? first).parts, sizeBytes: sizeOf(steps) },
    write,
    signal,
  );
}

/** The record of the first encoding that these steps must wait for. Undefined if they may be committed. */
function recordingOf(
  steps: readonly Pick<BlindWrite, "parts" | "isGuessed">[],
  signal: AbortSignal | undefined,
): Promise<void> | undefined {
  for (const { parts, isGuessed } of steps) {
    const recording = isGuessed ? parts.recorded?.beforeCommit(signal) : undefined;
    if (recording !== undefined) return recording;
  }
  return undefined;
}

async function commitTransaction(
  steps: readonly QueuedWrite[],
  signal: AbortSignal | undefined,
  { outer }: Pick<Transacting, "outer"> = {},
): Promise<readonly unknown[]> {
  const [first] = steps;
  if (first === undefined) return [];
  const body = async (within: Within): Promise<unknown[]> => {
    const results: unknown[] = [];
    for (const step of steps) results.push(await step.apply(within));
    return results;
  };
  const keepsEachWrite = steps.some(({ isCounting }) => isCounting !== true);
  return await transactWithin(first.parts, body, {
    sizeBytes: sizeOf(steps),
    signal,
    outer,
    keepsEachWrite,
  });
}

/** Commits several increments, which all have the same key. */
async function commitIncrements(
  steps: readonly QueuedIncrement[],
  signal: AbortSignal | undefined,
): Promise<readonly unknown[]> {
  const [first] = steps;
  if (first === undefined) return [];
  const recording = recordingOf(steps, signal);
  if (recording !== undefined) return await recording.then(() => commitIncrements(steps, signal));
  const { outcomes, lifetime } = await commitWrite(
    steps.length === 1 ? first : (steps.find(isStrict) ?? first),
    (dataset, membership) => {
      const increments = steps.map(({ parts, by, life }) => ({
        by,
        options: owned(parts.scope, membership, life),
      }));
      return incrementTogether(dataset, first.key, increments, signal);
    },
    signal,
  );
  return outcomes.map((outcome, index) => {
    if (typeof outcome !== "number") return Promise.reject(outcome);
    return steps[index]?.isTimed === true
      ? timedCountOf(outcome, lifetime, first.parts.scope.shared.wallMs())
      : outcome;
  });
}

/**
 * Returns a counter's value with its remaining lifetime, which is 0 if the counter was created with an expiry in the
 * past.
 */
function timedCountOf(value: number, lifetime: Counted["lifetime"], nowMs: number): TimedCount {
  const { endMs = Infinity, owner } = lifetime ?? {};
  const ephemeral = owner !== undefined;
  if (endMs === Infinity) return { value, ephemeral };
  return { value, expiresMs: Math.max(0, Math.ceil(endMs - nowMs)), expiresAtMs: endMs, ephemeral };
}

/**
 * True for a write through a handle with strict durability. A shared commit is strict if any of its writes is (W22 in
 * docs/internals/protocols/durability.md).
 */
function isStrict({ parts }: Pick<QueuedWrite, "parts">): boolean {
  return parts.durability === "strict";
}

function commitWrite<R>(
  { parts, sizeBytes }: Pick<QueuedWrite, "parts" | "sizeBytes">,
  work: Work<DatasetPort, Promise<R>>,
  signal: AbortSignal | undefined,
): Promise<R> {
  const { growth } = parts.scope.shared;
  return change(parts.dataset, work, { kind: "write", growth, sizeBytes, signal });
}

/**
 * Builds a gatherer's settings from its commit function. After a cancelled commit the next batch waits until the
 * outcome is final, because the store may still apply the cancelled writes.
 *
 * @param start - "in-turn" makes the commits take turns in a crowd. It is only for those that never wait for the program.
 */
function gatheringOf<S extends Pick<QueuedWrite, "parts" | "isDeletion">>(
  commit: Gathering<S>["commit"],
  start: "at-once" | "in-turn" = "at-once",
): Gathering<S> {
  const commitOrSettle: typeof commit = (steps, signal) =>
    commit(steps, signal).catch(async (error: unknown) => {
      if (error instanceof CancelledError && steps[0] !== undefined) await settled(steps[0].parts);
      throw error;
    });
  return {
    commit(steps, signal) {
      const [run, shared] = [signal === undefined ? commit : commitOrSettle, steps[0]?.parts.scope.shared];
      return start === "at-once" || shared === undefined || shared.callsCount < RUNNING_CALLS_MAX.commits
        ? run(steps, signal)
        : shared.commitTurns.run(() => run(steps, signal), signal);
    },
    maySplit,
    bytesMax: SHARED_BYTES_MAX,
  };
}

/**
 * Waits until the dataset's writes in flight have settled. Between two memberships it returns at once, because the next
 * membership begins only after they have.
 */
async function settled({ dataset: { now } }: DatasetParts): Promise<void> {
  if (now !== undefined) await now.value.live?.settled();
}

export function maySplit(error: unknown, steps: readonly Pick<QueuedWrite, "isDeletion">[]): boolean {
  if (!(error instanceof HoldfastError)) return isTypeError(error) || isRangeError(error);
  // When a shared commit fails for lack of space, its writes are retried separately only if it mixes deletions, which
  // could succeed alone, with other writes. Each such failure is slow.
  if (hasCode(error, ...SHORTAGES)) return new Set(steps.map(({ isDeletion }) => isDeletion)).size > 1;
  return !(error instanceof CancelledError) && ["usage", "conflict"].includes(error.category);
}

function sizeOf(steps: readonly QueuedWrite[]): number {
  return steps.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function lifeOf(options: PutOptions): SetOptions {
  // The cast is safe: the dataset's handle has checked that `ephemeral` is true or false.
  return options as SetOptions;
}

function encodeValue(value: Bytes): Uint8Array {
  return typeof value === "string" ? ownBytes("value", value) : value;
}

/**
 * Copies bytes, because the write begins later and a codec may reuse its array. A long text becomes bytes at once, which
 * lie outside the heap: the limit of waiting writes may be larger than that.
 */
export function ownValueOf(value: Bytes): Bytes {
  return typeof value === "string" && value.length < SEALED_BYTES_MIN ? value : sealedBytes("value", value);
}
