/*
 * The operation that a member sends to the server instead of taking a lock, and its answer (docs/protocols/served-ranges.md).
 */
import {
  array,
  binary,
  bool,
  HASH128_BYTES,
  type Key,
  KEY_BYTES_MAX,
  keyKind,
  type KeyRange,
  type Kind,
  message,
  type MessageCodec,
  optional,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import type { Operation, RangeRead } from "../types/operation.ts";
import type { SeenAlive } from "../types/lifetimes.ts";

/** Most bytes of items in one operation or answer. Larger work amortizes the hand-over of a lock. */
export const SHIPPED_BYTES_MAX = 262_144;

/** Charged for each item beside its key and value. */
const ITEM_OVERHEAD_BYTES = 32;

/** No key is shorter than the overhead. */
const ITEMS_MAX = SHIPPED_BYTES_MAX / (2 * ITEM_OVERHEAD_BYTES);

/** Failures after which a transaction goes to the server even if none of its ranges is served. */
export const STARVING_FAILURES = 5;

/** A scan within one dataset. */
export interface ShippedScan extends KeyRange {
  readonly limit: number;
  readonly isReverse: boolean;
  /** True: only the items that users see, judged by the server. */
  readonly isLiving?: boolean | undefined;
  /** The lock ranges, from the scan's beginning, that it needs at least; 1 by default. */
  readonly lockCount?: number | undefined;
}

/** A request for the procedure. */
export interface ProcedureCall {
  /** Any key of the lock range that it works on. */
  readonly key: Key;
  readonly request: Uint8Array;
  /** True if its writes are relaxed. */
  readonly isRelaxed?: boolean | undefined;
}

/** An operation for the server to execute: a scan, a call of the procedure, or reads and writes. */
export interface Shipment {
  /** Keys with the values that the caller saw. Writes happen only if these still hold. */
  readonly reads: readonly Operation[];
  /** The ranges that the caller read, validated like `reads`. Without writes, the server only reports whether all reads hold at one moment. */
  readonly ranges?: readonly RangeRead[] | undefined;
  /** Writes happen only while the items that the caller saw are alive. */
  readonly alive?: SeenAlive | undefined;
  readonly writes: readonly Operation[];
  /** True if the only write holds numbers to add to a counter. The answer has the item that they were added to. */
  readonly isIncrement?: boolean | undefined;
  /** True if the writes count as deletions on a full volume. */
  readonly usesReserve?: boolean | undefined;
  /** True if a turn lasts until it is answered, so that it may take a reserved slot (D16). The server is not told. */
  readonly isUrgent?: boolean | undefined;
  readonly scan?: ShippedScan | undefined;
  /** A call of the procedure. The only item of the answer holds its reply. */
  readonly call?: ProcedureCall | undefined;
  /** Failed runs of the transaction so far. Undefined: the caller wants no turn after a conflict. */
  readonly failureCount?: number | undefined;
  /** The turn that the caller has. */
  readonly turn?: bigint | undefined;
  /** The turns of the caller's transactions whose bodies wait for this operation. */
  readonly outerTurns?: readonly bigint[] | undefined;
  /** The first keys of the operation's ranges that the previous server was serving until just now. */
  readonly inherited?: readonly Key[] | undefined;
}

/** A shipment on the wire. */
export interface OperateRequest extends Shipment {
  /** The only term in which its writes may be executed. */
  readonly term: bigint;
  /** The caller's slot that receives `sequence` together with the writes. */
  readonly slot: number;
  readonly sequence: bigint;
}

/** How an operation ended. Only `done` has written anything. */
export const OperateOutcome = {
  /** The writes are committed; or `items` holds what was read, as of one moment. */
  done: 0,
  /** A read no longer holds. `items` may hold tentative values for the next run. */
  conflict: 1,
  /** The caller must take the locks itself. */
  declined: 2,
  /** The operation was meant for an earlier server. Its slot tells whether that server executed it. */
  otherTerm: 3,
  /** None of its ranges is served. The caller asks for their locks again, or for the offered parts. */
  delegated: 4,
} as const;

/** The result of executing a shipment. */
export interface ShipmentResult {
  /** One of {@link OperateOutcome}. */
  readonly outcome: number;
  readonly items: readonly Operation[];
  /** If set, the server reserves the keys for the caller's next operation, which must carry this number. */
  readonly turn?: bigint | undefined;
}

/** One member's part of a split range: the keys from `from` on that sort before `before`. The bounds are any bytes. */
export interface RangePart {
  /** The name of its lock. */
  readonly lock: Key;
  readonly from: Uint8Array;
  readonly before: Uint8Array | undefined;
}

/** Parts offered in one answer, so that their bounds fit it. */
export const OFFERED_PARTS_MAX = 256;

/** The result with the server's advice. */
export interface OperateReply extends ShipmentResult {
  /** First keys of those ranges of the operation that are served. */
  readonly served: readonly Key[];
  /** The caller's parts of the operation's ranges that are split. */
  readonly parts: readonly RangePart[];
}

/** Nothing was done. */
export const DECLINED: ShipmentResult = { outcome: OperateOutcome.declined, items: [] };

const items = array(
  message<Operation>("ShippedItem", {
    key: keyKind,
    value: optional(binary(SHIPPED_BYTES_MAX)),
    isRelaxed: optional(bool),
  }),
  ITEMS_MAX,
);

const rangeRead = message<RangeRead>("RangeRead", {
  start: keyKind,
  end: keyKind,
  isReverse: bool,
  itemCount: uint,
  hash: binary(HASH128_BYTES),
});

const ownerParts = message<{ rid: bigint; scope: number }>("Owner", { rid: uint64, scope: uint });

/** An owner has 96 bits. */
const owner: Kind<bigint> = {
  kind: ownerParts.kind,
  pack: (whole) => ownerParts.pack({ rid: whole >> 32n, scope: Number(BigInt.asUintN(32, whole)) }),
  unpack(packed) {
    const { rid, scope } = ownerParts.unpack(packed);
    return (rid << 32n) | BigInt(scope);
  },
};

export const OperateRequest: MessageCodec<OperateRequest> = message("OperateRequest", {
  term: uint64,
  slot: uint,
  sequence: uint64,
  reads: items,
  ranges: optional(array(rangeRead, ITEMS_MAX)),
  alive: optional(
    message<SeenAlive>("SeenAlive", {
      untilMs: optional(uint53),
      owners: array(owner, ITEMS_MAX),
      fromMs: optional(uint53),
    }),
  ),
  writes: items,
  scan: optional(
    message<ShippedScan>("ShippedScan", {
      start: keyKind,
      end: keyKind,
      limit: uint,
      isReverse: bool,
      isLiving: optional(bool),
      lockCount: optional(uint),
    }),
  ),
  failureCount: optional(uint),
  turn: optional(uint64),
  outerTurns: optional(array(uint64, ITEMS_MAX)),
  inherited: optional(array(keyKind, ITEMS_MAX)),
  usesReserve: optional(bool),
  isIncrement: optional(bool),
  call: optional(
    message<ProcedureCall>("ProcedureCall", {
      key: keyKind,
      request: binary(SHIPPED_BYTES_MAX),
      isRelaxed: optional(bool),
    }),
  ),
});

export const OperateReply: MessageCodec<OperateReply> = message("OperateReply", {
  outcome: uint,
  items,
  turn: optional(uint64),
  served: array(keyKind, ITEMS_MAX),
  parts: array(
    message<RangePart>("RangePart", {
      lock: keyKind,
      from: binary(KEY_BYTES_MAX),
      before: optional(binary(KEY_BYTES_MAX)),
    }),
    OFFERED_PARTS_MAX,
  ),
});

/** The most datasets in one {@link WakeReply}. */
export const WOKEN_DATASETS_MAX = 4096;

/** Waits until the member is woken. A server of another term answers at once. */
export interface WakeRequest {
  readonly term: bigint;
}

export const WakeRequest: MessageCodec<WakeRequest> = message("WakeRequest", { term: uint64 });

/** The datasets in which keys that the member has waited for may have changed. */
export interface WakeReply {
  readonly term: bigint;
  readonly datasets: readonly bigint[];
}

export const WakeReply: MessageCodec<WakeReply> = message("WakeReply", {
  term: uint64,
  datasets: array(uint64, WOKEN_DATASETS_MAX),
});

/** True if an operation may write. */
export function mayWrite({ writes, call }: Shipment): boolean {
  return writes.length > 0 || call !== undefined;
}

/** True if the server should be asked to do this. The items of a range do not travel, but the server reads them while other writes wait. */
export function isShippable({ reads, writes, ranges = [], alive }: Shipment): boolean {
  let sizeBytes = shippedBytes(reads) + shippedBytes(writes);
  sizeBytes += 2 * ITEM_OVERHEAD_BYTES * (alive?.owners.length ?? 0);
  for (const { start, end, itemCount } of ranges)
    sizeBytes += start.length + end.length + ITEM_OVERHEAD_BYTES * (1 + itemCount);
  return sizeBytes <= SHIPPED_BYTES_MAX;
}

/** Bytes that items count against {@link SHIPPED_BYTES_MAX}. */
export function shippedBytes(list: readonly Operation[]): number {
  let sizeBytes = 0;
  for (const { key, value } of list) sizeBytes += ITEM_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
  return sizeBytes;
}

/** The longest turn. */
export const KEPT_MS_MAX = 1000;
