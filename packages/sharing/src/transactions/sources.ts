import type { GroupCommit, LogWriter, Reads } from "@holdfast/item-store/internal";
import type { Router } from "../routing/router.ts";
import type { ScanSources } from "../scans/paged-scan.ts";
import type { Watches } from "./conflicts.ts";
import type { KeyReservations } from "./key-reservations.ts";

/** The dependencies of transactions. */
export interface TransactionSources extends ScanSources {
  readonly reads: Reads;
  readonly commits: GroupCommit;
  readonly watches: Watches;
  readonly logs: LogWriter;
  readonly reservations: KeyReservations;
  readonly router: Router;
  /** The maximum size of the items in one journal entry. */
  readonly itemsBytesMax: () => number;
  readonly valueBytesMax: () => number;
}
