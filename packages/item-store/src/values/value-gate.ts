/* A handle that has found no record of its dataset's encoding looks again before it decodes its first value. */
import type { Codec } from "./codecs.ts";

/** Holds back the first value that a handle finds, until the handle knows how to decode it. */
export interface ValueGate {
  isClosed(): boolean;
  open(signal: AbortSignal | undefined): Promise<void>;
}

/** The key under which a view finds the gate of its codec. */
export const VALUE_GATE: unique symbol = Symbol("value gate");

/** The codec of a view. */
export interface GatedCodec<T> extends Codec<T> {
  readonly [VALUE_GATE]?: ValueGate;
}
