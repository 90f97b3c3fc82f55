/*
 * Which pages of a file the kernel very likely has in memory.
 *
 * Node.js has neither mincore(2) nor RWF_NOWAIT, so this is an estimate: a page counts if this process read it a short while ago, and has
 * not read more since than memory easily holds. Reads that were slow nevertheless show that the kernel drops pages; then none counts.
 */

const PAGE_BYTES = 4096;

/** Pages of one bitmap: 4 KiB for 128 MiB of the file. */
const BITMAP_PAGES = 32_768;

/** A page counts during the generation in which it was read and the next one. */
const GENERATION_MS = 30_000;

/** Copying from memory takes microseconds. A longer read has waited for the disk, or the thread was preempted. */
const SLOW_READ_MS = 0.1;

/** So many quick reads excuse a slow one. */
const SLOW_READ_DOUBT = 16;

const DOUBT_MAX = 16 * SLOW_READ_DOUBT;

/** A range of a file. */
export interface ByteRange {
  readonly position: number;
  readonly lengthBytes: number;
}

type Generation = Map<number, Uint8Array>;

/** The estimate. */
export class ResidentPages {
  readonly #generationPagesMax: number;
  #newer: Generation = new Map();
  #older: Generation = new Map();
  #newerCount = 0;
  #sinceMs = 0;
  #doubt = 0;

  /** @param bytesMax - Bytes that the kernel is trusted to keep. */
  constructor(bytesMax: number) {
    this.#generationPagesMax = bytesMax / PAGE_BYTES / 2;
  }

  /** True if all pages of the range count. */
  has({ position, lengthBytes }: ByteRange, nowMs: number): boolean {
    this.#age(nowMs);
    for (let page = pageOf(position); page * PAGE_BYTES < position + lengthBytes; page += 1)
      if (!isSet(this.#newer, page) && !isSet(this.#older, page)) return false;
    return true;
  }

  /** The range was read. */
  add({ position, lengthBytes }: ByteRange, nowMs: number): void {
    this.#age(nowMs);
    for (let page = pageOf(position); page * PAGE_BYTES < position + lengthBytes; page += 1) {
      if (isSet(this.#newer, page)) continue;
      flip(this.#newer, page);
      this.#newerCount += 1;
    }
  }

  /** The range was written, which takes it out of the page cache. */
  delete({ position, lengthBytes }: ByteRange): void {
    for (const generation of [this.#newer, this.#older])
      for (let page = pageOf(position); page * PAGE_BYTES < position + lengthBytes; page += 1)
        if (isSet(generation, page)) flip(generation, page);
  }

  /** A read of pages that counted took so long. */
  judge(tookMs: number): void {
    this.#doubt = tookMs > SLOW_READ_MS ? this.#doubt + SLOW_READ_DOUBT : Math.max(0, this.#doubt - 1);
    if (this.#doubt < DOUBT_MAX) return;
    this.#newer.clear();
    this.#older.clear();
    this.#newerCount = 0;
    this.#doubt = 0;
  }

  #age(nowMs: number): void {
    const ageMs = nowMs - this.#sinceMs;
    if (ageMs < GENERATION_MS && this.#newerCount < this.#generationPagesMax) return;
    const isIdle = ageMs >= 2 * GENERATION_MS;
    this.#older = isIdle ? new Map() : this.#newer;
    this.#newer = new Map();
    this.#newerCount = 0;
    this.#sinceMs = isIdle ? nowMs : Math.min(nowMs, this.#sinceMs + GENERATION_MS);
  }
}

function pageOf(position: number): number {
  return Math.floor(position / PAGE_BYTES);
}

function isSet(generation: Generation, page: number): boolean {
  const byte = generation.get(Math.floor(page / BITMAP_PAGES))?.[(page % BITMAP_PAGES) >>> 3] ?? 0;
  return (byte & (1 << (page & 7))) !== 0;
}

function flip(generation: Generation, page: number): void {
  const number = Math.floor(page / BITMAP_PAGES);
  const bitmap = generation.get(number) ?? new Uint8Array(BITMAP_PAGES / 8);
  generation.set(number, bitmap);
  const at = (page % BITMAP_PAGES) >>> 3;
  bitmap[at] = (bitmap[at] ?? 0) ^ (1 << (page & 7));
}
