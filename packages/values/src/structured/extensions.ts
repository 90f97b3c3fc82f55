/* Constants shared by the encoder and the decoder of structured values (docs/internals/formats/datasets.md). */

/** The first byte of a value that is not JSON. Neither MessagePack nor UTF-8 uses it. */
export const MARK = 0xc1;

/** The extension types of MessagePack. Their numbers are stored. */
export const Type = {
  date: 0xff,
  undefined: 0,
  minusZero: 1,
  bigint: 2,
  map: 3,
  set: 4,
  regExp: 5,
  instance: 6,
  text: 7,
  fields: 8,
} as const;

/** The type bytes of MessagePack. Where a type has several sizes, each further byte doubles the size of its number or its length. */
export const Tag = {
  fixMap: 0x80,
  fixArray: 0x90,
  fixText: 0xa0,
  nil: 0xc0,
  false: 0xc2,
  true: 0xc3,
  bytes8: 0xc4,
  extension8: 0xc7,
  float32: 0xca,
  float64: 0xcb,
  uint8: 0xcc,
  int8: 0xd0,
  fixExtension1: 0xd4,
  text8: 0xd9,
  array16: 0xdc,
  map16: 0xde,
  negative: 0xe0,
} as const;
