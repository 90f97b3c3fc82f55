/* The dataset of a member, which can also answer from its cache without a wait. */
import { copyBytes, invariant, wrongType } from "@holdfast/environment/internal";
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import {
  type Bytes,
  type CloneOptions,
  type DatasetPort,
  type Durability,
  type Entry,
  type DatasetScanOptions as ScanOptions,
  scanOptionsOf,
  type TransactionCursor,
  TransactionPort,
  userValueOf,
} from "@holdfast/item-store/internal";
import type { TransactionPart } from "../values/item-types.ts";
import { AnyDataset } from "./any-dataset.ts";
import { type Guard, UNGUARDED } from "./guard.ts";
import { HANDLES } from "./handle.ts";
import { PART_PORT } from "./item-calls.ts";
import { MemberItems } from "./member-items.ts";

/** A dataset of a member. */
export class Dataset extends AnyDataset {
  readonly #port: DatasetPort;
  readonly #guard: Guard;

  constructor(port: DatasetPort | MemberItems, guard: Guard = UNGUARDED) {
    const items = port instanceof MemberItems ? port : new MemberItems(port);
    super(items, guard);
    this.#port = items.port;
    this.#guard = guard;
  }

  /** Like {@link get}, but synchronous. Returns `{ value }` if the cache can answer immediately, and undefined otherwise. */
  tryGet(key: Bytes): { readonly value: Uint8Array | undefined } | undefined {
    this.#guard.check("tryGet");
    const known = this.#port.tryRow(key);
    if (!hasLifetime(known?.value)) return known;
    const { endMs, owner } = readLifetime(known.value);
    // An item that seems expired is read again, because a write that extends its lifetime may be in flight.
    if (endMs <= this.#port.lifetimes.nowMs) return this.#port.tryRow(key) && { value: undefined };
    return owner === undefined ? { value: copyBytes(userValueOf(known.value)) } : undefined;
  }

  /**
   * Returns the values that `keys` have at one point in time, if the cache can answer immediately and none of the items has a lifetime. Returns
   * undefined otherwise. In contrast, a write of another member may take effect between two calls of {@link tryGet}.
   */
  tryGetMany(keys: readonly Bytes[]): (Uint8Array | undefined)[] | undefined {
    this.#guard.check("tryGetMany");
    if (!Array.isArray(keys)) throw wrongType("keys", "an array", keys);
    const answer = this.#port.live?.tryAtOneMoment(() => {
      const values: (Uint8Array | undefined)[] = [];
      for (const key of keys) {
        const known = this.#port.tryRow(key);
        if (known === undefined || hasLifetime(known.value)) return undefined;
        values.push(known.value);
      }
      return values;
    });
    // After a cache miss all keys are still validated, so that whether an invalid key throws does not depend on what
    // the cache holds.
    if (answer === undefined) for (const key of keys) this.#port.keys.key(key);
    return answer;
  }

  override async clone(snapshot: string, newName: string, options?: CloneOptions): Promise<Dataset> {
    const clone = await super.clone(snapshot, newName, options);
    return new Dataset(portOf(clone), HANDLES.get(clone)?.guard);
  }
}

/** The port of a member's dataset. */
export function portOf(dataset: AnyDataset): DatasetPort {
  const items = HANDLES.get(dataset)?.port;
  invariant(items instanceof MemberItems, "each dataset of a member has a port");
  return items.port;
}

/** Another handle of the same dataset, whose writes have this durability. It has no checks for mistakes. */
export function withDurability(dataset: Dataset, durability: Durability): Dataset {
  return new Dataset(portOf(dataset).withDurability(durability));
}

/** A scan of a member's own transaction by pages, for a body that runs in a client. The caller must not write to the entries. */
export function openCursor(part: TransactionPart, options: ScanOptions): TransactionCursor<Entry> {
  const port: unknown = Reflect.get(part, PART_PORT);
  invariant(port instanceof TransactionPort, "cursors are opened in a member's own transaction");
  return port.cursor(scanOptionsOf(options));
}
