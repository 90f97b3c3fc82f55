/*
 * Runs the transactions of a database, and retries them after a rejoin, after the volume has grown, or after room was
 * made in a dataset.
 *
 * A transaction does not enter the call order, because its body is the user's code and may wait for any later call.
 * Instead, each call of the body waits for the calls on the same keys that were made before the transaction.
 */
import {
  checkFunction,
  checkLive,
  hasCode,
  signalOf,
  type SignalOptions,
  wrongType,
} from "@holdfast/environment/internal";
import {
  ConflictError,
  type DatasetPort,
  type LifetimeOptions,
  runAttempts,
  TRANSACTION_ATTEMPTS_MAX,
  type TransactionAttempt,
  TransactionPort,
  WEIGHTS,
} from "@holdfast/item-store/internal";
import { OptionalWrites } from "@holdfast/mistakes";
import type { BoundHandle, Membership } from "@holdfast/volume-node";
import type { DatasetEncoding } from "../items/dataset-encoding.ts";
import { Tally, TallyShards } from "../limits/tally.ts";
import { noteThrownByProgram } from "../calls/call-errors.ts";
import { SHORTAGES } from "../opening/errors.ts";
import { JoinedFunctions } from "./joined-functions.ts";
import { LaterWork } from "./later-work.ts";
import { BodyTrace } from "../order/bodies.ts";
import type { CallKeys, CallLine } from "../order/call-line.ts";
import { READING, type KeyUse } from "../order/places.ts";
import { change } from "../calls/remedies.ts";
import type { Scope } from "../handle/scope.ts";
import { type KeyAccess, TransactionCalls } from "./transaction-calls.ts";
import {
  type DatasetParts,
  type ItemsParts,
  JOIN,
  type Joinable,
  type Transaction,
  type Within,
} from "./transaction-types.ts";

/** How to run a transaction. */
export interface Transacting {
  /** The approximate size of the transaction's writes, in bytes. */
  readonly sizeBytes?: number;
  readonly signal: AbortSignal | undefined;
  /**
   * Orders the calls of the transaction's body among the program's other calls. Absent for an internal transaction,
   * which runs inside a call that is already ordered.
   */
  readonly trace?: BodyTrace;
  /** The enclosing transaction's body, which waits for this transaction and may hold a reservation of keys. */
  readonly outer?: BodyTrace | undefined;
  /** True if the transaction combines several calls, each of which a watch must report. */
  readonly keepsEachWrite?: boolean;
  /** False for the steps of an accepted call, such as a migration, which too many pending calls must not stop. */
  readonly isOfProgram?: boolean;
}

/**
 * The size in bytes that is assumed for a transaction's writes when the caller gives none. The real size is known only
 * after the body has run.
 */
const USUAL_BYTES = 4096;

const OF_SAME_LOCATION = "a database or a dataset of the same location";

/** Returns the options with `ephemeral: true` replaced by the owner that stands for the handle in this membership. */
export function owned<T extends LifetimeOptions>(scope: Scope, membership: Membership, options: T): T {
  return options.ephemeral === true ? { ...options, ephemeral: scope.ownerIn(membership) } : options;
}

/** Runs a user's transaction that begins in `home`. */
export async function transact<T, R>(
  home: ItemsParts<T>,
  body: (transaction: Transaction<T>) => R | Promise<R>,
  signal: AbortSignal | undefined,
): Promise<R> {
  checkFunction("run", body);
  const { scope, line, checks } = home;
  scope.checkWritable();
  const trace = new BodyTrace(line.bodies);
  scope.begin(WEIGHTS.heavy);
  try {
    const inHome = (within: Within): R | Promise<R> =>
      checks === undefined ? body(within(home)) : checks.bodies.run(body, within(home));
    const isOfProgram = checks !== undefined;
    const result = await transactWithin(home, inHome, { signal, trace, outer: trace.outer, isOfProgram });
    trace.committed();
    return result;
  } finally {
    scope.end(WEIGHTS.heavy);
  }
}

/**
 * Runs a transaction whose body reaches datasets through `within`. The caller must register it with its scope, so that
 * `close` waits for it.
 */
