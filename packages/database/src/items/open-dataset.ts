/*
 * Opens a dataset of a database, and creates it if it is missing. After a rejoin, the handle finds the dataset by
 * identity, not by name.
 */
import { cancellable, unlessError } from "@holdfast/environment/internal";
import {
  COLLECTION_PROPERTIES,
  collectionRefusal,
  type DatasetIdentity,
  type DatasetPort,
  type DatasetProperties,
  isCollection,
} from "@holdfast/item-store/internal";
import { MemberItems, type Mistake } from "@holdfast/datasets/internal";
import { CallChecks, isInMigration } from "@holdfast/mistakes";
import { encodingOf } from "@holdfast/values";
import type { VolumePort } from "@holdfast/volume-node";
import { DatasetEncoding } from "./dataset-encoding.ts";
import { isLedgerName } from "../limits/ledger-name.ts";
import { limitRequestOf, openLimit } from "../limits/open-limit.ts";
import { type ItemsOptions } from "../calls/options.ts";
import { CallLine } from "../order/call-line.ts";
import type { Scope } from "../handle/scope.ts";
import type { DatasetParts, ItemsParts } from "../transactions/transaction-types.ts";

/** The dataset that every volume has. */
export const MAIN = "main";

/** Opens a dataset for a program. The handle has the checks for mistakes, and keeps to the dataset's encoding. */
export async function openItems<T>(
  scope: Scope,
  name: string,
  options: ItemsOptions<T>,
): Promise<ItemsParts<T>> {
  const { encoding, independent, signal } = options;
  return await scope.call(async () => {
    const parts = await openOwnItems(scope, name, options);
    const { user } = await parts.dataset.repeat((port) => new MemberItems(port).info(signal), signal);
    const recorded = new DatasetEncoding(parts, encoding, user);
    const { codec } = recorded;
    const dataset = parts.dataset.derive(async (items) => recorded.guard(items));
    await dataset.current(signal).finally(dataset.hold());
    const { shared } = scope;
    const inEncoding = (call: string): Mistake | undefined => codec.mistakeIn(call);
    const checks = new CallChecks(
      { bodies: shared.bodies, clock: shared },
      { of: "dataset", independent, inEncoding },
    );
    return {
      ...parts,
      dataset,
      encoding: codec,
      recorded,
      checks,
      onDecodedUse: () => recorded.tellCommands(),
    };
  });
}

/** Opens a dataset with Holdfast's own records, such as that of a queue. */
export async function openOwnItems<T>(
  scope: Scope,
  name: string,
  options: ItemsOptions<T>,
): Promise<ItemsParts<T>> {
  if (isLedgerName(name))
    throw new RangeError(`"${name}" is an internal dataset that tracks a size limit: open its parent`);
  const request = limitRequestOf(options);
  if (request !== undefined) scope.checkWritable();
  return await scope.call(async () => {
    const parts = await openParts(scope, name, scope.isReadOnly ? { ...options, create: false } : options);
    // A read-only handle ignores the dataset's size limit. Reading the ledger that tracks its use needs transactions,
    // which such a handle cannot run.
    const limit = scope.isReadOnly
      ? undefined
      : await openLimit({ name, parts, openParts }, request, options.signal);
    return { ...parts, encoding: encodingOf(options.encoding ?? "structured", scope.shared), limit };
  });
}

/** Opens the dataset of a collection. @throws TypeError for a plain dataset. */
export async function openCollectionParts(
  scope: Scope,
  name: string,
  options: Omit<ItemsOptions, "encoding">,
): Promise<DatasetParts> {
  const { create = true } = options;
  const properties = { user: COLLECTION_PROPERTIES };
  const parts = await openParts(scope, name, { ...options, create: create && !scope.isReadOnly, properties });
  if (parts.identity.kind === "records") return parts;
  throw plainRefusal(name);
}

/** The refusal to open a plain dataset as a collection. */
export function plainRefusal(name: string): TypeError {
  return new TypeError(
    `"${name}" is a plain dataset: give the collection another name, and copy the items to it`,
  );
}

async function openParts(
  scope: Scope,
  name: string,
  {
    create = true,
    durability = "strict",
    signal,
    properties = {},
  }: Omit<ItemsOptions, "encoding"> & { readonly properties?: DatasetProperties },
): Promise<DatasetParts> {
  const { shared } = scope;
  const mayCreate = create && !isInMigration();
  const find = async (volume: VolumePort): Promise<DatasetIdentity> => {
    const found = await (mayCreate ? openOrCreate(volume, name, properties) : volume.dataset(name));
    const { id, holdsCollection } = found;
    if (!holdsCollection) return { id, name };
    if (isCollection({ user: properties.user ?? {} })) return { id, name, kind: "records" };
    // The database object is itself a handle of "main", so it must open even if "main" is a collection.
    if (name !== MAIN) throw collectionRefusal(name);
    return { id, name, kind: "sealed" };
  };
  const identity = await scope.call(() =>
    cancellable(shared.change(scope.volume, find, signal), signal, "opening the dataset"),
  );
  const dataset = scope.volume.derive(async (volume) =>
    (await volume.dataset()).beside(identity, durability),
  );
  await dataset.current(signal).finally(dataset.hold());
  if (durability === "relaxed" && !scope.isReadOnly) shared.noteRelaxed();
  return { scope, dataset, identity, durability, line: new CallLine(shared.line, identity.id) };
}

async function openOrCreate(
  volume: VolumePort,
  name: string,
  properties: DatasetProperties,
): Promise<DatasetPort> {
  const found = await unlessError(volume.dataset(name), "ERR_HOLDFAST_DATASET_UNKNOWN");
  if (found !== undefined) return found;
  const made = await unlessError(
    volume.member.catalog.createPort(name, { parents: true, properties }),
    "ERR_HOLDFAST_DATASET_EXISTS",
  );
  return made ?? (await volume.dataset(name));
}
