import { type Kind, uint } from "@holdfast/wire-format";

/** One of some words, stored as its index. */
export function oneOf<const T extends string>(words: readonly T[]): Kind<T> {
  return {
    kind: `oneOf(${words.join(",")})`,
    pack: (word) => uint.pack(words.indexOf(word)),
    unpack(data) {
      const word = words[uint.unpack(data)];
      if (word === undefined) throw new RangeError(`not one of ${words.join(", ")}`);
      return word;
    },
  };
}
