/* What a page is asked for, and what it shows. */
import type { Collection, Database } from "@holdfast/database";
import type { Content, QueueView } from "@holdfast/http";
import type { WorkStatus } from "@holdfast/monitoring";

/** The rows of one page. */
export const PAGE_COUNT = 25;

/** The parameters in the address of a page. */
export interface Query {
  /** The name of a dataset or a collection. */
  readonly dataset?: string | undefined;
  readonly store?: string | undefined;
  readonly queue?: string | undefined;
  /** Shows only the jobs in this state. */
  readonly state?: string | undefined;
  /** A text that filters the page's list of the names of datasets and stores. */
  readonly names?: string | undefined;
  readonly prefix?: string | undefined;
  readonly index?: string | undefined;
  /** The search in the field of the index at this position. */
  readonly [field: `field${number}`]: string | undefined;
  /** Keeps only the records that contain this text, at the `path` if there is one. */
  readonly text?: string | undefined;
  readonly path?: string | undefined;
  readonly reverse?: string | undefined;
  readonly cursor?: string | undefined;
  /** The cursors of the earlier pages, for a list that has no `previous`. */
  readonly back?: string | undefined;
  /** Shows only the item with this key, in base64url. */
  readonly item?: string | undefined;
  /** Asks for the record `item` as JSON, in place of a page. */
  readonly json?: string | undefined;
}

/** The database and the abort signal for reading the content of one web page. */
export interface Visit {
  readonly db: Database;
  readonly signal: AbortSignal;
}

/** A collection, dataset, queue, store or cache whose content a page can show. */
export interface Source {
  readonly kind: "collection" | "dataset" | "queue" | "store" | "cache";
  readonly name: string;
  /** The encoding that programs have recorded. */
  readonly encoding?: string | undefined;
}

/** An index of a collection. */
export type Index = Awaited<ReturnType<Collection["indexes"]>>[number];

/** A value, already cut to the length that the page shows. */
export interface ShownValue {
  /**
   * The name of the value's format, such as JSON or text. This field and `sizeBytes` are absent for a record of a
   * collection.
   */
  readonly format?: string;
  readonly sizeBytes?: number;
  readonly content: Content;
  readonly isCut: boolean;
}

/** An item, a record or an object. */
export interface Row extends ShownValue {
  readonly key: Uint8Array;
  readonly expiresAtMs?: number | undefined;
  readonly ephemeral?: boolean | undefined;
  readonly modifiedMs?: number;
  /** For a record in a table: one cell for each column. */
  readonly cells?: readonly Content[];
}

/** The result of a search. */
export interface Found {
  readonly rows: readonly Row[];
  /** Leads to the next page, if there is one. */
  readonly cursor?: string | undefined;
  /** Leads to the page before. Only a list that can be read backwards has this field. */
  readonly previous?: string | undefined;
  /** Sentences that say how the search was understood, or what is left out. */
  readonly notes?: readonly string[];
  /** The headings of a table of records. */
  readonly columns?: readonly Content[];
  /** A sentence on how far a search for a text has come, with its earlier pages. */
  readonly progress?: string;
  readonly counts?: readonly Count[];
  /** True if the chosen index cannot answer yet. */
  readonly isUnbuilt?: true;
}

/** Reads a count, and puts it into words. It may take long, so it runs after the rest of the page was sent. */
export type Count = (visit: Visit) => Promise<string>;

/** One page. With a problem it has the parts that were read before, so that a person can correct the search. */
export interface View {
  readonly sources: readonly Source[];
  readonly source?: Source;
  readonly indexes?: readonly Index[];
  readonly work?: readonly WorkStatus[];
  readonly found?: Found;
  readonly queue?: QueueView;
  readonly json?: string;
  readonly problem?: unknown;
}

/** True for stores and caches, whose names are a namespace apart from those of datasets. */
export function holdsObjects({ kind }: Source): boolean {
  return kind === "store" || kind === "cache";
}

/** Encodes a key as base64url, for use in the URL of a page. */
export function idOf(key: Uint8Array): string {
  return Buffer.from(key).toString("base64url");
}

/** The reverse of {@link idOf}. */
export function decodeId(id: string | undefined): Buffer | undefined {
  return id === undefined ? undefined : Buffer.from(id, "base64url");
}

/** A count for people, such as "12,000 records". */
export function amount(count: number, one: string = "record", many: string = `${one}s`): string {
  return `${count.toLocaleString("en")} ${count === 1 ? one : many}`;
}
