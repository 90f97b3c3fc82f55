/* Tracks the damage that one scan skips. Older rows of the lost keys stay hidden (V17). */
import { type Gap, type ItemPosition, keyAt, type Salvage } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import { ManifestDamagedError } from "../errors/store-errors.ts";
import type { Skips } from "./damaged-segments.ts";
import { lostRowsOf } from "../errors/lost-items.ts";
import type { LostItems } from "../types/items.ts";

/** The skipped damage of one scan. */
export class SkippedDamage implements Skips {
  readonly #onDamage: (items: LostItems) => void;
  readonly #salvages: Map<bigint, Salvage> = new Map();
  readonly #hiding: Map<Gap, (key: Key) => boolean> = new Map();

  constructor(onDamage: (items: LostItems) => void) {
    this.#onDamage = onDamage;
  }

  /**
   * True if the error has confirmed further damage, which the walk skips from now on. A segment whose blocks were
   * merely reused is never skipped.
   */
  admit(error: unknown): boolean {
    const salvage = error instanceof ManifestDamagedError ? lostRowsOf(error.cause)?.salvage : undefined;
    if (salvage === undefined || this.#salvages.get(salvage.ref.id) === salvage) return false;
    this.#salvages.set(salvage.ref.id, salvage);
    return true;
  }

  confirmed(segment: bigint): Salvage | undefined {
    return this.#salvages.get(segment);
  }

  skip(gap: Gap, { items, hides }: Parameters<Skips["skip"]>[1]): void {
    if (!this.#hiding.has(gap)) this.#onDamage(items);
    this.#hiding.set(gap, hides);
  }

  /** True if a lost row may have replaced this one. */
  hides(position: ItemPosition): boolean {
    return this.#hiding.values().some((hides) => hides(keyAt(position)));
  }
}
