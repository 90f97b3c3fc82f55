/* Binary data as the name of its class and its bytes. */
import { Buffer } from "node:buffer";
import { types } from "node:util";
import { kindOf } from "@holdfast/datasets/internal";

/** The constructors of typed arrays and `DataView` by their stored names. */
const VIEWS: ReadonlyMap<string, new (buffer: ArrayBuffer) => ArrayBufferView> = new Map(
  Object.entries({
    Int8Array,
    Uint8Array,
    Uint8ClampedArray,
    Int16Array,
    Uint16Array,
    Int32Array,
    Uint32Array,
    Float16Array,
    Float32Array,
    Float64Array,
    BigInt64Array,
    BigUint64Array,
    DataView,
  }),
);

/** The class of binary data, and a view of its bytes. Undefined for any other object. */
export function binaryPartsOf(value: object): [kind: string, bytes: Uint8Array] | undefined {
  if (!ArrayBuffer.isView(value))
    return types.isArrayBuffer(value) ? ["ArrayBuffer", new Uint8Array(value)] : undefined;
  const [kind, bytes] = [kindOf(value), new Uint8Array(value.buffer, value.byteOffset, value.byteLength)];
  return VIEWS.has(kind) ? [Buffer.isBuffer(value) ? "Buffer" : kind, bytes] : undefined;
}

/** The inverse of {@link binaryPartsOf}. The result has a buffer of its own, which holds nothing else. */
export function binaryOf(kind: string, bytes: Uint8Array): object {
  const { buffer } = new Uint8Array(bytes);
  if (kind === "ArrayBuffer") return buffer;
  if (kind === "Buffer") return Buffer.from(buffer);
  const View = VIEWS.get(kind);
  if (View === undefined) throw new TypeError("the value has bytes of an unknown type");
  return new View(buffer);
}
