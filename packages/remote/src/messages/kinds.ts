/* Kinds of values that only the messages of this package have. */
import { array, type Kind, type MessageCodec, openMessage, string } from "@holdfast/wire-format/internal";

/** Any number. The call that takes it checks its range. */
export const anyNumber: Kind<number> = { kind: "number", pack: checkedNumber, unpack: checkedNumber };

/** A message whose fields `omitted` are absent instead of undefined, as in the objects of the library. */
export function leanMessage<V extends object>(
  name: string,
  shape: { readonly [K in keyof V]-?: Kind<V[K]> },
  omitted: readonly (keyof V)[],
): MessageCodec<V> {
  const codec = openMessage<V>(name, shape);
  const lean = (full: V): V => {
    const value: Partial<V> = {};
    for (const key in full) if (full[key] !== undefined || !omitted.includes(key)) value[key] = full[key];
    // Only optional fields are left out.
    return value as V;
  };
  return {
    ...codec,
    unpack: (data) => lean(codec.unpack(data)),
    decode: (bytes) => lean(codec.decode(bytes)),
  };
}

/** A request or a reply without content. */
export const Nothing: MessageCodec<object> = openMessage("Nothing", {});

/** A word of the user. Any length that a command line has travels, so that the member says what is wrong with it. */
export const Word: Kind<string> = string(1 << 17);

/** A list in a reply. The limit is above what a volume has. */
export function listOf<T>(of: Kind<T>): Kind<readonly T[]> {
  return array(of, 1 << 24);
}

function checkedNumber(value: unknown): number {
  if (typeof value !== "number") throw new RangeError("not a number");
  return value;
}
