/*
 * CRC-32C (Castagnoli, RFC 3720 appendix B.4): reflected polynomial 0x82f63b78, register seeded with all ones,
 * inverted at the end. Slicing by sixteen (after Kounavis and Berry, 2005): one table of sixteen slices, sixteen
 * bytes a step; about 2 µs for 4 KiB. Short inputs go by eight without a view, which costs more than they do; whoever
 * has a view already, of many short inputs in one buffer, uses it. Long inputs go to Node.js, if it has the same checksum.
 */

const POLYNOMIAL = 0x82f63b78;

/** From this length on, the view that reads words pays for itself. */
const LONG_BYTES = 128;

/** From this length on, the call into Node.js pays for itself. It is nearly three times as quick at 4 KiB. */
const NATIVE_BYTES_MIN = 512;

interface ZlibHost {
  readonly process?: {
    getBuiltinModule?(name: "node:zlib"): {
      readonly crc32c?: (bytes: Uint8Array, previous: number) => number;
    };
  };
}

/** Bun, Deno and the first releases of Node.js 26 have none. */
const nativeCrc32c = (globalThis as ZlibHost).process?.getBuiltinModule?.("node:zlib").crc32c;

/** Slice s, value v at s * 256 + v: what byte v contributes to the register s bytes later. */
const TABLE: Int32Array = makeTable();

/** {@link crc32cOfZeroRuns} passes over so many zeros in one step. */
export const ZERO_RUN_BYTES = 128;

/** Byte b of the register, value v at b * 256 + v: what it contributes to the register one run of zeros later. */
const ZERO_RUN_TABLE: Int32Array = makeZeroRunTable();

/** Checksum of `bytes[start..end)`, 0 … 2^32−1; `previous` continues an earlier checksum. */
export function crc32c(bytes: Uint8Array, start = 0, end: number = bytes.length, previous = 0): number {
  if (end - start >= LONG_BYTES) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    return crc32cOfView(view, start, end, previous);
  }
  let crc = ~previous;
  let index = start;
  // Every index below is inside its array, which the compiler cannot see; hence the assertions in this file.
  for (const stop = end - 7; index < stop; index += 8) crc = eight(crc, bytes, index);
  for (; index < end; index += 1) {
    crc = (TABLE[(crc ^ (bytes[index] as number)) & 0xff] as number) ^ (crc >>> 8);
  }
  return ~crc >>> 0;
}

/** {@link crc32c} of the bytes `start..end` of a view. */
export function crc32cOfView(view: DataView, start: number, end: number, previous = 0): number {
  // A range beyond the view is left to the code below, which refuses it.
  if (nativeCrc32c !== undefined && end - start >= NATIVE_BYTES_MIN && start >= 0 && end <= view.byteLength)
    return nativeCrc32c(new Uint8Array(view.buffer, view.byteOffset + start, end - start), previous >>> 0);
  let crc = ~previous;
  let index = start;
  for (const stop = end - 15; index < stop; index += 16) crc = sixteen(crc, view, index);
  for (const stop = end - 3; index < stop; index += 4) crc = four(crc, view, index);
  for (; index < end; index += 1) {
    crc = (TABLE[(crc ^ view.getUint8(index)) & 0xff] as number) ^ (crc >>> 8);
  }
  return ~crc >>> 0;
}

/** Continues the checksum `previous` over `runCount` times {@link ZERO_RUN_BYTES} zeros. */
export function crc32cOfZeroRuns(runCount: number, previous: number): number {
  const t = ZERO_RUN_TABLE;
  let crc = ~previous;
  for (let run = 0; run < runCount; run += 1) {
    crc =
      (t[crc & 0xff] as number) ^
      (t[256 + ((crc >>> 8) & 0xff)] as number) ^
      (t[512 + ((crc >>> 16) & 0xff)] as number) ^
      (t[768 + (crc >>> 24)] as number);
  }
  return ~crc >>> 0;
}

