/* Keys and values for tests. */
import type { Key } from "@holdfast/wire-format";
import { userKey } from "../src/index.ts";

export const FSID = 0x1234n;
const DATASET = 7n;

const encoder = new TextEncoder();

/** The bytes of a text. */
export function text(value: string): Uint8Array {
  return encoder.encode(value);
}

/** A user key of the test's dataset. */
export function key(name: string): Key {
  return userKey(DATASET, text(name));
}
