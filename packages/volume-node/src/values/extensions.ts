/* Constants shared by the encoder and the decoder of structured values (docs/internals/formats/datasets.md). */

/** The extension types of MessagePack. Their numbers are stored. */
export const Type = {
  undefined: 0,
  minusZero: 1,
  bigint: 2,
  map: 3,
  set: 4,
  regExp: 5,
  binary: 6,
  text: 7,
  fields: 8,
} as const;

/** The constructors of typed arrays and `DataView` by their stored names, except `Buffer` and `Uint8Array`. */
export const VIEWS: Readonly<Record<string, new (buffer: ArrayBuffer) => ArrayBufferView>> = {
  Int8Array,
  Uint8ClampedArray,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  Float32Array,
  Float64Array,
  BigInt64Array,
  BigUint64Array,
  DataView,
};
