import { type ErrorCategory, HoldfastError } from "@holdfast/environment";

/** Codes of {@link ObjectError}. */
export type ObjectErrorCode =
  | "ERR_HOLDFAST_OBJECT_UNKNOWN"
  | "ERR_HOLDFAST_OBJECT_EXISTS"
  | "ERR_HOLDFAST_OBJECT_VERSION"
  | "ERR_HOLDFAST_OBJECT_GONE"
  | "ERR_HOLDFAST_OBJECT_CLOSED"
  | "ERR_HOLDFAST_OBJECT_SIZE"
  | "ERR_HOLDFAST_OBJECT_DIGEST"
  | "ERR_HOLDFAST_OBJECT_LIMIT"
  | "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN"
  | "ERR_HOLDFAST_OBJECT_STORE_KIND"
  | "ERR_HOLDFAST_OBJECT_STORE_FULL";

/** A store, or an object in it. */
export type ObjectPlace = { readonly store: string; readonly name?: string };

const CATEGORIES: Readonly<Record<ObjectErrorCode, ErrorCategory>> = {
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
};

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
export class ObjectDamagedError extends HoldfastError<"ERR_HOLDFAST_OBJECT_DAMAGED", DamagedRange> {
  static override readonly name: string = "ObjectDamagedError";

  constructor(range: DamagedRange) {
    super(
      "ERR_HOLDFAST_OBJECT_DAMAGED",
      "corruption",
      `${placeText(range)} is damaged from byte ${range.start} up to byte ${range.end} (block ${range.block} of the device)`,
      range,
    );
  }
}

function placeText({ store, name }: ObjectPlace): string {
  if (name === undefined) return `object store ${JSON.stringify(store)}`;
  return `object ${JSON.stringify(name)} in store ${JSON.stringify(store)}`;
}
