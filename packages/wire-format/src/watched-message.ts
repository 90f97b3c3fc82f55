/*
 * The message codecs of the main entry, which refuse misspelt fields. A misspelt required field fails, but a misspelt
 * optional one would be sent as absent. Only messages with an optional field pay for the check. Holdfast's busy
 * protocols are typed, and use the plain codecs of message.ts.
 */
import * as plain from "./message.ts";
import type { Kind, MessageCodec } from "./message.ts";
import { spellingCheck } from "./misspelt-fields.ts";

/** Declares a message: an array with one entry per field, in the order of the shape. Messages nest. */
export function message<V>(name: string, shape: { readonly [K in keyof V]-?: Kind<V[K]> }): MessageCodec<V> {
  return watched(plain.message(name, shape), shape);
}

/**
 * Declares a message to whose end a later release may add optional fields. A reader skips the fields that it does not know, and takes
 * those that are missing as undefined. Its signature ends with "+".
 */
export function openMessage<V>(
  name: string,
  shape: { readonly [K in keyof V]-?: Kind<V[K]> },
): MessageCodec<V> {
  return watched(plain.openMessage(name, shape), shape);
}

function watched<V>(
  codec: MessageCodec<V>,
  shape: Readonly<Record<string, { readonly kind: string }>>,
): MessageCodec<V> {
  const names = Object.keys(shape);
  // The optional chaining is for field codecs that are written in plain JavaScript, and may lack `kind`.
  const optionals = names.filter((name) => shape[name]?.kind?.startsWith("optional(") === true);
  if (optionals.length === 0) return codec;
  const check = spellingCheck(codec.name, { known: names, optional: optionals });
  const watch = (value: V): V => {
    if (typeof value === "object" && value !== null) check(value);
    return value;
  };
  return {
    ...codec,
    pack: (value) => codec.pack(watch(value)),
    encode: (value) => codec.encode(watch(value)),
  };
}