export function transactWithin<R>(
  home: DatasetParts,
  body: (within: Within, attempt: TransactionAttempt) => R | Promise<R>,
  { sizeBytes = USUAL_BYTES, signal, trace, outer, keepsEachWrite = false, isOfProgram = false }: Transacting,
): Promise<R> {
  let shards: TallyShards | undefined;
  let ofBody: unknown;
  const rids: bigint[] = [];
  const inMembership = (value: DatasetPort, membership: Membership): Promise<R> => {
    // Limits how many memberships one transaction may run in: a body that blocks for long while others need its locks
    // would get its member evicted in every attempt.
    const { rid } = membership.volume.member;
    if (rids.at(-1) !== rid && rids.push(rid) > TRANSACTION_ATTEMPTS_MAX)
      return Promise.reject(new ConflictError({ attempts: TRANSACTION_ATTEMPTS_MAX }));
    return runAttempts(
      value.store,
      async (attempt) => {
        const { inner } = attempt;
        if (isOfProgram && inner.weight !== undefined) inner.weight.isOfProgram = true;
        if (keepsEachWrite) inner.keepEachWrite();
        if (outer !== undefined) inner.goAlone(outer.attempt?.reservations());
        const run = new RunOfBody({ attempt, bound: { value, membership }, home, trace });
        const runBody = (): Promise<R> => run.later.behind(() => body(run.within, attempt));
        let result: R;
        try {
          result = await (trace === undefined ? runBody() : trace.run(inner, runBody));
          if (run.writes !== undefined) await run.writes.finish();
        } catch (error) {
          if (trace !== undefined) noteThrownByProgram(error);
          throw (ofBody = error);
        }
        if (run.encodings !== undefined)
          for (const encoding of run.encodings) await encoding.beforeCommit(signal);
        if (run.tally !== undefined) {
          // A transaction that only deletes may use the volume's reserve of space. It must succeed on a full volume,
          // although it also writes the usage counters of the dataset's size limit.
          if (!run.hasPut) inner.useReserve();
          await run.tally.count((shards ??= new TallyShards(outer === undefined ? "same" : "other")));
        }
        return result;
      },
      signal,
    );
  };
  // An out-of-space error that the transaction's body threw comes from another call or database, because only the
  // commit needs space. It must not make this volume grow.
  const isForeign = (error: unknown): boolean => error === ofBody && hasCode(error, ...SHORTAGES);
  const { growth } = home.scope.shared;
  return change(home.dataset, inMembership, { kind: "write", growth, sizeBytes, signal, isForeign });
}

interface RunOptions {
  readonly attempt: TransactionAttempt;
  /** The dataset in which the transaction began, as opened under the membership in which this attempt runs. */
  readonly bound: BoundHandle<DatasetPort>;
  readonly home: DatasetParts;
  readonly trace: BodyTrace | undefined;
}

/** One attempt of a transaction's body. */
class RunOfBody {
  readonly within: Within = (parts) => this.in(parts);
  readonly later: LaterWork;
  /**
   * Collects this run's writes to datasets that have a size limit, for counting them before the commit. Undefined while
   * it has used no such dataset.
   */
  tally: Tally | undefined;
  /** True once the run has written a value, in any dataset. */
  hasPut = false;
  /** The encodings that may have to be recorded before the commit. */
  encodings: Set<DatasetEncoding> | undefined;
  /** The writes with a result. Undefined while there is none. */
  writes: OptionalWrites | undefined;
  readonly #options: RunOptions;
  #joined: JoinedFunctions | undefined;
  #writesCount = 0;

  constructor(options: RunOptions) {
    this.#options = options;
    this.later = new LaterWork(options.attempt.inner.weight);
  }

