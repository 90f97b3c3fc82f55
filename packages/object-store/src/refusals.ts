/* The errors for the server's refusals. */
import { ObjectError, type ObjectErrorCode, type ObjectPlace } from "./errors.ts";
import { ObjectRefusal } from "./protocol/commands.ts";
import { OBJECT_PINS_MAX, OBJECT_STORES_MAX } from "./protocol/limits.ts";

const REFUSALS: ReadonlyMap<number, readonly [ObjectErrorCode, string]> = new Map([
  [ObjectRefusal.unknownStore, ["ERR_HOLDFAST_OBJECT_STORE_UNKNOWN", "does not exist"]],
  [ObjectRefusal.unknownObject, ["ERR_HOLDFAST_OBJECT_GONE", "was removed while it was in use"]],
  [ObjectRefusal.exists, ["ERR_HOLDFAST_OBJECT_EXISTS", "exists already"]],
  [ObjectRefusal.otherVersion, ["ERR_HOLDFAST_OBJECT_VERSION", "does not have the expected version"]],
  [
    ObjectRefusal.overLimit,
    ["ERR_HOLDFAST_OBJECT_STORE_FULL", "would exceed the store's limit: delete objects or raise the limit"],
  ],
  [
    ObjectRefusal.tooManyStores,
    ["ERR_HOLDFAST_OBJECT_LIMIT", `cannot be created: a volume has at most ${OBJECT_STORES_MAX} stores`],
  ],
  [
    ObjectRefusal.tooManyPins,
    ["ERR_HOLDFAST_OBJECT_LIMIT", `cannot be opened: this member has ${OBJECT_PINS_MAX} open objects`],
  ],
  [ObjectRefusal.wrongKind, ["ERR_HOLDFAST_OBJECT_STORE_KIND", "comes from an origin and cannot be changed"]],
]);

/** The error for an {@link ObjectRefusal}; undefined for any other number. */
export function refusalError(refusal: number, place: ObjectPlace): ObjectError | undefined {
  const known = REFUSALS.get(refusal);
  if (known === undefined) return undefined;
  return new ObjectError(
    known[0],
    refusal === ObjectRefusal.unknownStore ? { store: place.store } : place,
    known[1],
  );
}
