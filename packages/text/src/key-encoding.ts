/*
 * How keys are written in a call and on a screen: as they are, or in hex or base64 where a keyboard or a terminal has no
 * such bytes.
 */
import { isUtf8 } from "node:buffer";
import { UsageError } from "./errors.ts";

/** The ways to write a key. */
export const KEY_ENCODINGS = ["utf8", "hex", "base64"] as const;

/** One of {@link KEY_ENCODINGS}. */
export type KeyEncoding = (typeof KEY_ENCODINGS)[number];

const FORMS: Readonly<Record<Exclude<KeyEncoding, "utf8">, RegExp>> = {
  hex: /^[0-9a-f]*$/i,
  base64: /^[A-Za-z0-9+/]*={0,2}$/,
};

/** The key that a word of the call stands for. @throws {@link UsageError} */
export function parseKey(word: string, encoding: KeyEncoding): Buffer {
  if (encoding === "utf8") return Buffer.from(word);
  if (!isEncoded(word, encoding)) throw new UsageError(`the key "${word}" is not ${encoding}`);
  return Buffer.from(word, encoding);
}

/** True for whole bytes in hex or base64. Node.js decodes as much as it can, and silently ignores the rest. */
export function isEncoded(text: string, encoding: Exclude<KeyEncoding, "utf8">): boolean {
  // A pattern with a repeated group would overflow the stack on a long value.
  return text.length % (encoding === "hex" ? 2 : 4) === 0 && FORMS[encoding].test(text);
}

/** A key within a message. */
export function nameOfKey(key: Buffer): string {
  return isUtf8(key) ? `"${key.toString("utf8")}"` : `${key.toString("hex")} (hex)`;
}
