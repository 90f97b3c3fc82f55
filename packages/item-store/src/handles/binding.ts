/*
 * The private state of a handle. Calls that take a dataset as an argument find it here.
 */
import { type Logger, wrongType } from "@holdfast/environment/internal";
import type { Lifetimes } from "../lifetimes/lifetimes.ts";
import { isWaiting, type ScanAttempt } from "../scans/short-scan.ts";
import { collectionRefusal } from "../keys/collection-mark.ts";
import type { DatasetKeys } from "../keys/user-key.ts";
import type { Durability } from "../types/operation.ts";
import type { Entry } from "../types/items.ts";
import type { DatasetExistence } from "./existence.ts";
import { hasRange, type ScanPlan } from "./scan-options.ts";
import type { LiveStore, RestingStore } from "./stores.ts";

/**
 * What a handle may do with the items. A collection has three kinds of handles:
 *
 *   records     everything. It belongs to the code that keeps the indexes
 *   collection  reads, and transactions that have read the definitions. It serves `openVolume`, clients and commands
 *   sealed      nothing. It is the handle that `open` returns if "main" holds a collection
 */
export type HandleKind = "plain" | "records" | "collection" | "sealed";

/** The dataset and the store behind a handle. */
export interface Binding {
  readonly store: RestingStore | LiveStore;
  /** The same store if it is live, and undefined at rest. */
  readonly live?: LiveStore | undefined;
  readonly id: bigint;
  readonly keys: DatasetKeys;
  readonly lifetimes: Lifetimes;
  /** Strict by default. */
  readonly durability?: Durability;
  readonly log?: Logger;
  /** The name of the dataset, if it holds a collection and so refuses plain writes. */
  readonly collection?: string | undefined;
  /** Plain by default. */
  readonly kind?: HandleKind;
  /** Undefined if the dataset cannot be destroyed. */
  readonly life: DatasetExistence | undefined;
  /** Starts a scan. `plan` is called lazily, at the first `next`. */
  readonly pages?: (plan: () => ScanPlan) => AsyncGenerator<readonly Entry[], void, void>;
}

/** The binding of each handle. */
export const BINDINGS: WeakMap<object, Binding> = new WeakMap();

/** @throws TypeError for a sealed handle. */
export function checkReadable({ kind, collection }: Pick<Binding, "kind" | "collection">): void {
  if (kind === "sealed") throw collectionRefusal(String(collection));
}

/** The binding of a value; undefined if it is no handle. */
export function findBinding(value: unknown): Binding | undefined {
  return typeof value === "object" && value !== null ? BINDINGS.get(value) : undefined;
}

/**
 * Tries to find all entries of a scan in one pass. A cancelled scan or a destroyed dataset falls back to the paged
 * scan, which reports the error.
 */
export function tryScan({ live, life }: Binding, plan: ScanPlan): ScanAttempt {
  const counts = (): boolean => plan.signal?.aborted !== true && life?.isCertain !== false;
  const attempt = hasRange(plan) && counts() ? live?.tryScanLiving(plan) : undefined;
  return isWaiting(attempt) ? attempt.then((entries) => (counts() ? entries : undefined)) : attempt;
}

/** The binding of the argument `name`. @throws TypeError unless it is a dataset of this store. */
export function bindingIn(store: Binding["store"], name: string, dataset: unknown): Binding {
  const binding = findBinding(dataset);
  if (binding === undefined) throw wrongType(name, "a dataset, as returned by volume.dataset()", dataset);
  if (binding.store !== store)
    throw new TypeError(`${name} belongs to another volume, or to another opening of this one`);
  return binding;
}
