/*
 * Maps a framework's keys to item keys, so that several stores can share a dataset.
 *
 * A framework's key may be any string, such as a long URL. A string that is not a valid item key is stored as its start, a NUL and its
 * hash. Keys with a NUL are hashed too, so no key can pose as another one.
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { wrongType } from "@holdfast/environment/internal";

/** A name and a key fit the 1,024 bytes of an item's key together. */
const NAME_BYTES_MAX = 255;
const KEY_BYTES_MAX = 768;

/** This many characters of a hashed key stay readable. */
const START_LENGTH = 64;

const NUL = "\0";
const LONE_SURROGATES = /\p{Surrogate}/gu;

/** The keys under one name. */
export class KeySpace {
  /** The prefix of all item keys under this name. No key under another name begins with it. */
  readonly prefix: string;

  constructor(name: string) {
    this.prefix = `${fitted(name.replaceAll("%", "%25").replaceAll("/", "%2F"), NAME_BYTES_MAX)}/`;
  }

  /** Converts a framework's key to an item key. */
  itemKeyOf(key: string): string {
    if (typeof key !== "string") throw wrongType("key", "a string", key);
    return this.prefix + fitted(key, KEY_BYTES_MAX);
  }

  /** A prefix of the items of all keys that begin with `start`. Other items may have it too. */
  prefixOf(start: string): string {
    return this.prefix + (/^[ -~]*/.exec(start)?.[0] ?? "").slice(0, START_LENGTH);
  }

  /** The framework's key; undefined if the item's key has only its hash. */
  frameworkKey(itemKey: string): string | undefined {
    const key = itemKey.slice(this.prefix.length);
    return key.includes(NUL) ? undefined : key;
  }
}

function fitted(text: string, bytesMax: number): string {
  const isPlain = !text.includes(NUL) && text.search(LONE_SURROGATES) === -1;
  if (isPlain && Buffer.byteLength(text) <= bytesMax) return text;
  const start = text.slice(0, START_LENGTH).replaceAll(LONE_SURROGATES, "?");
  return start + NUL + createHash("sha256").update(text, "utf16le").digest("base64url");
}
