/* What a page is asked for, and what it shows. */
import type { Collection, Database } from "@holdfast/database";
import type { Content } from "@holdfast/http/internal";

/** The rows of one page. */
export const PAGE_COUNT = 25;

/** The parameters in the address of a page. */
export interface Query {
  /** The name of a dataset, a collection or the dataset of a queue. */
  readonly dataset?: string | undefined;
  readonly store?: string | undefined;
  /** Narrows the list of names. */
  readonly names?: string | undefined;
  readonly prefix?: string | undefined;
  readonly index?: string | undefined;
  /** The search in the field of the index at this position. */
  readonly [field: `field${number}`]: string | undefined;
  readonly reverse?: string | undefined;
  readonly cursor?: string | undefined;
  /** Shows only the item with this key, in base64url. */
  readonly item?: string | undefined;
}

/** The database while one page is read. */
export interface Visit {
  readonly db: Database;
  readonly signal: AbortSignal;
}

/** Something that holds items. */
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
  /** Absent for a record, as its size is. */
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
}

/** The result of a search. */
export interface Found {
  readonly rows: readonly Row[];
  /** Leads to the next page, if there is one. */
  readonly cursor?: string | undefined;
  /** Sentences that say how the search was understood, or what is left out. */
  readonly notes?: readonly string[];
}

/** One page. With a problem it has the parts that were read before, so that a person can correct the search. */
export interface View {
  readonly sources: readonly Source[];
  readonly source?: Source;
  readonly indexes?: readonly Index[];
  readonly found?: Found;
  readonly problem?: unknown;
}

/** Stores and caches have names of their own, beside those of datasets. */
export function holdsObjects({ kind }: Source): boolean {
  return kind === "store" || kind === "cache";
}

/** A key within an address. */
export function idOf(key: Uint8Array): string {
  return Buffer.from(key).toString("base64url");
}
