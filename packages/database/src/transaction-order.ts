/*
 * Orders a user's transaction relative to the calls of its thread.
 *
 * A transaction takes no place in the call order, because its body is the user's code and may wait for any later call. Instead, each
 * call of the body waits for the calls on the same keys that were made before the transaction.
 */
import { settling } from "@holdfast/environment/internal";
import type { VolumeTransaction } from "@holdfast/item-store";
import { keyOf, keysOf } from "./arguments.ts";
import type { CheckedCall } from "./mistakes/call-checks.ts";
import { rangeOf } from "./options.ts";
import { BodyTrace } from "./order/bodies.ts";
import type { CallKeys, CallLine } from "./order/call-line.ts";
import { READING } from "./order/places.ts";
import type { ItemsParts, Transaction } from "./transaction-types.ts";

type Access = "read" | "write" | "both";

/** The order of one transaction, from its call on. */
export class TransactionOrder {
  readonly trace: BodyTrace;
  /** The number of writes that all attempts have called so far. */
  writesCount = 0;

  constructor(line: CallLine) {
    this.trace = new BodyTrace(line.bodies);
  }

  /** Makes an attempt wait for all writes in `line` that were called before the transaction. */
  afterWrites(line: CallLine, run: VolumeTransaction): void {
    const { stamp, outer } = this.trace;
    const earlier = line.places.before(stamp, {
      extent: line.extentOf({}),
      origin: outer?.origin,
      kind: READING,
    });
    if (earlier !== undefined) run.waitFor?.(earlier);
  }

  /** Wraps the calls of one attempt, so that each is checked for mistakes, and waits for conflicting calls made before the transaction. */
  keep<T>(calls: Transaction<T>, { line, checks }: ItemsParts<T>, run: VolumeTransaction): Transaction<T> {
    const { trace } = this;
    // The ledger of a size limit has its own call order, so its calls are not wrapped.
    if (line.bodies !== trace.bodies) return calls;
    const touch = (call: CheckedCall, keys: CallKeys, access: Access, options?: object): Transaction<T> => {
      checks?.given(own, call, options);
      const extent = line.extentOf(keys);
      if (access !== "write") trace.reads(extent);
      const refusal = access === "read" ? undefined : trace.outer?.refusalOf(extent);
      if (refusal !== undefined) throw refusal;
      if (access !== "read") this.writesCount += 1;
      const earlier = line.places.before(trace.stamp, {
        extent,
        origin: trace.outer?.origin,
        kind: access === "read" ? READING : undefined,
      });
      if (earlier !== undefined) run.waitFor?.(earlier);
      return calls;
    };
    const own: Transaction<T> = {
      ...calls,
      get: (key, options) => settling(() => touch("get", [keyOf(key)], "read").get(key, options)),
      getMany: (keys, options) =>
        settling(() => touch("getMany", keysOf(keys), "read").getMany(keys, options)),
      has: (key, options) => settling(() => touch("has", [keyOf(key)], "read").has(key, options)),
      lifetime: (key, options) =>
        settling(() => touch("lifetime", [keyOf(key)], "read").lifetime(key, options)),
      scan: (options) => touch("scan", rangeOf(options), "read", options).scan(options),
      keys: (options) => touch("keys", rangeOf(options), "read", options).keys(options),
      page: (options) => settling(() => touch("page", rangeOf(options), "read", options).page(options)),
      count: (options) => settling(() => touch("count", rangeOf(options), "read", options).count(options)),
      put(key, value, options) {
        const access = options?.keepLifetime === true ? "both" : "write";
        touch("put", [keyOf(key)], access, options).put(key, value, options);
      },
      delete: (key, options) => touch("delete", [keyOf(key)], "write").delete(key, options),
      increment: (key, by, options) =>
        settling(() => touch("increment", [keyOf(key)], "both", options).increment(key, by, options)),
      deleteRange: (options) =>
        settling(() => touch("deleteRange", rangeOf(options), "both", options).deleteRange(options)),
    };
    return own;
  }
}
