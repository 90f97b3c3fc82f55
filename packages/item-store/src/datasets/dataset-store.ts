import type { LiveItemStore, ReadOnlyItemStore } from "../handles/stores.ts";
import type { Past } from "../past/past.ts";

/** The store of a volume, live or at rest, with its snapshots. */
export type DatasetStore = ReadOnlyItemStore & Partial<LiveItemStore> & { readonly past?: Past | undefined };
