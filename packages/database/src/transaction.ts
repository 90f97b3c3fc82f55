/* Transactions of a database. */
import {
  checkFunction,
  checkLive,
  deferred,
  hasCode,
  type SignalOptions,
  wrongType,
} from "@holdfast/environment/internal";
import {
  ConflictError,
  type Dataset,
  datasetBeside,
  EncodedDataset,
  type LifetimeOptions,
  TRANSACTION_ATTEMPTS_MAX,
  type VolumeTransaction,
  withDurability,
} from "@holdfast/item-store/internal";
import type { Membership, BoundHandle } from "@holdfast/volume-node/light";
import { TallyLanes, Tally } from "./limits/tally.ts";
import { countOptionsOf, keyOf, keysOf, setOptionsOf } from "./arguments.ts";
import { noteThrownByProgram } from "./calls/call-errors.ts";
import { SHORTAGES } from "./errors.ts";
import { JoinedFunctions } from "./joined-functions.ts";
import { LaterWork } from "./later-work.ts";
import { onlySignal, rangeOf } from "./options.ts";
import type { BodyTrace } from "./order/bodies.ts";
import { change } from "./remedies.ts";
import { keysOfScan, pageOf, UNREAD } from "./scan-of.ts";
import type { Scope } from "./scope.ts";
import { TransactionOrder } from "./transaction-order.ts";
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
  /** The approximate size of the writes. */
  readonly sizeBytes?: number;
  readonly signal: AbortSignal | undefined;
  /** Absent for an internal transaction, whose surrounding call is already ordered. */
  readonly order?: TransactionOrder;
  /** The enclosing transaction's body, which waits for this transaction and may hold a reservation of keys. */
  readonly outer?: BodyTrace | undefined;
  /** True if the transaction combines several calls, each of which a watch must report. */
  readonly keepsEachWrite?: boolean;
}

/** The assumed size of a transaction. The real size is known only afterwards. */
const USUAL_BYTES = 4096;

const OF_SAME_LOCATION = "a database or a dataset of the same location";

/** The key of a hidden method of a transaction. A symbol keeps that method out of the interface that users see. */
const USE_RESERVE: unique symbol = Symbol("use reserve");

interface OwnTransaction<T> extends Transaction<T> {
  readonly [USE_RESERVE]?: (() => void) | undefined;
}

/** Lets a transaction commit on a full database, as deletions do. Its writes must not make the data larger. */
export function useReserve(transaction: OwnTransaction<unknown>): void {
  transaction[USE_RESERVE]?.();
}

/** The same options, with the handle as the owner of an ephemeral item. */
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
  const order = new TransactionOrder(line);
  const { outer } = order.trace;
  scope.begin();
  try {
    const run = (within: Within): R | Promise<R> =>
      checks === undefined ? body(within(home)) : checks.bodies.run(body, within(home));
    const result = await transactWithin(home, run, { signal, order, outer });
    order.trace.committed();
    return result;
  } finally {
    scope.end();
  }
}

/**
 * Runs a transaction whose body reaches datasets through `within`. The caller must register it with its scope, so that
 * `close` waits for it.
 */
export function transactWithin<R>(
  home: DatasetParts,
  body: (within: Within) => R | Promise<R>,
  { sizeBytes = USUAL_BYTES, signal, order, outer, keepsEachWrite = false }: Transacting,
): Promise<R> {
  let lanes: TallyLanes | undefined;
  let ofBody: unknown;
  const rids: bigint[] = [];
  const attempt = (value: Dataset, membership: Membership): Promise<R> => {
    // Limits the rejoins: a body that blocks for long while others need its locks would be evicted in every attempt.
    const { rid } = membership.volume;
    if (rids.at(-1) !== rid && rids.push(rid) > TRANSACTION_ATTEMPTS_MAX)
      return Promise.reject(new ConflictError(TRANSACTION_ATTEMPTS_MAX));
    return membership.volume.transaction(async (inner) => {
      if (keepsEachWrite) inner.keepEachWrite?.();
      if (outer !== undefined) inner.goAlone?.(outer.attempt?.reservations?.());
      const run = new Run({ inner, bound: { value, membership }, home, order });
      const runBody = (): Promise<R> => run.later.behind(() => body(run.within));
      let result: R;
      try {
        result = await (order === undefined ? runBody() : order.trace.run(inner, runBody));
      } catch (error) {
        if (order !== undefined) noteThrownByProgram(error);
        throw (ofBody = error);
      }
      if (run.tally !== undefined) {
        // A transaction that only deletes must succeed on a full volume, although it also writes the ledger's counters.
        if (!run.hasPut) inner.useReserve?.();
        await run.tally.count((lanes ??= new TallyLanes(outer === undefined ? "same" : "other")));
      }
      return result;
    }, signal);
  };
  // Only the commit needs space. If the body throws an out-of-space error, that comes from another call or database.
  const isForeign = (error: unknown): boolean => error === ofBody && hasCode(error, ...SHORTAGES);
  const { growth } = home.scope.shared;
  return change(home.dataset, attempt, { kind: "write", growth, sizeBytes, signal, isForeign });
}

