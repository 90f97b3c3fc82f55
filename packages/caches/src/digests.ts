/** The bytes of a SHA-256 digest in hexadecimal. @throws RangeError */
export function digestOf(hex: string): Uint8Array {
  if (!/^[\da-f]{64}$/i.test(hex)) throw new RangeError("sha256: not 64 hexadecimal digits");
  return Uint8Array.fromHex(hex);
}
