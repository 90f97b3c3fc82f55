/* The settings of a scan. */
import type { KeyRange } from "@holdfast/wire-format";
import type { ReadView } from "./read-view.ts";
import type { WalkOptions } from "./walk.ts";

/** Options of a scan. */
export interface ScanOptions {
  /** If true, the items are returned in descending key order. */
  readonly isReverse?: boolean | undefined;
  /** The maximum number of items. */
  readonly limit?: number | undefined;
  /** Items in a page, 1 … {@link SCAN_PAGE_ITEMS_MAX}. */
  readonly pageItemsMax?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A scan with all its settings. */
export interface Scan extends ScanOptions, WalkOptions {
  readonly range: KeyRange;
  readonly isReverse: boolean;
  /** A hint for the size of the first page, if that page is read locally. */
  readonly expectedItems?: number | undefined;
  /**
   * Set to continue a scan that began in another store of the same volume, as after a rejoin: the read view
   * that it reads (W15).
   */
  readonly readView?: ReadView | undefined;
  /** Returns the source line of the program that began the scan, for a warning. */
  readonly callerLine?: (() => string | undefined) | undefined;
  /** Called before the first page with the scan's read view, or with undefined if no further page follows. */
  readonly onMoment?: ((readView: ReadView | undefined) => void) | undefined;
}
