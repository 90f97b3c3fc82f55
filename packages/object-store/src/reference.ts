/*
 * References: item values that name one version of an object. A magic number and a checksum make them recognizable among other values
 * (docs/internals/formats/objects.md).
 */
import { checkBytes, isRangeError, isTypeError, objectWith, utf8 } from "@holdfast/environment/internal";
import { crc32c, frameSpace } from "@holdfast/wire-format/internal";
import { checkLabel, checkObjectName, checkStoreName } from "./names.ts";

/** One version of an object on a volume. */
export interface ObjectReference {
  readonly store: string;
  readonly name: string;
  readonly version: string;
}

/** 0xff, "HFOBJ", 0, 1. No UTF-8 text starts with 0xff. */
const MAGIC: readonly number[] = [0xff, 0x48, 0x46, 0x4f, 0x42, 0x4a, 0, 1];

const LENGTH_BYTES = 2;
const CRC_BYTES = 4;

/**
 * A value that names an object. It does not keep the object from being replaced or deleted.
 *
 * @example
 * await users.put("ada/photo", objectReference(photos.name, await photos.put("ada.jpg", bytes)));
 */
export function objectReference(store: string, object: Omit<ObjectReference, "store">): Uint8Array {
  checkStoreName("store", store);
  objectWith()("object", object);
  checkObjectName("object.name", object.name);
  checkLabel("object.version", object.version);
  const fields = [store, object.name, object.version].map((text) => utf8.encode(text));
  const length = fields.reduce((sum, field) => sum + LENGTH_BYTES + field.length, MAGIC.length + CRC_BYTES);
  const { bytes, view } = frameSpace(new Uint8Array(length));
  bytes.set(MAGIC);
  let at = MAGIC.length;
  for (const field of fields) {
    view.setUint16(at, field.length, true);
    bytes.set(field, at + LENGTH_BYTES);
    at += LENGTH_BYTES + field.length;
  }
  view.setUint32(at, crc32c(bytes.subarray(0, at)), true);
  return bytes;
}

/** Parses a value as an object reference. Returns undefined if the value is not a reference. */
export function parseObjectReference(value: Uint8Array): ObjectReference | undefined {
  checkBytes("value", value);
  if (!MAGIC.every((byte, index) => byte === value[index])) return undefined;
  const { view } = frameSpace(value);
  const end = value.length - CRC_BYTES;
  if (view.getUint32(end, true) !== crc32c(value.subarray(0, end))) return undefined;
  let at = MAGIC.length;
  const field = (): string => {
    const start = at + LENGTH_BYTES;
    at = start + view.getUint16(at, true);
    return utf8.decode(value.subarray(start, at));
  };
  try {
    const reference = { store: field(), name: field(), version: field() };
    return at === end ? reference : undefined;
  } catch (error) {
    // A length points beyond the value, or a field is not UTF-8.
    if (isRangeError(error) || isTypeError(error)) return undefined;
    throw error;
  }
}
