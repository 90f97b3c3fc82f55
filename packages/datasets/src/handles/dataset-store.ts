import type { LiveItemStore, Past, ReadOnlyItemStore } from "@holdfast/item-store/internal";

/** The store of a volume, live or at rest, with its snapshots. */
export type DatasetStore = ReadOnlyItemStore & Partial<LiveItemStore> & { readonly past?: Past | undefined };
