/*
 * The header in front of the value of an item that ends by itself (docs/internals/formats/segments.md). Other items have none, so they cost no byte.
 * A value that begins like a header is stored behind one that says "for ever" (Z1 in docs/internals/protocols/lifetimes.md).
 */
import type { Format } from "@holdfast/wire-format";
import type { ItemPosition } from "./item-position.ts";

/** When an item ends: at its expiry time or with its owner, whichever comes first. */
export interface Lifetime {
  /** Whole milliseconds since 1970, at least 1; `Infinity` for never. */
  readonly endMs: number;
  /**
   * For an ephemeral item, the owner with which it ends: the rid of a member × 2^32 + the number of a scope within that
   * member. Otherwise undefined.
   */
  readonly owner: bigint | undefined;
}

/** Bytes that a lifetime adds to a value. */
export const LIFETIME_BYTES = 32;

/**
 * The earliest expiry time that is assumed for an ephemeral item. It lies in the past, because the item's owner may end
 * at any time.
 */
export const OWNED_END_MS = 1;

/** The layout of the lifetime header, for the record of the protocol. */
export const LIFETIME_FORMAT: Format = { signature: "Lifetime{mark 12,end u64,rid u64,scope u32}" };

/**
 * The first byte of a lifetime header. It never occurs in UTF-8, so one comparison shows that a text value has no
 * header.
 */
const FIRST_BYTE = 0xf7;
const MARK = [FIRST_BYTE, 0x4c, 0x9d, 0x21, 0xe6, 0x83, 0x5a, 0xc0, 0x3b, 0xd4, 0x17, 0xae];
const [END, RID, SCOPE] = [12, 20, 28];

/** True if a value begins with a header. */
export function hasLifetime(
  value: Uint8Array | undefined,
): value is Uint8Array & { readonly 0: typeof FIRST_BYTE } {
  return value?.[0] === FIRST_BYTE && hasLifetimeAt(value, 0, value.length);
}

/** True if the value at `offset` within `bytes` begins with a lifetime header. */
export function hasLifetimeAt(bytes: Uint8Array, offset: number, length: number): boolean {
  if (length < LIFETIME_BYTES || bytes[offset] !== FIRST_BYTE) return false;
  for (let index = 1; index < MARK.length; index += 1)
    if (bytes[offset + index] !== MARK[index]) return false;
  return true;
}

/** Decodes the header that stands at `offset`. */
export function readLifetime(bytes: Uint8Array, offset: number = 0): Lifetime {
  const endMs = wordAt(bytes, offset + END) + wordAt(bytes, offset + END + 4) * 2 ** 32;
  const [low, high] = [wordAt(bytes, offset + RID), wordAt(bytes, offset + RID + 4)];
  return {
    endMs: endMs === 0 ? Infinity : Math.min(endMs, Number.MAX_SAFE_INTEGER),
    owner:
      low + high === 0
        ? undefined
        : (BigInt(high) << 64n) | (BigInt(low) << 32n) | BigInt(wordAt(bytes, offset + SCOPE)),
  };
}

/** The lifetime of the item at a cursor, if it has one. */
export function lifetimeAt({ values, valueOffset, valueLength }: ItemPosition): Lifetime | undefined {
  if (valueLength < LIFETIME_BYTES || values.getUint8(valueOffset) !== FIRST_BYTE) return undefined;
  const header = new Uint8Array(values.buffer, values.byteOffset + valueOffset, LIFETIME_BYTES);
  return hasLifetime(header) ? readLifetime(header) : undefined;
}

/** A scratch header. A view of a short value itself would move the value out of V8's heap, which is slow. */
const HEADER = new Uint8Array(LIFETIME_BYTES);
const HEADER_VIEW = new DataView(HEADER.buffer);

/** A copy of a value behind a header. */
export function withLifetime(value: Uint8Array, { endMs, owner }: Lifetime): Uint8Array {
  const stored = new Uint8Array(LIFETIME_BYTES + value.length);
  HEADER.fill(0).set(MARK);
  if (endMs !== Infinity) HEADER_VIEW.setBigUint64(END, BigInt(endMs), true);
  if (owner !== undefined) {
    HEADER_VIEW.setBigUint64(RID, owner >> 32n, true);
    HEADER_VIEW.setUint32(SCOPE, Number(BigInt.asUintN(32, owner)), true);
  }
  stored.set(HEADER);
  stored.set(value, LIFETIME_BYTES);
  return stored;
}

/** The earliest time at which an item may end. */
export function earliestEndMs({ endMs, owner }: Lifetime): number {
  return owner === undefined ? endMs : OWNED_END_MS;
}

/** Reads a little-endian 32-bit number. Creating a DataView for it would cost more than the rest of a cached read. */
function wordAt(bytes: Uint8Array, offset: number): number {
  let word = 0;
  for (let index = 3; index >= 0; index -= 1) word = word * 256 + (bytes[offset + index] ?? 0);
  return word;
}
