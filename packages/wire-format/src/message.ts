/*
 * Message bodies: values declared once, carried as MessagePack arrays in the order of the declaration.
 *
 * Nothing that arrives is trusted: extension types, maps, nesting beyond the declared shape, bytes behind the value
 * and lengths beyond the declared limits are refused. Maps never occur, so neither do prototype keys.
 * @msgpack/msgpack carries them because it is the field's best kept codec (decision 21); the limit of
 * nesting, and that nothing is allocated beyond what arrived, are ours: the library has neither (measured).
 */
import { messageOf } from "@holdfast/environment/stable";
import { Decoder, Encoder, ExtensionCodec } from "@msgpack/msgpack";
import { MessageError } from "./errors.ts";

/** Deepest nesting of a body: a message, a list in it, an entry of the list, a list in the entry, a leaf. */
export const MESSAGE_DEPTH_MAX = 8;

/** One kind of value in a message. */
export interface Kind<T> {
  readonly kind: string;
  /** The value as MessagePack data. @throws RangeError when it breaks a limit. */
  pack(value: T): unknown;
  /** The value in decoded data. @throws RangeError when it is something else. */
  unpack(data: unknown): T;
}

/** The codec of one message body. */
export interface MessageCodec<V> extends Kind<V> {
  readonly name: string;
  /** One line that changes whenever the shape does; goes into the format hash. */
  readonly signature: string;
  /** @throws {@link MessageError} `ERR_HOLDFAST_MESSAGE_SHAPE` when a value breaks its limit. */
  encode(value: V): Uint8Array;
  /** @throws {@link MessageError} when the bytes are not exactly one such message. Binary fields are copies. */
  decode(bytes: Uint8Array): V;
}

type Shape<V> = { readonly [K in keyof V]-?: Kind<V[K]> };

/** Declares a message: an array with one entry per field, in the order of the shape. Messages nest. */
export function message<V>(name: string, shape: { readonly [K in keyof V]-?: Kind<V[K]> }): MessageCodec<V> {
  return codecOf(name, shape, "");
}

/**
 * Declares a message to whose end a later release may add optional fields. A reader skips the fields that it does not know, and takes
 * those that are missing as undefined. Its signature ends with "+".
 */
export function openMessage<V>(name: string, shape: Shape<V>): MessageCodec<V> {
  return codecOf(name, shape, "+");
}

function codecOf<V>(name: string, shape: Shape<V>, end: "" | "+"): MessageCodec<V> {
  const entries = Object.entries(shape) as [keyof V & string, Kind<V[keyof V & string]>][];
  const signature = `${name}[${entries.map(([key, kind]) => `${key}:${kind.kind}`).join(",")}]${end}`;
  const fields = entries.map(([key, kind]) => ({ key, kind }));
  return { name, kind: signature, signature, pack, unpack, encode, decode };

  function pack(value: V): unknown {
    const data: unknown[] = [];
    try {
      for (const { key, kind } of fields) data.push(kind.pack(value[key]));
    } catch (cause) {
      throw fieldError(fields[data.length]?.key, cause);
    }
    return data;
  }

  function unpack(data: unknown): V {
    if (!Array.isArray(data)) throw new RangeError("not an array");
    if (data.length !== entries.length && end === "")
      throw new RangeError(`${data.length} fields instead of ${entries.length}`);
    const value: Partial<V> = {};
    let index = 0;
    try {
      for (const { key, kind } of fields) {
        value[key] = kind.unpack(data[index] ?? null);
        index += 1;
      }
    } catch (cause) {
      throw fieldError(fields[index]?.key, cause);
    }
    // Every field of the shape was set, and the shape has every key of V.
    return value as V;
  }

  function encode(value: V): Uint8Array {
    try {
      return encoder.encode(pack(value));
    } catch (cause) {
      throw shapeError(name, cause);
    }
  }

  function decode(bytes: Uint8Array): V {
    const data = decodeData(name, bytes);
    try {
      return unpack(data);
    } catch (cause) {
      throw shapeError(name, cause);
    }
  }
}

// `useBigInt64`: 64-bit integers are bigint and nothing else is, so u64 fields and numbers never mix.
// The encoder counts the leaves as a level of their own.
const encoder = new Encoder({ useBigInt64: true, maxDepth: MESSAGE_DEPTH_MAX + 1 });

const noExtensions = new ExtensionCodec();

const decoder = new Decoder({
  useBigInt64: true,
  extensionCodec: noExtensions,
  maxExtLength: 0,
  maxMapLength: 0,
  // No list of ours is longer; the kinds below set the real limit of each field.
  maxArrayLength: 1 << 16,
});

