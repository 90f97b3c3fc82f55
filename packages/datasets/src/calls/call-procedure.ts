/*
 * Has the server run the procedure on a dataset. If the request is too long, or the server declines it, the caller runs the same
 * procedure as a transaction of its own (D5).
 */
import { checkLive, utf8 } from "@holdfast/environment/internal";
import {
  ConflictError,
  type DatasetPort,
  type Procedure,
  type ProcedureItems,
  putOptionsOf,
  runAttempts,
  scanOptionsOf,
  SHIPPED_BYTES_MAX,
  type TextItem,
  type TextRange,
  type TextReads,
  type TransactionAttempt,
  TransactionPort,
  type Waker,
} from "@holdfast/item-store/internal";
import { codecOf, encodeWith } from "../values/codecs.ts";
import { decodeEntry, decodeValues } from "../values/decoding.ts";

/** The options of one call of the procedure. */
export interface ProcedureOptions {
  /** The procedure that all members share. It runs locally if the server does not run it. */
  readonly procedure: Procedure;
  /** Any key of the lock range that the procedure works on. */
  readonly key: string;
  readonly request: string;
  /** Woken when one of the keys that the procedure's result lists in `wakeKeys` is written. */
  readonly waker?: Waker | undefined;
  /** A cancelled request may still take effect. */
  readonly signal?: AbortSignal | undefined;
}

/** The answer to a call. */
export interface ProcedureAnswer {
  readonly reply: string;
  /**
   * True if the server ran the procedure. False if this member ran it locally; the server will then not wake the
   * caller.
   */
  readonly wasShipped: boolean;
  /** The factor by which a lack of processor time slows the server down; 1 if it does not. */
  readonly slowdown: number;
}

/** The reads of a dataset or a transaction with text values. */
export interface TextSource {
  getMany(keys: readonly string[]): Promise<readonly (string | undefined)[]>;
  scan(range: TextRange): AsyncIterable<TextItem>;
}

/**
 * Executes a request exactly once, unless the procedure marks it as repeatable.
 * @throws as a transaction, but never for a conflict.
 */
export async function callProcedure(port: DatasetPort, options: ProcedureOptions): Promise<ProcedureAnswer> {
  const { store, live, life, keys, id, durability } = port;
  const { procedure, waker, signal } = options;
  checkLive(signal, "the call");
  const call = {
    key: keys.key(options.key),
    request: utf8.encode(options.request),
    isRelaxed: durability === "relaxed" || undefined,
  };
  const ship = (): Promise<Uint8Array | undefined> => {
    // The caller's waker is registered while the dataset's gate (its lock against destruction) is held, so that it is
    // woken if the dataset is destroyed.
    if (waker !== undefined) live?.wakes.add(id, waker);
    const isShippable = call.request.length <= SHIPPED_BYTES_MAX;
    return (isShippable ? live?.shipCall(call, signal) : undefined) ?? Promise.resolve(undefined);
  };
  const shipped = await (life?.during(ship, signal) ?? ship());
  const slowdown = live?.slowdown() ?? 1;
  if (shipped !== undefined) return { reply: utf8.decode(shipped), wasShipped: true, slowdown };
  for (;;) {
    try {
      const run = (attempt: TransactionAttempt): ReturnType<Procedure> =>
        procedure(procedureItemsOf(attempt, port), options.request);
      const { reply } = await runAttempts(store, run, signal);
      return { reply, wasShipped: false, slowdown };
    } catch (error) {
      // Conflicts are retried without limit, because each means that another caller has made progress.
      if (!(error instanceof ConflictError)) throw error;
    }
  }
}

/** The reads of a procedure, from a dataset or a transaction. */
export function textReadsOf(source: TextSource): TextReads {
  return {
    getMany: (keys) => source.getMany(keys),
    async scan(range) {
      const items: TextItem[] = [];
      for await (const { key, value } of source.scan(range)) items.push({ key, value });
      return items;
    },
  };
}

/** The items of a procedure that runs within a transaction. */
function procedureItemsOf(attempt: TransactionAttempt, port: DatasetPort): ProcedureItems {
  const part = new TransactionPort(attempt, port);
  const text = codecOf<string>("text");
  return {
    nowMs: port.lifetimes.nowMs,
    useReserve: () => attempt.inner.useReserve(),
    getMany: async (keys) => decodeValues(text, keys, await part.getMany(keys, undefined)),
    scan: (range) => part.page(scanOptionsOf(range), (entry) => decodeEntry(text, entry)),
    put: (key, value, expiresMs) => part.put(key, encodeWith(text, value), putOptionsOf({ expiresMs })),
    delete: (key) => part.delete(key),
  };
}