/** The lookups that need the register come last: the others do not wait for it. */
function sixteen(crc: number, view: DataView, index: number): number {
  const t = TABLE;
  const w1 = view.getInt32(index + 4, true);
  const w2 = view.getInt32(index + 8, true);
  const w3 = view.getInt32(index + 12, true);
  const c1 =
    (t[2816 + (w1 & 0xff)] as number) ^
    (t[2560 + ((w1 >>> 8) & 0xff)] as number) ^
    ((t[2304 + ((w1 >>> 16) & 0xff)] as number) ^ (t[2048 + (w1 >>> 24)] as number));
  const c2 =
    (t[1792 + (w2 & 0xff)] as number) ^
    (t[1536 + ((w2 >>> 8) & 0xff)] as number) ^
    ((t[1280 + ((w2 >>> 16) & 0xff)] as number) ^ (t[1024 + (w2 >>> 24)] as number));
  const c3 =
    (t[768 + (w3 & 0xff)] as number) ^
    (t[512 + ((w3 >>> 8) & 0xff)] as number) ^
    ((t[256 + ((w3 >>> 16) & 0xff)] as number) ^ (t[w3 >>> 24] as number));
  const w0 = crc ^ view.getInt32(index, true);
  const c0 =
    (t[3840 + (w0 & 0xff)] as number) ^
    (t[3584 + ((w0 >>> 8) & 0xff)] as number) ^
    ((t[3328 + ((w0 >>> 16) & 0xff)] as number) ^ (t[3072 + (w0 >>> 24)] as number));
  return c0 ^ (c1 ^ c2 ^ c3);
}

function four(crc: number, view: DataView, index: number): number {
  const t = TABLE;
  const word = crc ^ view.getInt32(index, true);
  return (
    (t[768 + (word & 0xff)] as number) ^
    (t[512 + ((word >>> 8) & 0xff)] as number) ^
    ((t[256 + ((word >>> 16) & 0xff)] as number) ^ (t[word >>> 24] as number))
  );
}

function eight(crc: number, bytes: Uint8Array, index: number): number {
  const t = TABLE;
  const word =
    crc ^
    ((bytes[index] as number) |
      ((bytes[index + 1] as number) << 8) |
      ((bytes[index + 2] as number) << 16) |
      ((bytes[index + 3] as number) << 24));
  return (
    (t[1792 + (word & 0xff)] as number) ^
    (t[1536 + ((word >>> 8) & 0xff)] as number) ^
    (t[1280 + ((word >>> 16) & 0xff)] as number) ^
    (t[1024 + (word >>> 24)] as number) ^
    (t[768 + (bytes[index + 4] as number)] as number) ^
    (t[512 + (bytes[index + 5] as number)] as number) ^
    (t[256 + (bytes[index + 6] as number)] as number) ^
    (t[bytes[index + 7] as number] as number)
  );
}

function makeTable(): Int32Array {
  const table = new Int32Array(16 * 256);
  for (let value = 0; value < 256; value += 1) {
    let crc = value;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc & 1) === 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
    table[value] = crc;
  }
  for (let index = 256; index < table.length; index += 1) {
    const crc = table[index - 256] as number;
    table[index] = (crc >>> 8) ^ (table[crc & 0xff] as number);
  }
  return table;
}

/** Zeros change the register linearly, so the entry of a value is the XOR of the entries of its bits. */
function makeZeroRunTable(): Int32Array {
  const zeros = new DataView(new ArrayBuffer(ZERO_RUN_BYTES));
  const table = new Int32Array(4 * 256);
  for (let bit = 0; bit < 32; bit += 1) {
    const entry = ~crc32cOfView(zeros, 0, ZERO_RUN_BYTES, ~(1 << bit));
    const row = (bit >>> 3) * 256;
    const value = 1 << (bit & 7);
    for (let lower = 0; lower < value; lower += 1)
      table[row + value + lower] = entry ^ (table[row + lower] as number);
  }
  return table;
}
