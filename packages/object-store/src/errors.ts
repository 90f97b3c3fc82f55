import { errorClass, type ErrorClass, type ErrorOf, HoldfastError } from "@holdfast/environment/internal";

const CATEGORIES = {
  ERR_HOLDFAST_OBJECT_UNKNOWN: "usage",
  ERR_HOLDFAST_OBJECT_EXISTS: "conflict",
  ERR_HOLDFAST_OBJECT_VERSION: "conflict",
  ERR_HOLDFAST_OBJECT_GONE: "conflict",
  ERR_HOLDFAST_OBJECT_CLOSED: "usage",
  ERR_HOLDFAST_OBJECT_SIZE: "usage",
  ERR_HOLDFAST_OBJECT_DIGEST: "usage",
  ERR_HOLDFAST_OBJECT_LIMIT: "usage",
  ERR_HOLDFAST_OBJECT_STORE_UNKNOWN: "usage",
  ERR_HOLDFAST_OBJECT_STORE_KIND: "usage",
  ERR_HOLDFAST_OBJECT_STORE_FULL: "io",
} as const;

/** Codes of {@link ObjectError}. */
export type ObjectErrorCode = keyof typeof CATEGORIES;

/** A store, or an object in it. */
export type ObjectPlace = { readonly store: string; readonly name?: string };

/** A call on an object or a store was refused, and changed nothing. */
export class ObjectError extends HoldfastError<ObjectErrorCode, ObjectPlace> {
  static override readonly name: string = "ObjectError";

  /** @param predicate - Continues a sentence whose subject is the place: "does not exist". */
  constructor(code: ObjectErrorCode, place: ObjectPlace, predicate: string, options?: ErrorOptions) {
    super(code, CATEGORIES[code], `${placeText(place)} ${predicate}`, place, options);
  }
}

/** The bytes `start..end` of an object, and the first block of the device that failed the check. */
export type DamagedRange = Required<ObjectPlace> & {
  readonly start: number;
  readonly end: number;
  readonly block: bigint;
};

/** A range of an object does not match its checksum. Other ranges stay readable. */
export interface ObjectDamagedError extends ErrorOf<"ERR_HOLDFAST_OBJECT_DAMAGED", DamagedRange> {}
export const ObjectDamagedError: ErrorClass<ObjectDamagedError> = errorClass(
  { name: "ObjectDamagedError", code: "ERR_HOLDFAST_OBJECT_DAMAGED", category: "corruption" },
  (range) =>
    `${placeText(range)} is damaged from byte ${range.start} up to byte ${range.end} (block ${range.block} of the device)`,
);

function placeText({ store, name }: ObjectPlace): string {
  if (name === undefined) return `object store ${JSON.stringify(store)}`;
  return `object ${JSON.stringify(name)} in store ${JSON.stringify(store)}`;
}
