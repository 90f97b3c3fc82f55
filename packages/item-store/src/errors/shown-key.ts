/* Names a user's key in a message. */
import { isTypeError, utf8 } from "@holdfast/environment";

/** The key in quotes if it is printable text; otherwise its bytes in hexadecimal. */
export function shownKey(key: Uint8Array | string): string {
  const bytes = typeof key === "string" ? utf8.encode(key) : key;
  try {
    const text = utf8.decode(bytes);
    if (!/\p{C}/u.test(text)) return JSON.stringify(text);
  } catch (error) {
    if (!isTypeError(error)) throw error;
  }
  return `0x${bytes.toHex()}`;
}
