/*
 * Orders a user's transaction relative to the calls of its thread.
 *
 * A transaction takes no place in the call order, because its body is the user's code and may wait for any later call. Instead, each
 * call of the body waits for the calls on the same keys that were made before the transaction.
 */
import { settling } from "@holdfast/environment/internal";
import type { VolumeTransaction } from "@holdfast/item-store";
import { keyOf, keysOf } from "./arguments.ts";
import { rangeOf } from "./options.ts";
import { BodyTrace } from "./order/bodies.ts";
import type { CallKeys, CallLine } from "./order/call-line.ts";
import { READING } from "./order/places.ts";
import type { Transaction } from "./transaction-types.ts";

type Access = "read" | "write" | "both";

/** The order of one transaction, from its call on. */
export class TransactionOrder {
  readonly trace: BodyTrace;

  constructor(line: CallLine) {
    this.trace = new BodyTrace(line.bodies);
  }

  /** Wraps the calls of one attempt, so that each waits for conflicting calls made before the transaction. */
  keep<T>(calls: Transaction<T>, line: CallLine, run: VolumeTransaction): Transaction<T> {
    const { trace } = this;
    // The ledger of a size limit has its own call order, so its calls are not wrapped.
    if (line.bodies !== trace.bodies) return calls;
    const touch = (keys: CallKeys, access: Access): Transaction<T> => {
      const extent = line.extentOf(keys);
      if (access !== "write") trace.reads(extent);
      const refusal = access === "read" ? undefined : trace.outer?.refusalOf(extent);
      if (refusal !== undefined) throw refusal;
      const earlier = line.places.before(trace.stamp, {
        extent,
        origin: trace.outer?.origin,
        kind: access === "read" ? READING : undefined,
      });
      if (earlier !== undefined) run.waitFor?.(earlier);
      return calls;
    };
    return {
      ...calls,
      get: (key, options) => settling(() => touch([keyOf(key)], "read").get(key, options)),
      getMany: (keys, options) => settling(() => touch(keysOf(keys), "read").getMany(keys, options)),
      has: (key, options) => settling(() => touch([keyOf(key)], "read").has(key, options)),
      lifetime: (key, options) => settling(() => touch([keyOf(key)], "read").lifetime(key, options)),
      scan: (options) => touch(rangeOf(options), "read").scan(options),
      page: (options) => settling(() => touch(rangeOf(options), "read").page(options)),
      count: (options) => settling(() => touch(rangeOf(options), "read").count(options)),
      put: (key, value, options) =>
        touch([keyOf(key)], options?.keepLifetime === true ? "both" : "write").put(key, value, options),
      delete: (key, options) => touch([keyOf(key)], "write").delete(key, options),
      increment: (key, by, options) =>
        settling(() => touch([keyOf(key)], "both").increment(key, by, options)),
      deleteRange: (options) => settling(() => touch(rangeOf(options), "both").deleteRange(options)),
    };
  }
}
