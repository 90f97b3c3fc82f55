/* The damage that this server knows of. No merge is planned with these segments, since it would fail. */
import type { Clock } from "@holdfast/environment";
import { shownKey } from "@holdfast/item-store/internal";
import type { SegmentRef } from "@holdfast/segment";
import { DAMAGE_MESSAGES_MAX, type DamagedObjectReport, type DamageStatus } from "@holdfast/volume/internal";
import type { Committer } from "../commits/committer.ts";

/** Two descriptions of damage. `summary` omits keys and object names, for pages and logs; `detail` includes them. */
export interface DamageText {
  readonly summary: string;
  readonly detail: string;
}

/** One segment. */
interface DamagedSegment extends DamageText {
  readonly ref: SegmentRef;
  readonly itemCount: number;
}

/** How long a status waits for the examination of a fresh report. */
const PATIENCE_MS = 2000;

/** The damaged segments and objects that were found during one reign. */
export class KnownDamage {
  readonly segments: Map<bigint, DamagedSegment> = new Map();
  readonly objects: Map<number, DamagedObjectReport> = new Map();
  /** Resolves when all reports so far are examined; undefined if they are. */
  examining: Promise<void> | undefined;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * The known damage, or undefined. Waits briefly for pending examinations, so that a member's next status shows the damage that it
   * reported.
   */
  async status(committer: Committer): Promise<DamageStatus | undefined> {
    if (this.examining !== undefined) {
      const late = Promise.withResolvers<void>();
      const cancel = this.#clock.at(this.#clock.now() + PATIENCE_MS, () => late.resolve());
      await Promise.race([this.examining, late.promise]);
      cancel();
    }
    if (this.objects.size > 0) await this.#forgetReplacedObjects(committer);
    const segments = [...this.segments.values()];
    if (segments.length + this.objects.size === 0) return undefined;
    const texts = [...segments, ...Array.from(this.objects.values(), objectText)].slice(
      0,
      DAMAGE_MESSAGES_MAX,
    );
    return {
      segmentsCount: segments.length,
      objectsCount: this.objects.size,
      lostItemsCount: segments.reduce((sum, { itemCount }) => sum + itemCount, 0),
      summaries: texts.map(({ summary }) => summary),
      messages: texts.map(({ detail }) => detail),
    };
  }

  #forgetReplacedObjects(committer: Committer): Promise<void> {
    return committer.read(async ({ objects }) => {
      for (const id of this.objects.keys()) {
        const head = await objects.head(id);
        if (head?.isNamed !== true || (await objects.stores.get(head.store)) === undefined)
          this.objects.delete(id);
      }
    });
  }
}

function objectText({ store, name }: DamagedObjectReport): DamageText {
  return {
    summary: `An object in store ${store} is damaged: "holdfast repair --dry-run" names it.`,
    detail: `The object ${shownKey(name)} in store ${store} is damaged. Put it again, or see "holdfast repair --dry-run".`,
  };
}
