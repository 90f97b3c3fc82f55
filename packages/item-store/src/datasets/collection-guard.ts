/*
 * Keeps plain writes out of a collection, whose indexes they would bypass. It takes only transactions that have read its definitions.
 *
 * A handle learns of the mark when it is opened, so no write asks the server. The reaper, rollbacks and receives write below the handles.
 */
import { equalBytes } from "@holdfast/wire-format/internal";
import { DatasetReadOnlyError } from "../errors/dataset-errors.ts";
import type { Binding } from "../handles/binding.ts";
import { COLLECTION_DEFINITIONS, isCollection } from "../keys/collection-mark.ts";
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
  const noting = async <T>(read: readonly Bytes[], reading: Promise<T>): Promise<T> => {
    const result = await reading;
    if (!informed.has(id) && read.some(isDefinitions)) informed.add(id);
    return result;
  };
  const writer = (): TransactionPart => {
    if (!informed.has(id)) checkPlain(binding);
    return part;
  };
  return {
    ...part,
    get: (key, options) => noting([key], part.get(key, options)),
    getMany: (read, options) => noting(read, part.getMany(read, options)),
    put: (...call) => writer().put(...call),
    delete: (...call) => writer().delete(...call),
    increment: async (...call) => await writer().increment(...call),
    deleteRange: async (options) => await writer().deleteRange(options),
  };
}

/** Open handles rely on the mark. Only a copy gets it after its creation, from its source. @throws RangeError */
export function checkMarkKept(info: DatasetInfo, user: Readonly<Record<string, string | undefined>>): void {
  const [was, willBe] = [isCollection(info), isCollection({ user })];
  if (was === willBe || (willBe && (info.isReceiving || info.isPlaceholder))) return;
  throw new RangeError(
    `"${info.name}" is ${was ? "a collection" : "a plain dataset"}, and no property changes that: export it, and import it under another name`,
  );
}
