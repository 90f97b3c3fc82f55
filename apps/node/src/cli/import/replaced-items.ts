/* Counts the items that an import replaces. Each key is read just before its write, unless the import began in an empty range. */
import { PAGE_ITEMS_MAX } from "@holdfast/remote/internal";
import type { CommandAccess } from "@holdfast/volume-node/light";
import { countPresent, isUnreadable } from "../reach/present-items.ts";

/** The count of one import. */
export class ReplacedItems {
  readonly #access: CommandAccess;
  readonly #dataset: string;
  readonly #keys: Uint8Array[] = [];
  #count: number | undefined = 0;

  constructor(access: CommandAccess, dataset: string) {
    this.#access = access;
    this.#dataset = dataset;
  }

  /** Undefined if some items could not be read. An import may be what replaces damaged ones. */
  get count(): number | undefined {
    return this.#count;
  }

  /** True if the waiting keys fill a request. */
  get isFull(): boolean {
    return this.#keys.length >= PAGE_ITEMS_MAX;
  }

  add(key: Uint8Array): void {
    if (this.#count !== undefined) this.#keys.push(key);
  }

  /** Looks up the keys that were added since the last call. */
  async read(): Promise<void> {
    try {
      const found = await countPresent(this.#access, this.#dataset, this.#keys.splice(0));
      if (this.#count !== undefined) this.#count += found;
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      this.#count = undefined;
    }
  }
}