function decodeData(name: string, bytes: Uint8Array): unknown {
  refuseBombs(name, bytes);
  try {
    return decoder.decode(bytes);
  } catch (cause) {
    throw new MessageError(
      "ERR_HOLDFAST_MESSAGE_MALFORMED",
      `${name} is not well-formed MessagePack: ${messageOf(cause)}`,
      name,
      { cause },
    );
  }
}

/**
 * Refuses what would cost the decoder more than its bytes: nesting without end, and arrays that announce more entries
 * than bytes follow, for which it would take memory at once. Looks at the bytes alone and never recurses; what is
 * malformed otherwise may pass, the decoder judges that.
 */
function refuseBombs(name: string, bytes: Uint8Array): void {
  // For each open container, what is still owed when it ends.
  const owedAfter: number[] = [];
  let offset = 0;
  // Items that are announced and have not begun; each takes a byte at least.
  let owed = 1;
  while (offset < bytes.length && owed > 0) {
    const tag = bytes[offset] ?? 0;
    let children = 0;
    offset += 1;
    if (tag >= 0x80 && tag <= 0x9f) children = (tag <= 0x8f ? 2 : 1) * (tag & 0x0f);
    else if (tag >= 0xa0 && tag <= 0xbf) offset += tag & 0x1f;
    else if (tag >= 0xc0 && tag <= 0xdf) {
      const { 0: sizeBytes, 1: kind } = TAGS[tag - 0xc0] as Tagged;
      const length = kind === "fixed" ? 0 : lengthAt(bytes, offset, sizeBytes);
      offset += sizeBytes + (kind === "sized" ? length : 0);
      if (kind !== "sized") children = (kind === "map" ? 2 : 1) * length;
    }
    owed += children - 1;
    if (owed > Math.max(bytes.length - offset, 0)) {
      const reason = `${name} announces ${owed} more entries, ${Math.max(bytes.length - offset, 0)} bytes are left`;
      throw new MessageError("ERR_HOLDFAST_MESSAGE_MALFORMED", reason, name);
    }
    if (children > 0) owedAfter.push(owed - children);
    else while (owedAfter.at(-1) === owed) owedAfter.pop();
    if (owedAfter.length > MESSAGE_DEPTH_MAX) {
      const reason = `${name} nests deeper than ${MESSAGE_DEPTH_MAX}`;
      throw new MessageError("ERR_HOLDFAST_MESSAGE_LIMIT", reason, name);
    }
  }
}

function lengthAt(bytes: Uint8Array, offset: number, sizeBytes: number): number {
  // A length cut off by the end of the input: the decoder will say so.
  if (offset + sizeBytes > bytes.length) return 0;
  let length = 0;
  for (let index = offset; index < offset + sizeBytes; index += 1)
    length = 256 * length + (bytes[index] ?? 0);
  return length;
}

type Tagged = readonly [number, "fixed" | "array" | "map" | "sized"];

/** For each tag from 0xc0 to 0xdf: bytes behind the tag that are fixed or that hold a length. Extensions are skipped roughly: the decoder refuses them. */
const TAGS: readonly Tagged[] = [
  [0, "fixed"],
  [0, "fixed"],
  [0, "fixed"],
  [0, "fixed"],
  [1, "sized"],
  [2, "sized"],
  [4, "sized"],
  [1, "sized"],
  [2, "sized"],
  [4, "sized"],
  [4, "fixed"],
  [8, "fixed"],
  [1, "fixed"],
  [2, "fixed"],
  [4, "fixed"],
  [8, "fixed"],
  [1, "fixed"],
  [2, "fixed"],
  [4, "fixed"],
  [8, "fixed"],
  [2, "fixed"],
  [3, "fixed"],
  [5, "fixed"],
  [9, "fixed"],
  [17, "fixed"],
  [1, "sized"],
  [2, "sized"],
  [4, "sized"],
  [2, "array"],
  [4, "array"],
  [2, "map"],
  [4, "map"],
];

function fieldError(key: string | undefined, cause: unknown): RangeError {
  return new RangeError(`${key}: ${messageOf(cause)}`, { cause });
}

function shapeError(name: string, cause: unknown): MessageError {
  return new MessageError(
    "ERR_HOLDFAST_MESSAGE_SHAPE",
    `${name} has the wrong shape: ${messageOf(cause)}`,
    name,
    {
      cause,
    },
  );
}
