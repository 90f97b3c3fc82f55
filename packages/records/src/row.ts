/* What the readers of all kinds of tables take and give. */
import type { Drawing } from "./drawn-table.ts";
import type { SourceOptions } from "./source-record.ts";

/** How a table is written. */
export interface Dialect {
  readonly separator: string;
  readonly quote: string | false;
  readonly escape: string | undefined;
  readonly cells: SourceOptions["cells"];
  /** The header begins as that of an export does. Such a table has no title, and none of its rows is empty. */
  readonly isExport: boolean;
  /** True if spaces around the separators only align the columns, and are not part of the cells. */
  readonly isSpaced: boolean;
  /**
   * Set for a table that is drawn with bars and lines, as by psql or in Markdown. It has no quotes.
   */
  readonly drawing?: Drawing;
}

/** One parsed row of a CSV or similar table. */
export interface Row {
  readonly cells: readonly string[];
  /** The cells with their escapes, if the reader has them at hand. */
  readonly written?: readonly string[];
  /** The row as it is written in the source, with its line end. */
  readonly text: string;
  /** Why the row cannot be read, worded to continue a message that begins like "line 7". */
  readonly problem?: string;
}
