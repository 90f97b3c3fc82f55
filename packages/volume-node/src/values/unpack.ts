/* Reads the MessagePack of a structured value. */
import { Buffer } from "node:buffer";
import { isBytes, utf8 } from "@holdfast/environment/internal";
import { decode, Decoder, type DecoderOptions, ExtensionCodec } from "@msgpack/msgpack";
import { Type, VIEWS } from "./extensions.ts";

/** The library drops a leading U+FEFF from strings that are longer than this. */
const INTACT_BYTES_MAX = 200;

const BYTE_ORDER_MARK = Buffer.from("\ufeff");

/** The library refuses to read fields with these names, though it writes them, and stored values have them. */
const REFUSED_NAMES = ["constructor", "prototype"];

/** Each as a short string of MessagePack, so that the word within a text is not found. */
const PACKED_REFUSED_NAMES = REFUSED_NAMES.map((name) =>
  Buffer.from([0xa0 + name.length, ...Buffer.from(name)]),
);

/** Stands before a refused name while the library reads. No UTF-8 decodes to a lone surrogate. */
const DISGUISE = "\ud800";

const WHOLE_NAMES: NonNullable<DecoderOptions["keyDecoder"]> = {
  canBeCached: () => true,
  decode(bytes, offset, length) {
    const name = utf8.decode(bytes.subarray(offset, offset + length));
    return REFUSED_NAMES.includes(name) ? DISGUISE + name : name;
  },
};

/** A MessagePack extension codec that decodes every extension as null, without reading its content. */
const NO_EXTENSIONS = { tryToEncode: (): null => null, decode: (): null => null };

let extensionCodec: ExtensionCodec | undefined;
let decoder: Decoder | undefined;

/** Decodes a value. The result may keep a reference to `bytes`. */
export function unpack(bytes: Uint8Array): unknown {
  extensionCodec ??= readersOfExtensions();
  if (!mayBeMisread(bytes)) return (decoder ??= new Decoder({ extensionCodec })).decode(bytes);
  // The library may drop a string's leading U+FEFF, so the bytes are decoded twice. With `rawStrings` the strings are
  // intact but look like binary values; the normal decoding shows which are strings.
  return restored(
    decode(bytes, { extensionCodec, keyDecoder: WHOLE_NAMES }),
    decode(bytes, { extensionCodec: NO_EXTENSIONS, keyDecoder: WHOLE_NAMES, rawStrings: true }),
  );
}

function mayBeMisread(bytes: Uint8Array): boolean {
  const holds = (part: Buffer): boolean =>
    Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(part);
  if (bytes.length > INTACT_BYTES_MAX && holds(BYTE_ORDER_MARK)) return true;
  // Most values lack even the first byte, which is the cheaper search.
  return PACKED_REFUSED_NAMES.some((name) => bytes.includes(name[0] as number) && holds(name));
}

/**
 * Restores disguised names, and strings that lost a leading U+FEFF: replaces each string in `value` by decoding the
 * bytes at the same place in `raw`, which is the same MessagePack read with raw strings and without extensions.
 */
function restored(value: unknown, raw: unknown): unknown {
  if (isBytes(raw)) return typeof value === "string" ? utf8.decode(raw) : value;
  if (typeof raw !== "object" || raw === null) return value;
  // The cast is safe: `value` and `raw` are two decodings of the same bytes, so their arrays and objects are in the
  // same places.
  const parts = value as Record<string, unknown>;
  if (Array.isArray(raw)) return raw.map((part, index) => restored(parts[index], part));
  return Object.fromEntries(
    Object.entries(raw).map(([name, part]) => [
      name.startsWith(DISGUISE) ? name.slice(1) : name,
      restored(parts[name], part),
    ]),
  );
}

function readersOfExtensions(): ExtensionCodec {
  const codec = new ExtensionCodec();
  // Registers the decoder of one MessagePack extension type. The cast to `Content` relies on what the encoder writes
  // for that type.
  const read = <Content>(type: number, make: (content: Content) => unknown): void =>
    codec.register({ type, encode: () => null, decode: (bytes) => make(unpack(bytes) as Content) });
  read(Type.undefined, () => undefined);
  read(Type.minusZero, () => -0);
  read<string>(Type.bigint, BigInt);
  read<string>(Type.text, JSON.parse);
  read<[unknown, unknown][]>(Type.map, (entries) => new Map(entries));
  read<unknown[]>(Type.set, (members) => new Set(members));
  read<[string, string]>(Type.regExp, ([source, flags]) => new RegExp(source, flags));
  read<[string, unknown][]>(Type.fields, Object.fromEntries);
  read<[string, Uint8Array]>(Type.binary, ([kind, bytes]) => {
    const { buffer } = new Uint8Array(bytes);
    if (kind === "ArrayBuffer") return buffer;
    if (kind === "Buffer") return Buffer.from(buffer);
    const View = Object.hasOwn(VIEWS, kind) ? VIEWS[kind] : undefined;
    if (View === undefined) throw new TypeError("the value has bytes of an unknown type");
    return new View(buffer);
  });
  return codec;
}
