/* A handle that has found no record of its dataset's encoding looks again before it decodes its first value. */
import type { ValueGate } from "@holdfast/item-store/internal";
import type { Codec } from "./codecs.ts";

/** The codec of a view. */
export interface GatedCodec<T> extends Codec<T> {
  readonly gate?: ValueGate;
}

/** Call it after a value was found. Undefined if the value may be decoded now. Otherwise it resolves when it may. */
export function settled(
  { gate }: GatedCodec<unknown>,
  signal: AbortSignal | undefined,
): Promise<void> | undefined {
  return gate?.isClosed() === true ? gate.open(signal) : undefined;
}
