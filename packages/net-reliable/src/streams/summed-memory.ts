/*
 * Memory whose bytes are checksummed in place.
 *
 * A vector instruction can access only the memory of its WebAssembly module. Other bytes must be copied there first, which takes nearly as
 * long as the checksum.
 */
import { described } from "@holdfast/environment/stable";
import { type VectorLanes, type WebAssemblyHost, makeLanes } from "@holdfast/wire-format";
import { STRIPE_BYTES, frameSpace, webAssemblyHost } from "@holdfast/wire-format/stable";
import { stripeMixing } from "./stripes.ts";

/** The memory before this offset is reserved for the lanes. */
const BYTES_START: number = 64 * 1024;

/** Well below 4 GiB, where the end address would wrap to 0 in the module. */
const SIZE_BYTES_MAX: number = 1024 * 1024 * 1024;

/** Checksum lanes and a buffer in the same memory. */
export class SummedMemory {
  /** The memory after the lanes. It is empty without WebAssembly, because it then has no advantage. */
  readonly bytes: Uint8Array;
  readonly #lanes: VectorLanes;
  readonly #laneBytes: Uint8Array;

  /** @param host - WebAssembly; undefined where there is none. */
  constructor(host: WebAssemblyHost | undefined, sizeBytes: number) {
    this.#lanes = makeLanes(stripeMixing, host, BYTES_START + sizeBytes);
    const { buffer } = this.#lanes;
    this.#laneBytes = new Uint8Array(buffer, 0, STRIPE_BYTES);
    const isShort = buffer.byteLength < BYTES_START + sizeBytes;
    this.bytes = isShort ? new Uint8Array(0) : new Uint8Array(buffer, BYTES_START, sizeBytes);
  }

  /** Mixes the bytes `start..end`, whole stripes, into the lanes given; fastest where they are {@link bytes}. */
  mixStripes(lanes: Uint8Array, bytes: Uint8Array, start: number, end: number): void {
    this.#laneBytes.set(lanes);
    this.#lanes.mix(frameSpace(bytes), start, end);
    lanes.set(this.#laneBytes);
  }
}

/** The memories of senders, by their underlying buffer. */
const memories: WeakMap<ArrayBufferLike, SummedMemory> = new WeakMap();

/** The memory that these bytes are part of, if {@link streamBuffer} made it. */
export function summedMemoryOf(bytes: Uint8Array): SummedMemory | undefined {
  return memories.get(bytes.buffer);
}

/**
 * A zeroed, page-aligned buffer for a sender that reuses its memory. It works like `new Uint8Array(sizeBytes)`, but a stream checksums it
 * without a copy, which is about 10 % faster overall.
 *
 * Create few and keep them. Each is a WebAssembly memory, for which the system reserves several GiB of address space. If no address space
 * is left, the result is an ordinary buffer.
 *
 * @throws RangeError when `sizeBytes` is not an integer from 1 to 1 GiB.
 */
export function streamBuffer(sizeBytes: number): Uint8Array {
  if (!Number.isInteger(sizeBytes) || sizeBytes < 1 || sizeBytes > SIZE_BYTES_MAX)
    throw new RangeError(
      `sizeBytes must be a whole number from 1 to ${SIZE_BYTES_MAX}, not ${described(sizeBytes)}`,
    );
  const memory = new SummedMemory(webAssemblyHost(), sizeBytes);
  if (memory.bytes.length === 0) return new Uint8Array(sizeBytes);
  memories.set(memory.bytes.buffer, memory);
  return memory.bytes;
}
