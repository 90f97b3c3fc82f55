/*
 * Page-aligned memory for O_DIRECT.
 *
 * Node.js cannot ask for aligned memory, but the memory of WebAssembly starts on a page, and so do its slots here
 * (measured; no native addon is needed). It is never grown, so its address stays. Where there is no WebAssembly, the
 * memory of a resizable buffer serves, which starts on a page too. There are three sizes of slots, so that a burst of
 * large requests does not starve the small ones; who finds none waits in line.
 */
import { invariant, isRangeError } from "@holdfast/environment";
import { webAssemblyHost } from "@holdfast/wire-format/stable";

/** One piece of a pool's memory, in use by one request. */
export interface PoolBuffer {
  /** Where it starts in {@link AlignedPool.memory}. */
  readonly start: number;
  readonly sizeBytes: number;
}

/** Slots of one size. */
export interface BufferClass {
  /** Bytes of each, a multiple of 4096. */
  readonly sizeBytes: number;
  readonly count: number;
}

/** 10 MiB for the whole process: 256 single blocks, 32 medium and 7 large requests at once. */
export const DEFAULT_SLOT_CLASSES: readonly BufferClass[] = [
  { sizeBytes: 4096, count: 256 },
  { sizeBytes: 65_536, count: 32 },
  { sizeBytes: 1_048_576, count: 7 },
];

const PAGE_BYTES = 65_536;

/** A fixed amount of page-aligned memory, lent out in slots. */
export class AlignedPool {
  /** All of it; slots are ranges of this. */
  readonly memory: Buffer;
  /** Bytes of the greatest slot: longer requests are made in pieces. */
  readonly slotBytesMax: number;
  readonly #classes: readonly FreeSlots[];

  /** @param classes - Sizes in rising order. */
  constructor(classes: readonly BufferClass[] = DEFAULT_SLOT_CLASSES) {
    const total = classes.reduce((sum, { sizeBytes, count }) => sum + sizeBytes * count, 0);
    const pages = Math.ceil(total / PAGE_BYTES);
    this.memory = Buffer.from(alignedMemory(pages), 0, pages * PAGE_BYTES);
    this.slotBytesMax = classes.at(-1)?.sizeBytes ?? 0;
    let start = 0;
    this.#classes = classes.map(({ sizeBytes, count }) => {
      const free = Array.from({ length: count }, (_, index) => ({
        start: start + index * sizeBytes,
        sizeBytes,
      }));
      start += sizeBytes * count;
      return new FreeSlots(sizeBytes, free);
    });
  }

  /** Lends a slot of at least `sizeBytes`, at once if one is free. Who asks first is served first. */
  take(sizeBytes: number): PoolBuffer | Promise<PoolBuffer> {
    return this.#classOf(sizeBytes).take();
  }

  /** Lends a slot of at least `sizeBytes` if one is free. */
  tryTake(sizeBytes: number): PoolBuffer | undefined {
    return this.#classOf(sizeBytes).tryTake();
  }

  /** True if at least half of the slots of this size are free. */
  hasPlenty(sizeBytes: number): boolean {
    return this.#classOf(sizeBytes).hasPlenty;
  }

  /** The first bytes of a slot. */
  view({ start }: PoolBuffer, lengthBytes: number): Uint8Array {
    return new Uint8Array(this.memory.buffer, start, lengthBytes);
  }

  /** Takes a slot back. */
  give(slot: PoolBuffer): void {
    this.#classOf(slot.sizeBytes).give(slot);
  }

  #classOf(sizeBytes: number): FreeSlots {
    const found = this.#classes.find((slots) => sizeBytes <= slots.sizeBytes);
    invariant(found !== undefined, `no slot holds ${sizeBytes} bytes`);
    return found;
  }
}

class FreeSlots {
  readonly sizeBytes: number;
  readonly #count: number;
  readonly #free: PoolBuffer[];
  readonly #waiting: PromiseWithResolvers<PoolBuffer>[] = [];

  constructor(sizeBytes: number, free: PoolBuffer[]) {
    this.sizeBytes = sizeBytes;
    this.#count = free.length;
    this.#free = free;
  }

  get hasPlenty(): boolean {
    return 2 * this.#free.length >= this.#count;
  }

  take(): PoolBuffer | Promise<PoolBuffer> {
    const slot = this.#free.pop();
    if (slot !== undefined) return slot;
    const waiting = Promise.withResolvers<PoolBuffer>();
    this.#waiting.push(waiting);
    return waiting.promise;
  }

  tryTake(): PoolBuffer | undefined {
    return this.#free.pop();
  }

  give(slot: PoolBuffer): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#free.push(slot);
    else next.resolve(slot);
  }
}

/**
 * Memory that starts on a page.
 *
 * WebAssembly's sets aside gigabytes of addresses, which `ulimit -v` forbids, and `--jitless` has none. Views of a resizable
 * buffer are slower, so it comes second.
 */
function alignedMemory(pages: number): ArrayBuffer {
  const host = webAssemblyHost();
  try {
    if (host !== undefined) return new host.Memory({ initial: pages, maximum: pages }).buffer;
  } catch (error) {
    if (!isRangeError(error)) throw error;
  }
  return new ArrayBuffer(pages * PAGE_BYTES, { maxByteLength: pages * PAGE_BYTES });
}
