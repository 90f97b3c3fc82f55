/*
 * The size limit for values. A limit of up to 1 MiB includes an item's lifetime header. A higher limit, as in a store with long values,
 * excludes it.
 */
import { hasLifetime, LIFETIME_BYTES, LONG_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { ValueTooLongError } from "../errors/store-errors.ts";
import { ITEM_VALUE_BYTES_MAX } from "../types/operation.ts";

/** True if a store with this limit takes long values. */
export function takesLongValues(valueBytesMax: number): boolean {
  return valueBytesMax > ITEM_VALUE_BYTES_MAX;
}

/** Checks a value as it is stored. @throws {@link ValueTooLongError} */
export function checkStoredLength(stored: Uint8Array, valueBytesMax: number): void {
  if (stored.length <= valueBytesMax) return;
  const isLong = takesLongValues(valueBytesMax);
  const lengthBytes = isLong && hasLifetime(stored) ? stored.length - LIFETIME_BYTES : stored.length;
  if (lengthBytes <= valueBytesMax) return;
  // Above this absolute maximum a larger volume would not help, so the error reports it instead of the volume's limit.
  const mostBytes = isLong ? LONG_VALUE_BYTES_MAX : ITEM_VALUE_BYTES_MAX;
  throw new ValueTooLongError(lengthBytes, lengthBytes > mostBytes ? mostBytes : valueBytesMax);
}

/** Checks a value that is about to get a lifetime. @throws {@link ValueTooLongError} */
export function checkLengthWithLifetime({ length }: Uint8Array, valueBytesMax: number): void {
  // With long values only the absolute maximum is checked here. The store checks its own limit later.
  const bytesMax = takesLongValues(valueBytesMax) ? LONG_VALUE_BYTES_MAX : valueBytesMax - LIFETIME_BYTES;
  if (length > bytesMax) throw new ValueTooLongError(length, bytesMax);
}
