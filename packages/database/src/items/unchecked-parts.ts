import type { Codec } from "@holdfast/datasets/internal";
import type { ItemsParts } from "../transactions/transaction-types.ts";

/** The parts of a handle that an adapter uses. It has the encoding that it names, and no checks. */
export function uncheckedParts<T>(parts: ItemsParts<T>): ItemsParts<T> {
  // The cast is safe: `recorded` was made for the same handle as `encoding`.
  const encoding = (parts.recorded?.codec.named as Codec<T> | undefined) ?? parts.encoding;
  return { ...parts, encoding, recorded: undefined, checks: undefined };
}
