/* The parts that calls on items share. */
import { LONG_VALUE_BYTES_MAX, USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import {
  array,
  binary,
  bool,
  type Kind,
  type MessageCodec,
  openMessage,
  optional,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { CHANGES_MAX, MESSAGE_ITEMS_MAX, NAME_LENGTH_MAX, PAGE_ITEMS_MAX } from "../limits.ts";
import { anyNumber, leanMessage, Word } from "./kinds.ts";

/** The name of a dataset, a store or an object, or a short text. */
export const Name: Kind<string> = string(NAME_LENGTH_MAX);

/** A key. */
export const ItemKey: Kind<Uint8Array> = binary(USER_KEY_BYTES_MAX);

/** The keys of one read. */
export const ItemKeys: Kind<readonly Uint8Array[]> = array(ItemKey, PAGE_ITEMS_MAX);

/** A value, or none. */
export const ItemValue: Kind<Uint8Array | undefined> = optional(binary(LONG_VALUE_BYTES_MAX));

/** How long an item lives. */
export interface SentLifetime {
  readonly expiresMs?: number | undefined;
  readonly expiresAtMs?: number | undefined;
  readonly ephemeral?: boolean | undefined;
}

const LIFETIME = {
  expiresMs: optional(anyNumber),
  expiresAtMs: optional(anyNumber),
  ephemeral: optional(bool),
};
const LIFETIME_FIELDS = ["expiresMs", "expiresAtMs", "ephemeral"] as const;

export const SentLifetime: MessageCodec<SentLifetime> = leanMessage<SentLifetime>(
  "SentLifetime",
  LIFETIME,
  LIFETIME_FIELDS,
);

/** One change; without a value it deletes. */
export interface SentChange extends SentLifetime {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  /** Not in a batch, which reads nothing. */
  readonly keepLifetime?: boolean | undefined;
}

export const SentChange: MessageCodec<SentChange> = leanMessage<SentChange>(
  "SentChange",
  {
    key: ItemKey,
    value: optional(binary(LONG_VALUE_BYTES_MAX)),
    ...LIFETIME,
    keepLifetime: optional(bool),
  },
  [...LIFETIME_FIELDS, "keepLifetime"],
);

/** The items of a scan. */
export interface PageRange {
  readonly from: Uint8Array | undefined;
  readonly to: Uint8Array | undefined;
  readonly prefix: Uint8Array | undefined;
  /** The scan starts after this key. */
  readonly after: Uint8Array | undefined;
  readonly limit: number;
  readonly isReverse: boolean;
}

export const PageRange: MessageCodec<PageRange> = openMessage("PageRange", {
  from: optional(ItemKey),
  to: optional(ItemKey),
  prefix: optional(ItemKey),
  after: optional(ItemKey),
  limit: uint,
  isReverse: bool,
});

/** One item. */
export interface SentEntry extends Omit<SentLifetime, "expiresMs"> {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export const SentEntry: MessageCodec<SentEntry> = leanMessage<SentEntry>(
  "SentEntry",
  {
    key: ItemKey,
    value: binary(LONG_VALUE_BYTES_MAX),
    expiresAtMs: LIFETIME.expiresAtMs,
    ephemeral: LIFETIME.ephemeral,
  },
  ["expiresAtMs", "ephemeral"],
);

/** One page; the last one says so. */
export interface ScanPage {
  /** Empty for a count. */
  readonly entries: readonly SentEntry[];
  readonly count: number;
  readonly isLast: boolean;
}

export const ScanPage: MessageCodec<ScanPage> = openMessage("ScanPage", {
  entries: array(SentEntry, MESSAGE_ITEMS_MAX),
  count: uint,
  isLast: bool,
});

/** A dataset. */
export interface DatasetName {
  readonly name: string;
  /** The id that it had when it was opened. Without it, each call looks the name up. */
  readonly id?: bigint | undefined;
}

export const DatasetName: MessageCodec<DatasetName> = openMessage("DatasetName", {
  name: Word,
  id: optional(uint64),
});

/** A dataset, or one of its snapshots. */
export interface Source {
  readonly dataset: DatasetName;
  readonly snapshot: { readonly name: string; readonly guid: string | undefined } | undefined;
}

export const Source: MessageCodec<Source> = openMessage("Source", {
  dataset: DatasetName,
  snapshot: optional(
    openMessage<{ name: string; guid: string | undefined }>("SnapshotName", {
      name: Word,
      guid: optional(Word),
    }),
  ),
});

/** The values of the first keys of a read: at least one, and as many as fit into a page. */
export interface Values {
  readonly values: readonly (Uint8Array | undefined)[];
}

export const Values: MessageCodec<Values> = openMessage("Values", {
  values: array(ItemValue, PAGE_ITEMS_MAX),
});

/** The changes in one dataset. */
export interface Write {
  readonly dataset: DatasetName;
  readonly changes: readonly SentChange[];
}

/** Changes that are made at once. */
export const Writes: Kind<readonly Write[]> = array(
  openMessage<Write>("Write", { dataset: DatasetName, changes: array(SentChange, CHANGES_MAX) }),
  CHANGES_MAX,
);

/** How far the body of a transaction has come in one of its scans. */
export interface CursorMark {
  readonly cursor: number;
  /** Counted from the scan's first item. */
  readonly takenCount: number;
}

/** Marks of scans. Each scan takes some of its client's bytes, which bounds them long before this. */
export const CursorMarks: Kind<readonly CursorMark[]> = array(
  openMessage<CursorMark>("CursorMark", { cursor: uint53, takenCount: uint53 }),
  1 << 17,
);

/** @throws RangeError if the writes have too many changes for one turn. */
export function checkWrites(writes: readonly Write[]): void {
  checkChangesCount(writes.reduce((sum, { changes }) => sum + changes.length, 0));
}

/** @throws RangeError if so many changes are too many for one turn. */
export function checkChangesCount(count: number): void {
  if (count > CHANGES_MAX)
    throw new RangeError(`a client can make at most ${CHANGES_MAX} changes at once, not ${count}`);
}

/** True if one of the changes puts an ephemeral item. */
export function hasEphemeral({ writes }: { readonly writes: readonly Write[] }): boolean {
  return writes.some(({ changes }) => changes.some(({ ephemeral }) => ephemeral === true));
}
