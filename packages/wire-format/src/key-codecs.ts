/*
 * Keys of any length in structs and in messages. Both codecs refuse bytes that are no key, in both directions.
 */
import { blob, type Field } from "./fields.ts";
import { checkKey, KEY_BYTES_MAX, type Key } from "./key.ts";
import { binary } from "./kinds.ts";
import type { Kind } from "./message.ts";

const inStruct = blob(KEY_BYTES_MAX);
const inMessage = binary(KEY_BYTES_MAX);

/** A key in a struct: a u16 length, the key, and zeros up to the longest key. Reading copies. */
export const keyField: Field<Key> = {
  kind: `key(${KEY_BYTES_MAX})`,
  sizeBytes: inStruct.sizeBytes,
  write: (view, offset, key) => inStruct.write(view, offset, checked(key)),
  read: (view, offset) => checked(inStruct.read(view, offset)),
};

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