interface RunOptions {
  readonly inner: VolumeTransaction;
  /** The dataset `home` under the membership of this run. */
  readonly bound: BoundHandle<Dataset>;
  readonly home: DatasetParts;
  readonly order: TransactionOrder | undefined;
}

/** One attempt of a transaction's body. */
class Run {
  readonly within: Within = (parts) => this.in(parts);
  readonly later: LaterWork = new LaterWork();
  /** Undefined while the run has used no dataset with a limit. */
  tally: Tally | undefined;
  /** True once the run has written a value, in any dataset. */
  hasPut = false;
  readonly #options: RunOptions;
  #joined: JoinedFunctions | undefined;

  constructor(options: RunOptions) {
    this.#options = options;
  }

  /** @param joined - Given for the view of a function that has joined the transaction. */
  in<T>(parts: ItemsParts<T>, joined?: JoinedFunctions): Transaction<T> {
    const { inner, bound, order } = this.#options;
    const { dataset, identity, limit } = parts;
    const { now } = dataset;
    parts.onDecodedUse?.();
    const present =
      now?.membership === bound.membership
        ? now.value
        : withDurability(datasetBeside(bound.value, identity), parts.durability);
    const calls = this.#callsOf(present, parts, joined);
    const counted =
      limit === undefined ? calls : (this.tally ??= new Tally(this.within)).noting(calls, limit);
    return order?.keep(counted, parts, inner) ?? counted;
  }

  #callsOf<T>(
    dataset: Dataset,
    parts: ItemsParts<T>,
    joined: JoinedFunctions | undefined,
  ): OwnTransaction<T> {
    const { inner, bound } = this.#options;
    const { membership } = bound;
    const { scope, encoding } = parts;
    const part = inner.in(new EncodedDataset(dataset, encoding));
    return {
      get(key, options) {
        try {
          return part.get(keyOf(key), onlySignal(options));
        } catch (error) {
          return Promise.reject(error);
        }
      },
      getMany: async (keys, options) => await part.getMany(keysOf(keys), onlySignal(options)),
      has: async (key, options) => (await part.lifetime(keyOf(key), onlySignal(options))) !== undefined,
      lifetime: async (key, options) => await part.lifetime(keyOf(key), onlySignal(options)),
      scan: (options) => part.scan(rangeOf(options)),
      keys: (options) => keysOfScan(inner.in(new EncodedDataset(dataset, UNREAD)).scan(rangeOf(options))),
      page: (options) => pageOf({ scan: (range) => part.scan(rangeOf(range)) }, options),
      count: async (options) => await part.count(rangeOf(options)),
      put: (key, value, options) => {
        this.hasPut = true;
        const [own, given] = [keyOf(key), setOptionsOf(options)];
        part.put(own, value, given && owned(scope, membership, given));
      },
      delete: (key, options) => part.delete(keyOf(key), onlySignal(options)),
      increment: async (key, by, options) => {
        this.hasPut = true;
        return await part.increment(keyOf(key), by, owned(scope, membership, countOptionsOf(options) ?? {}));
      },
      deleteRange: async (options) => await part.deleteRange(rangeOf(options)),
      in: (other) => this.#enter(other, joined),
      transaction: (run, options) => this.#join({ parts, joined }, run, options),
      [USE_RESERVE]: () => inner.useReserve?.(),
    };
  }

  async #join<T, R>(
    { parts, joined }: { readonly parts: ItemsParts<T>; readonly joined: JoinedFunctions | undefined },
    body: (transaction: Transaction<T>) => R | Promise<R>,
    options: SignalOptions | undefined,
  ): Promise<R> {
    checkFunction("run", body);
    const signal = onlySignal(options);
    const { later } = this;
    later.checkOpen();
    const countWrites = (): number => (this.#options.order?.writesCount ?? 0) + later.count;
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
    // `outcome` has a single handler, because V8 shows the awaiting functions only then, and `JoinedFunctions` looks for them.
    const ended = deferred<void>();
    later.extendBody(ended.promise);
    try {
      return await outcome;
    } catch (error) {
      // Writes cannot be taken back one by one, and half of the function must not commit.
      if (isPartial) ended.reject(error);
      throw error;
    } finally {
      ended.resolve();
    }
  }

  #enter<Calls>(other: Joinable<Calls>, joined: JoinedFunctions | undefined): Calls {
    if (!(JOIN in Object(other))) throw wrongType("dataset", OF_SAME_LOCATION, other);
    return other[JOIN]({
      in: (parts, handle) => this.in(this.#checked(parts, handle), joined),
      afterWrites: ({ line }) => this.#options.order?.afterWrites(line, this.#options.inner),
      later: this.later,
    });
  }

  #checked<T>(parts: ItemsParts<T>, handle: object): ItemsParts<T> {
    const { scope } = parts;
    if (scope.shared !== this.#options.home.scope.shared)
      throw wrongType("dataset", OF_SAME_LOCATION, handle);
    scope.check();
    return parts;
  }
}
