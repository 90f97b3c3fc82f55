/* Keys of any length in messages. The codec refuses bytes that are no key, in both directions. */
import { checkKey, KEY_BYTES_MAX, type Key } from "./key.ts";
import { binary } from "./kinds.ts";
import type { Kind } from "./message.ts";

const inMessage = binary(KEY_BYTES_MAX);

/** A key in a message, where it takes only its own length. Unpacking copies. */
export const keyKind: Kind<Key> = {
  kind: `key(${KEY_BYTES_MAX})`,
  pack: (key) => inMessage.pack(checked(key)),
  unpack: (data) => checked(inMessage.unpack(data)),
};

function checked(key: Uint8Array): Key {
  checkKey("key", key);
  return key;
}
