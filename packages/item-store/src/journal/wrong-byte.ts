/* Finds the one wrong byte that explains a failed CRC-32C. The checksum is linear: its error depends only on that byte's error and place. */

/** The reflected polynomial of CRC-32C. */
const POLYNOMIAL = 0x82f63b78;

/** A byte, and the bits of it that are wrong. */
export interface WrongByte {
  readonly offset: number;
  readonly bits: number;
}

/**
 * Undefined if no single byte of the `lengthBytes` explains the mismatch. Other damage is mistaken for one wrong byte with a chance
 * of `lengthBytes` in 2^24.
 *
 * @param difference - The computed checksum xor the stored one; not 0.
 */
export function findWrongByte(difference: number, lengthBytes: number): WrongByte | undefined {
  let register = difference | 0;
  for (let offset = lengthBytes - 1; offset >= 0; offset -= 1) {
    for (let bit = 0; bit < 8; bit += 1)
      register = register < 0 ? ((register ^ POLYNOMIAL) << 1) | 1 : register << 1;
    if (register >>> 8 === 0) return { offset, bits: register };
  }
  return undefined;
}
