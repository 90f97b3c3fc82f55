import type { LiveItemStore, ReadOnlyItemStore } from "../handles/stores.ts";
import type { Past } from "../past/past.ts";

/**
 * The store that `Dataset` and `Catalog` accept: a live or a resting one, with its snapshots. A program may also pass an object of its
 * own with only some members of a live store. A handle then reads and writes through the calls that every store has.
 */
export type DatasetStore = ReadOnlyItemStore & Partial<LiveItemStore> & { readonly past?: Past | undefined };
