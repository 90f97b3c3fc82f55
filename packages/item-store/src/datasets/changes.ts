/*
 * Turns the changes of a batch into operations of the store.
 */
import { objectWith } from "@holdfast/environment/internal";
import type { Operation } from "../types/operation.ts";
import { checkChangeFields, checkLifetime, isPermanent } from "../lifetimes/lifetime-arguments.ts";
import { changeInBytes } from "../values/encoded-dataset.ts";
import type { AnyChange } from "./any-dataset.ts";
import { type DatasetPort, encodeBytes, writeDuring } from "../handles/dataset-port.ts";
import { portIn, PORTS } from "./handle-ports.ts";
import type { Change } from "../types/items.ts";
import type { DatasetExistence } from "../handles/existence.ts";
import type { DatasetStore } from "./dataset-store.ts";
import { encodeChanges } from "../writing/write-size.ts";

/** Applies all changes atomically. */
export async function batchAcross(
  store: DatasetStore,
  changes: readonly AnyChange[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const lives = new Set<DatasetExistence>();
  const operations = encodeChanges(changes, (given, index) => {
    const name = `changes[${index}]`;
    objectWith()(name, given);
    const change = changeInBytes(given);
    const port = portIn(store, `${name}.dataset`, change.dataset);
    port.checkPlain();
    if (port.life !== undefined) lives.add(port.life);
    return { ...operationOf(port, name, change), isRelaxed: false };
  });
  await writeDuring(lives, { store, operations }, signal);
}

/** Checks the changes of one dataset, and applies them atomically. */
export async function writeBatch(
  port: DatasetPort,
  changes: readonly Change[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const operations = encodeChanges(changes, (change, index) =>
    operationOf(port, `changes[${index}]`, change),
  );
  await port.write(operations, signal);
}

/** Converts a change to an operation of the store. `name` identifies the argument in error messages. */
function operationOf(
  { store, id, keys, lifetimes, durability }: DatasetPort,
  name: string,
  change: Change & { readonly dataset?: unknown },
): Operation {
  objectWith()(name, change);
  const { key, value, dataset } = change;
  const named = PORTS.get(Object(dataset));
  if (named !== undefined && (named.id !== id || named.store !== store))
    throw new TypeError(`${name}.dataset is another dataset: volume.batch() writes to several`);
  const [own, isRelaxed] = [keys.key(key, `${name}.key`), durability === "relaxed"];
  // `checkLifetime` gets only the lifetime fields of the change, because checking the others for misspellings would
  // cost more than the write.
  if (!isPermanent(change)) {
    const { expiresMs, expiresAtMs, ephemeral } = change;
    checkLifetime(name, { expiresMs, expiresAtMs, ephemeral });
  }
  if (value !== undefined) {
    checkChangeFields(name, change);
    return { key: own, value: lifetimes.wrap(encodeBytes(`${name}.value`, value), change), isRelaxed };
  }
  const others = named === undefined ? change : { ...change, dataset: undefined };
  checkChangeFields(name, others);
  return { key: own, isRelaxed };
}
