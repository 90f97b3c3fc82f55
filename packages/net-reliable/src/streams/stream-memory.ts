/*
 * Memory in which stream bytes are received and checksummed without a copy.
 *
 * The receive slots lie in the memory of the checksum's WebAssembly module. There is one such memory per process. It never grows, because
 * growing would detach the buffers that are being read into. The system allocates only the pages that are used. The most recently returned
 * slot is reused first, so a few slots stay in the processor's cache while readers keep up.
 */
import type { WebAssemblyHost } from "@holdfast/wire-format";
import { webAssemblyHost } from "@holdfast/wire-format/stable";
import { SummedMemory, summedMemoryOf } from "./summed-memory.ts";

/**
 * Payload of one slot: a piece of 256 KiB or a frame of four segments, with a little room to spare. It is large enough to keep reads few,
 * and small enough to be still in the cache when it is read.
 */
export const SLOT_BYTES: number = 264 * 1024;

/** The margin before and after the payload, for headers that arrive with it: one cache line. */
export const SLOT_MARGIN_BYTES = 64;

/** Slots that are checksummed in place: just under 64 MiB. Further slots are allocated as needed and garbage-collected. */
const SLOTS = 247;

/** From one slot to the next. */
const STRIDE_BYTES: number = SLOT_BYTES + 2 * SLOT_MARGIN_BYTES;

/** Slots for received bytes, and the fastest way to checksum them. */
export class StreamMemory {
  readonly #summed: SummedMemory;
  readonly #free: Uint8Array[] = [];

  /** @param host - WebAssembly, or undefined if it is unavailable. There are then no permanent slots. */
  constructor(host: WebAssemblyHost | undefined) {
    this.#summed = new SummedMemory(host, SLOTS * STRIDE_BYTES);
    const { bytes } = this.#summed;
    for (let end = STRIDE_BYTES; end <= bytes.length; end += STRIDE_BYTES)
      this.#free.push(bytes.subarray(end - STRIDE_BYTES, end));
  }

  /** Mixes the bytes `start..end`, whole stripes, into the lanes given. */
  mixStripes(lanes: Uint8Array, bytes: Uint8Array, start: number, end: number): void {
    (summedMemoryOf(bytes) ?? this.#summed).mixStripes(lanes, bytes, start, end);
  }

  /** A slot with arbitrary content: {@link SLOT_BYTES} of payload between two margins. */
  takeSlot(): Uint8Array {
    return this.#free.pop() ?? new Uint8Array(STRIDE_BYTES);
  }

  /** Returns a slot that is no longer read or written. */
  giveSlot(slot: Uint8Array): void {
    if (slot.buffer === this.#summed.bytes.buffer) this.#free.push(slot);
  }
}

let memory: StreamMemory | undefined;

/** The memory of this process. */
export function streamMemory(): StreamMemory {
  return (memory ??= new StreamMemory(webAssemblyHost()));
}
