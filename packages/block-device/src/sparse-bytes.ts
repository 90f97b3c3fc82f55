/* The bytes of a memory device. Only pages that were written take memory. */

const PAGE_BYTES = 65_536;

/** Bytes that begin as zeros. */
export class SparseBytes {
  readonly length: number;
  readonly #pages: Map<number, Uint8Array> = new Map();

  constructor(length: number) {
    this.length = length;
  }

  /** Fills `into` with the bytes from `start` on. */
  read(start: number, into: Uint8Array): void {
    for (const { number, offset, part } of partsOf(start, into)) {
      const page = this.#pages.get(number);
      if (page === undefined) part.fill(0);
      else part.set(page.subarray(offset, offset + part.length));
    }
  }

  /** Copies `bytes` to `start`. */
  write(start: number, bytes: Uint8Array): void {
    for (const { number, offset, part } of partsOf(start, bytes)) {
      this.#pages.getOrInsertComputed(number, () => new Uint8Array(PAGE_BYTES)).set(part, offset);
    }
  }
}

interface PagePart {
  readonly number: number;
  /** Where the part begins in its page. */
  readonly offset: number;
  readonly part: Uint8Array;
}

function* partsOf(start: number, bytes: Uint8Array): Generator<PagePart, void, void> {
  for (let done = 0; done < bytes.length;) {
    const offset = (start + done) % PAGE_BYTES;
    const part = bytes.subarray(done, done + PAGE_BYTES - offset);
    yield { number: Math.floor((start + done) / PAGE_BYTES), offset, part };
    done += part.length;
  }
}
