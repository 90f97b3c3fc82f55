/*
 * Turns the changes of a batch into operations of the store.
 */
import { checkBytes, checkLive, objectWith, ownBytes, wrongType } from "@holdfast/environment/internal";
import type { Operation } from "../types/operation.ts";
import { checkLifetime, isPermanent, refuseMisnamedLifetime } from "../lifetimes/lifetime-arguments.ts";
import { changeInBytes } from "../values/encoded-dataset.ts";
import type { AnyChange } from "./any-dataset.ts";
import { type Binding, bindingIn, findBinding } from "../handles/binding.ts";
import type { Bytes, Change } from "../types/items.ts";
import { duringAll, type DatasetExistence } from "../handles/existence.ts";
import { refuseMisnamedValue } from "./misnamed-fields.ts";
import { ownOperations } from "../handles/own-operations.ts";
import type { DatasetStore } from "./dataset-store.ts";
import { checkPlain } from "./collection-guard.ts";

/** Applies all changes atomically. */
export async function batchAcross(
  store: DatasetStore,
  changes: readonly AnyChange[],
  signal: AbortSignal | undefined,
): Promise<void> {
  if (!Array.isArray(changes)) throw wrongType("changes", "an array", changes);
  const lives = new Set<DatasetExistence>();
  const operations = Array.from(changes, (given: AnyChange, index) => {
    const name = `changes[${index}]`;
    objectWith()(name, given);
    const change = changeInBytes(given);
    const binding = bindingIn(store, `${name}.dataset`, change.dataset);
    checkPlain(binding);
    if (binding.life !== undefined) lives.add(binding.life);
    return operationOf(binding, name, change);
  });
  await writeDuring(lives, { store, operations }, signal);
}

/** Writes inside the gates of the datasets. The values are copied first, because entering may have to wait. */
export function writeDuring(
  lives: Iterable<DatasetExistence>,
  { store, operations }: { readonly store: DatasetStore; readonly operations: readonly Operation[] },
  signal: AbortSignal | undefined,
): Promise<void> {
  const own = store.copyOf?.(operations) ?? ownOperations(operations);
  checkLive(signal, "the commit");
  return duringAll(lives, () => store.transact(own, signal), signal);
}

/** Converts a change to an operation of the store. `name` identifies the argument in error messages. */
export function operationOf(
  { store, id, keys, lifetimes }: Binding,
  name: string,
  change: Change & { readonly dataset?: unknown },
): Operation {
  objectWith()(name, change);
  const { key, value, dataset } = change;
  const named = findBinding(dataset);
  if (named !== undefined && (named.id !== id || named.store !== store))
    throw new TypeError(`${name}.dataset is another dataset: volume.batch() writes to several`);
  const own = keys.key(key, `${name}.key`);
  // Passes only the lifetime fields, because checking the others for misspellings would cost more than the write.
  if (!isPermanent(change)) {
    const { expiresMs, expiresAtMs, ephemeral } = change;
    checkLifetime(name, { expiresMs, expiresAtMs, ephemeral });
  }
  if (value !== undefined) {
    refuseMisnamedLifetime(name, change);
    return { key: own, value: lifetimes.wrap(bytesOf(`${name}.value`, value), change) };
  }
  const others = named === undefined ? change : { ...change, dataset: undefined };
  refuseMisnamedValue(name, others);
  return { key: own };
}

/** Encodes text as UTF-8. Bytes are not copied here, because the store copies them before the call returns. */
export function bytesOf(name: string, value: Bytes): Uint8Array {
  if (typeof value === "string") return ownBytes(name, value);
  checkBytes(name, value, "a string or a Uint8Array");
  return value;
}