  /**
   * Returns the transaction's calls for one dataset, as the body sees them.
   * @param joined - Given if they are for a nested transaction function, which runs as a part of this transaction.
   */
  in<T>(parts: ItemsParts<T>, joined?: JoinedFunctions): Transaction<T> {
    const { bound, trace } = this.#options;
    const { scope, line, limit, encoding } = parts;
    parts.onDecodedUse?.();
    if (parts.recorded !== undefined && (parts.isGuessed === true || parts.recorded.codec.isGuessing))
      (this.encodings ??= new Set()).add(parts.recorded);
    return new TransactionCalls(this.#portOf(parts), encoding, {
      checks: trace && parts.checks,
      touch: (keys, access) => this.#touch(line, keys, access),
      storing: (options = {}) => {
        this.hasPut = true;
        return owned(scope, bound.membership, options);
      },
      optional: (write) => this.#optional(write),
      counting: () => parts.recorded?.codec.noteIncrement(),
      written: limit && (this.tally ??= new Tally(this.within)).noter(limit),
      in: (other) => this.#enter(other, joined),
      transaction: (run, options) => this.#optional(this.#join({ parts, joined }, run, options)),
    });
  }

  #portOf({ dataset: { now }, identity, durability, recorded }: DatasetParts): TransactionPort {
    const { attempt, bound } = this.#options;
    const present =
      now?.membership === bound.membership ? now.value : bound.value.beside(identity, durability);
    if (present !== now?.value) recorded?.guard(present);
    return new TransactionPort(attempt, present);
  }

  #optional<R>(write: Promise<R>): Promise<R> {
    return (this.writes ??= new OptionalWrites()).add(write);
  }

  /** Makes a call of the body wait for the earlier calls of the program on its keys. */
  #touch(line: CallLine, keys: CallKeys, access: KeyAccess): void {
    const { trace } = this.#options;
    // A call in a transaction waits only for earlier calls that are ordered in the same queue as the transaction.
    // Internal datasets, such as the ledger of a size limit, have a queue of their own.
    if (line.bodies !== trace?.bodies) return;
    if (access === "write" && trace.outer === undefined && line.places.isEmpty)
      return void (this.#writesCount += 1);
    const extent = line.extentOf(keys);
    if (access !== "write") trace.reads(extent);
    const refusal = access === "read" ? undefined : trace.outer?.refusalOf(extent);
    if (refusal !== undefined) throw refusal;
    if (access !== "read") this.#writesCount += 1;
    this.#waitForEarlier(line, { extent, kind: access === "read" ? READING : undefined });
  }

  #waitForEarlier(line: CallLine, { extent, kind }: KeyUse): void {
    const { attempt, trace } = this.#options;
    const earlier = trace && line.places.before(trace.stamp, { extent, kind, origin: trace.outer?.origin });
    if (earlier !== undefined) attempt.waitFor(earlier);
  }

  async #join<T, R>(
    { parts, joined }: { readonly parts: ItemsParts<T>; readonly joined: JoinedFunctions | undefined },
    body: (transaction: Transaction<T>) => R | Promise<R>,
    options: SignalOptions | undefined,
  ): Promise<R> {
    checkFunction("run", body);
    const signal = signalOf(options);
    const { later } = this;
    later.checkOpen();
    const countWrites = (): number => this.#writesCount + later.count;
    let isPartial = false;
    const outcome = (joined ?? (this.#joined ??= new JoinedFunctions())).run(async (inner) => {
      checkLive(signal, "the transaction");
      const [before, calls] = [countWrites(), this.in(parts, inner)];
      try {
        const result = await (parts.checks === undefined
          ? body(calls)
          : parts.checks.bodies.run(body, calls));
        checkLive(signal, "the transaction");
        return result;
      } catch (error) {
        isPartial = countWrites() > before;
        throw error;
      }
    });
    // The transaction waits for this nested function through a separate promise, so that `outcome` has only one
    // handler. Only then does V8's async stack trace show the awaiting functions, which `JoinedFunctions` looks for.
    const ended = Promise.withResolvers<void>();
    later.extendBody(ended.promise);
    try {
      return await outcome;
    } catch (error) {
      // A nested transaction function that threw after writing fails the whole transaction, because its writes cannot
      // be undone separately.
      if (isPartial) ended.reject(error);
      throw error;
    } finally {
      ended.resolve();
    }
  }

  #enter<Calls>(other: Joinable<Calls>, joined: JoinedFunctions | undefined): Calls {
    if (!(JOIN in Object(other))) throw wrongType("dataset", OF_SAME_LOCATION, other);
    const { scope } = this.#options.home;
    return other[JOIN]({
      in: (parts, handle) => {
        if (parts.scope.shared !== scope.shared) throw wrongType("dataset", OF_SAME_LOCATION, handle);
        // A dataset of another handle can join only while that handle is open. The transaction's own handle needs no
        // check, because closing it waits for the transaction.
        if (parts.scope !== scope) parts.scope.check();
        return this.in(parts, joined);
      },
      afterWrites: ({ line }) => this.#waitForEarlier(line, { extent: line.extentOf({}), kind: READING }),
      enclose: (parts, keys, call) => {
        this.#touch(parts.line, keys, "write");
        this.hasPut = true;
        this.#portOf(parts).enclose(call);
      },
      later: this.later,
    });
  }
}
