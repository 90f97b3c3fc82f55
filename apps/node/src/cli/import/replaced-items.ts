/* Counts the items that an import replaces. Each key is read just before its write, unless the import began in an empty range. */
import { KeyTally } from "@holdfast/records";
import type { CommandAccess } from "@holdfast/volume-node/light";
import { countPresent, isUnreadable } from "../reach/present-items.ts";

/** Beyond this many keys, a dry run scans the dataset once: single reads of a volume at rest are slow. */
const LOOK_UPS_MAX = 4096;

/** The count of one import. */
export class ReplacedItems {
  readonly #access: CommandAccess;
  readonly #dataset: string;
  readonly #keys: Uint8Array[] = [];
  readonly #rehearsed = new KeyTally();
  #count: number | undefined = 0;

  constructor(access: CommandAccess, dataset: string) {
    this.#access = access;
    this.#dataset = dataset;
  }

  /** Undefined if some items could not be read, or a dry run had too many keys. An import may be what replaces damaged ones. */
  get count(): number | undefined {
    return this.#count;
  }

  /** Adds a key of a dry run. */
  rehearse(key: Uint8Array): void {
    this.#rehearsed.add(key);
    if (this.#keys.length <= LOOK_UPS_MAX) this.add(key);
  }

  /** Counts the keys of a dry run, which all have this prefix. */
  async endRehearsal(prefix: Uint8Array | undefined): Promise<void> {
    if (this.#keys.length <= LOOK_UPS_MAX) await this.read();
    else if (this.#rehearsed.isWhole) await this.#include(this.#scan(prefix));
    else this.#count = undefined;
  }

  add(key: Uint8Array): void {
    if (this.#count !== undefined) this.#keys.push(key);
  }

  /** Looks up the keys that were added since the last call. */
  read(): Promise<void> {
    return this.#include(countPresent(this.#access, this.#dataset, this.#keys.splice(0)));
  }

  async #scan(prefix: Uint8Array | undefined): Promise<number> {
    let found = 0;
    for await (const page of this.#access.pages(this.#dataset, prefix === undefined ? {} : { prefix }))
      found += page.filter(({ key }) => this.#rehearsed.has(key)).length;
    return found;
  }

  async #include(counting: Promise<number>): Promise<void> {
    try {
      const found = await counting;
      if (this.#count !== undefined) this.#count += found;
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      this.#count = undefined;
    }
  }
}
