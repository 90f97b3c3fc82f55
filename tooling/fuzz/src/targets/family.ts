/*
 * Targets for lists of message codecs, whose samples come from their signatures.
 */
import type { Format } from "@holdfast/wire-format";
import type { FuzzTarget } from "../target.ts";
import { sampleOf } from "./sample-of.ts";
import { type Codec, roundTrip } from "./structs.ts";

/** One target for many codecs. The first byte of an input chooses the codec, as the command of a request does. */
export function family(name: string, formats: readonly Format[], weight = 4): FuzzTarget {
  const targets = formats.filter(isCodec).map((codec) => roundTrip(name, 1, encodedSample(codec), codec));
  return {
    name,
    weight,
    seeds: targets.flatMap(({ seeds }, index) => seeds.map((seed) => Uint8Array.of(index, ...seed))),
    isFixedLength: false,
    feed: (input, entropy) =>
      targets[(input[0] ?? 0) % targets.length]?.feed(input.subarray(1), entropy) ?? "refused",
  };
}

/** The messages that a package exports. Their signatures list the fields in square brackets. */
export function messagesOf(names: object): readonly Format[] {
  return Object.values(names).filter((value) => /^\w+\[/.test(Object(value).signature ?? ""));
}

export function isCodec(format: Format): format is Format & Codec<unknown> {
  return "decode" in format;
}

export function encodedSample(codec: Format & Codec<unknown>): Uint8Array {
  return codec.encode(sampleOf(codec.signature));
}
