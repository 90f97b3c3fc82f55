import { compareBytes } from "@holdfast/wire-format/internal";
import type { BackupEntry } from "./entries.ts";
import { countWhile, mergePieces } from "./merge.ts";
import type { Piece } from "./names.ts";
import type { BucketAccess } from "./piece-file.ts";

/** Reads ranges of the entries that a chain of pieces gives. Ranges in rising order need one pass over the pieces. */
export class ChainCursor {
  readonly #open: () => ReturnType<typeof mergePieces>;
  #pages: ReturnType<typeof mergePieces>;
  #rest: readonly BackupEntry[] = [];
  #prefix: Uint8Array = new Uint8Array(0);

  constructor(access: BucketAccess, chain: readonly Piece[]) {
    this.#open = () => mergePieces(access, chain);
    this.#pages = this.#open();
  }

  /** The entries whose keys begin with `prefix`. A page is valid until the next one is requested. */
  async *under(prefix: Uint8Array): AsyncGenerator<readonly BackupEntry[], void, void> {
    if (compareBytes(prefix, this.#prefix) <= 0) {
      await this.#pages.return();
      [this.#pages, this.#rest] = [this.#open(), []];
    }
    this.#prefix = prefix;
    do {
      const page = this.#rest.length > 0 ? this.#rest : (await this.#pages.next()).value;
      if (page === undefined) return;
      const start = countWhile(page, (key) => compareBytes(key, prefix) < 0);
      const end = countWhile(page, (key) => compareBytes(key.subarray(0, prefix.length), prefix) <= 0);
      this.#rest = page.slice(end);
      if (start < end) yield page.slice(start, end);
    } while (this.#rest.length === 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pages.return();
  }
}
