/* Access to the internals of a dataset handle, for layers that keep working after a rejoin. */
import { type Cancel, invariant } from "@holdfast/environment";
import type { Durability } from "../types/operation.ts";
import { type Binding, findBinding, type HandleKind } from "../handles/binding.ts";
import { Dataset } from "./dataset.ts";
import { MAIN_DATASET } from "../keys/dataset-names.ts";
import { existenceOf } from "../handles/existence.ts";

/** Identifies a dataset of a volume. Ids are never reused. */
export interface DatasetIdentity {
  readonly id: bigint;
  /** The name under which it was opened. */
  readonly name: string;
  /** The kind of the handles that are made from it. Plain by default. */
  readonly kind?: HandleKind;
}

/** The dataset that a handle stands for. */
export function identityOf(dataset: Dataset): DatasetIdentity {
  return { id: bindingOf(dataset).id, name: dataset.name };
}

/** The store of a handle. All handles of one member have the same store. */
export function storeOf(dataset: Dataset): object {
  return bindingOf(dataset).store;
}

/**
 * Creates a handle for a dataset on the member that `other` belongs to. No request is sent: its first call finds out
 * whether the dataset still exists.
 */
export function datasetBeside(other: Dataset, { id, name, kind = "plain" }: DatasetIdentity): Dataset {
  const { store, log } = bindingOf(other);
  const life = id === MAIN_DATASET ? undefined : existenceOf(store, name, id, kind !== "plain");
  return new Dataset(store, name, id, log, life, "strict", kind);
}

/** A handle of "main" that refuses plain writes, for a volume in which release 0.4.0 has let it receive a collection. */
export function asCollection(main: Dataset): Dataset {
  return datasetBeside(main, { ...identityOf(main), kind: "collection" });
}

/** Another handle of the same dataset, whose writes have this durability. */
export function withDurability(dataset: Dataset, durability: Durability): Dataset {
  const { store, id, log, life, kind } = bindingOf(dataset);
  return new Dataset(store, dataset.name, id, log, life, durability, kind);
}

/** True if the dataset held a collection when this handle was opened by its name. */
export function holdsCollection(dataset: Dataset): boolean {
  return bindingOf(dataset).collection !== undefined;
}

/** False if this member cannot honour relaxed durability, and so makes all writes durable. */
export function mayRelax(dataset: Dataset): boolean {
  return bindingOf(dataset).live?.mayRelax() ?? false;
}

/** Resolves when the writes that any member has acknowledged are durable. */
export async function flushWrites(dataset: Dataset): Promise<void> {
  await bindingOf(dataset).live?.flushWrites();
}

/** Resolves when the member's writes in flight have settled, including those whose callers have cancelled them. */
export async function writesSettled(dataset: Dataset): Promise<void> {
  await bindingOf(dataset).live?.settled();
}

/** Keeps the member's caches from growing, until it is cancelled. */
export function holdCaches(dataset: Dataset): Cancel | undefined {
  return bindingOf(dataset).live?.holdCaches();
}

/** Describes any known reason why locks are not being granted. */
export function obstacleOf(dataset: Dataset): string | undefined {
  return bindingOf(dataset).live?.obstacle();
}

function bindingOf(dataset: Dataset): Binding {
  const binding = findBinding(dataset);
  invariant(binding !== undefined, "a dataset has a binding");
  return binding;
}
