/* The messages of watches, and the record of a log (docs/internals/protocols/watches.md). */
import { type LogAnswer, type LogPosition, type PlacedRow, SCAN_PAGE_ITEMS_MAX } from "@holdfast/item-store";
import { VALUE_BYTES_MAX } from "@holdfast/segment";
import {
  array,
  binary,
  type Kind,
  message,
  type MessageCodec,
  openMessage,
  optional,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { oneOf } from "./one-of.ts";

/** Numbers of the requests. */
export const WatchCommand = { open: 113, read: 114 } as const;

/** Stretches of one log: its record fits a value of the tree. */
export const STRETCHES_MAX = 24;

const halves = openMessage<{ token: bigint; count: bigint }>("Place", { token: uint64, count: uint64 });

const place: Kind<bigint> = {
  kind: "uint128",
  pack: (value) => halves.pack({ token: value >> 64n, count: BigInt.asUintN(64, value) }),
  unpack(data) {
    const { token, count } = halves.unpack(data);
    return (token << 64n) | count;
  },
};

const position = openMessage<LogPosition>("LogPosition", { log: uint64, place });

/** Asks about the log of a dataset. */
export interface LogRequest {
  readonly dataset: bigint;
  readonly after: LogPosition | undefined;
}

export const LogRequest: MessageCodec<LogRequest> = openMessage("LogRequest", {
  dataset: uint64,
  after: optional(position),
});

export const LogReply: MessageCodec<LogAnswer> = openMessage("LogReply", {
  problem: optional(oneOf(["trimmed", "ended", "destroyed", "too-many"])),
  head: position,
  rows: array(
    openMessage<PlacedRow>("PlacedRow", { place, bytes: binary(VALUE_BYTES_MAX) }),
    SCAN_PAGE_ITEMS_MAX,
  ),
});

/** Rows of whole transactions that are deleted together. */
export interface Stretch {
  readonly last: bigint;
  readonly sizeBytes: number;
  /** Milliseconds since 1970. None of its rows is younger. */
  readonly endedMs: number;
}

/** What servers remember of a log, until its last row is deleted. */
export interface LogRecord {
  /** Changes whenever logging starts. */
  readonly log: bigint;
  /** Rows up to this place are deleted, or about to be. */
  readonly floor: bigint;
  /** About when a watcher last asked, in milliseconds since 1970. */
  readonly usedMs: number;
  /** Oldest first. Further rows may follow the last one. */
  readonly stretches: readonly Stretch[];
}

export const LogRecord: MessageCodec<LogRecord> = message("LogRecord", {
  log: uint64,
  floor: place,
  usedMs: uint53,
  stretches: array(
    message<Stretch>("Stretch", { last: place, sizeBytes: uint53, endedMs: uint53 }),
    STRETCHES_MAX,
  ),
});
