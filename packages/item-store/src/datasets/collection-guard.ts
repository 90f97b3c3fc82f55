/*
 * Keeps plain writes out of a collection, whose indexes they would bypass. It takes only transactions that have read its definitions.
 *
 * A handle learns of the mark when it is opened, so no write asks the server. If a first receive changes the mark, the dataset's gate ends
 * the earlier handles. "main" has no gate, and so never gets the mark while it is in use. The reaper, rollbacks and receives write below the handles.
 */
import { equalBytes } from "@holdfast/wire-format/internal";
import { DatasetReadOnlyError } from "../errors/dataset-errors.ts";
import { type Binding, checkReadable } from "../handles/binding.ts";
import { COLLECTION_DEFINITIONS, isCollection } from "../keys/collection-mark.ts";
import { MAIN_DATASET } from "../keys/dataset-names.ts";
import type { DatasetInfo } from "../types/datasets.ts";
import type { Bytes } from "../types/items.ts";
import type { TransactionPart } from "../types/transaction-part.ts";

/** For each attempt of a transaction, the collections whose definitions it has read. */
const INFORMED: WeakMap<object, Set<bigint>> = new WeakMap();

/** @throws {@link DatasetReadOnlyError} for a collection. */
export function checkPlain({ collection }: Pick<Binding, "collection">): void {
  if (collection !== undefined) throw new DatasetReadOnlyError(collection, "collection");
}

/** The calls of one attempt on a collection. */
export function guardedPart(part: TransactionPart, attempt: object, binding: Binding): TransactionPart {
  const { id, keys } = binding;
  const informed = INFORMED.get(attempt) ?? new Set();
  INFORMED.set(attempt, informed);
  const isDefinitions = (key: Bytes): boolean => equalBytes(keys.key(key), keys.key(COLLECTION_DEFINITIONS));
  const reader = (): TransactionPart => {
    checkReadable(binding);
    return part;
  };
  const noting = async <T>(read: readonly Bytes[], reading: () => Promise<T>): Promise<T> => {
    const result = await reading();
    if (!informed.has(id) && read.some(isDefinitions)) informed.add(id);
    return result;
  };
  const writer = (): TransactionPart => {
    if (!informed.has(id) || binding.kind === "sealed") checkPlain(binding);
    return part;
  };
  return {
    ...part,
    get: (key, options) => noting([key], () => reader().get(key, options)),
    getMany: (read, options) => noting(read, () => reader().getMany(read, options)),
    lifetime: async (...call) => await reader().lifetime(...call),
    count: async (options) => await reader().count(options),
    scan: (options) => reader().scan(options),
    put: (...call) => writer().put(...call),
    delete: (...call) => writer().delete(...call),
    increment: async (...call) => await writer().increment(...call),
    deleteRange: async (options) => await writer().deleteRange(options),
  };
}

/** Only a placeholder changes its kind, because it is empty. "main" may lose the mark that release 0.4.0 let it receive. @throws RangeError */
export function checkMarkKept(info: DatasetInfo, user: Readonly<Record<string, string | undefined>>): void {
  const [was, willBe] = [isCollection(info), isCollection({ user })];
  // A restore fills the "main" of a new volume by a first receive.
  const isAllowed =
    info.id === MAIN_DATASET ? was || (info.isPlaceholder && info.isReceiving) : info.isPlaceholder;
  if (was === willBe || isAllowed) return;
  throw new RangeError(
    `"${info.name}" is ${was ? "a collection" : "a plain dataset"}, and no property changes that: export it, and import it under another name`,
  );
}
