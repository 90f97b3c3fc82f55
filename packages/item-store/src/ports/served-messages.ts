/*
 * The operation that a member sends to the server instead of taking a lock, and its answer (docs/internals/protocols/served-ranges.md).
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
  type MessageCodec,
  openMessage,
  optional,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import type { Operation, RangeRead } from "../types/operation.ts";
import type { SeenAlive } from "../types/lifetimes.ts";

/** The maximum bytes of items in one operation or answer. For larger work, transferring the lock is worth its cost. */
export const SHIPPED_BYTES_MAX = 262_144;

/** The limit for a batch in a folder, where all readers of its dataset would wait for its locks (D48). It nearly fills a frame. */
const FOLDER_BATCH_BYTES_MAX = 917_504;

/** Charged for each item beside its key and value. */
const ITEM_OVERHEAD_BYTES = 32;

/** An item counts at least twice the overhead, because no key is shorter than the overhead. */
const ITEMS_MAX = FOLDER_BATCH_BYTES_MAX / (2 * ITEM_OVERHEAD_BYTES);

/** The number of failed attempts after which a transaction goes to the server even if none of its ranges is served. */
export const STARVING_FAILURES = 5;

/** A scan within one dataset. */
export interface ShippedScan extends KeyRange {
  readonly limit: number;
  readonly isReverse: boolean;
  /** If true, the server omits items that users do not see, such as expired ones. */
  readonly isLiving?: boolean | undefined;
  /** The minimum number of lock ranges that the scan needs, counted from its start; 1 by default. */
  readonly lockCount?: number | undefined;
}

/** A request for the procedure. */
export interface ProcedureCall {
  /** Any key of the lock range that the procedure works on. */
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
  /**
   * True if keys stay reserved until this operation is answered, so that it may use a slot kept for urgent operations
   * (D16). It is not sent to the server.
   */
  readonly isUrgent?: boolean | undefined;
  readonly scan?: ShippedScan | undefined;
  /** A call of the procedure. The only item of the answer holds its reply. */
  readonly call?: ProcedureCall | undefined;
  /** Requests whose writes join `writes` (D51). Each has a key of its lock range, and its text as the value. */
  readonly enclosed?: readonly Operation[] | undefined;
  /**
   * The number of failed attempts of the transaction so far. If undefined, the caller wants no reservation of keys
   * after a conflict.
   */
  readonly failureCount?: number | undefined;
  /** The id of the caller's reservation of keys. */
  readonly turn?: bigint | undefined;
  /** The reservations of the caller's transactions whose bodies wait for this operation. */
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
  /** True if the whole datasets of these ranges are served (D48). */
  readonly isWhole?: boolean | undefined;
  /** The caller's parts of the operation's ranges that are split. */
  readonly parts: readonly RangePart[];
}

/** The result of an operation that the server has declined. */
export const DECLINED: ShipmentResult = { outcome: OperateOutcome.declined, items: [] };

const items = array(
  openMessage<Operation>("ShippedItem", {
    key: keyKind,
    value: optional(binary(SHIPPED_BYTES_MAX)),
    isRelaxed: optional(bool),
  }),
  ITEMS_MAX,
);

const rangeRead = openMessage<RangeRead>("RangeRead", {
  start: keyKind,
  end: keyKind,
  isReverse: bool,
  itemCount: uint,
  hash: binary(HASH128_BYTES),
});

const ownerParts = openMessage<{ rid: bigint; scope: number }>("Owner", { rid: uint64, scope: uint });

/** An owner id has 96 bits, so it is sent as two numbers. */
const owner: Kind<bigint> = {
  kind: ownerParts.kind,
  pack: (whole) => ownerParts.pack({ rid: whole >> 32n, scope: Number(BigInt.asUintN(32, whole)) }),
  unpack(packed) {
    const { rid, scope } = ownerParts.unpack(packed);
    return (rid << 32n) | BigInt(scope);
  },
};

export const OperateRequest: MessageCodec<OperateRequest> = openMessage("OperateRequest", {
  term: uint64,
  slot: uint,
  sequence: uint64,
  reads: items,
  ranges: optional(array(rangeRead, ITEMS_MAX)),
  alive: optional(
    openMessage<SeenAlive>("SeenAlive", {
      untilMs: optional(uint53),
      owners: array(owner, ITEMS_MAX),
      fromMs: optional(uint53),
    }),
  ),
  writes: items,
  scan: optional(
    openMessage<ShippedScan>("ShippedScan", {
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
    openMessage<ProcedureCall>("ProcedureCall", {
      key: keyKind,
      request: binary(SHIPPED_BYTES_MAX),
      isRelaxed: optional(bool),
    }),
  ),
  enclosed: optional(items),
});

export const OperateReply: MessageCodec<OperateReply> = openMessage<OperateReply>("OperateReply", {
  outcome: uint,
  items,
  turn: optional(uint64),
  served: array(keyKind, ITEMS_MAX),
  parts: array(
    openMessage<RangePart>("RangePart", {
      lock: keyKind,
      from: binary(KEY_BYTES_MAX),
      before: optional(binary(KEY_BYTES_MAX)),
    }),
    OFFERED_PARTS_MAX,
  ),
  isWhole: optional(bool),
});

/** The most datasets in one {@link WakeReply}. */
export const WOKEN_DATASETS_MAX = 4096;

/** Waits until the member is woken. A server of another term answers at once. */
export interface WakeRequest {
  readonly term: bigint;
}

export const WakeRequest: MessageCodec<WakeRequest> = openMessage("WakeRequest", { term: uint64 });

/** The datasets in which keys that the member has waited for may have changed. */
export interface WakeReply {
  readonly term: bigint;
  readonly datasets: readonly bigint[];
}

export const WakeReply: MessageCodec<WakeReply> = openMessage("WakeReply", {
  term: uint64,
  datasets: array(uint64, WOKEN_DATASETS_MAX),
});

/** True if an operation may write. */
export function mayWrite({ writes, call, enclosed }: Shipment): boolean {
  return writes.length > 0 || call !== undefined || enclosed !== undefined;
}

/**
 * True if an operation is small enough to send to the server. The items of a range count although they are not sent,
 * because the server rereads them while other writes wait.
 */
export function isShippable({ reads, writes, enclosed = [], ranges = [], alive }: Shipment): boolean {
  let sizeBytes = shippedBytes(reads) + shippedBytes(writes) + shippedBytes(enclosed);
  sizeBytes += 2 * ITEM_OVERHEAD_BYTES * (alive?.owners.length ?? 0);
  for (const { start, end, itemCount } of ranges)
    sizeBytes += start.length + end.length + ITEM_OVERHEAD_BYTES * (1 + itemCount);
  return sizeBytes <= SHIPPED_BYTES_MAX;
}

/** True for a batch without reads that the server of a folder takes, even if it is not {@link isShippable}. */
export function isFolderBatch({ reads, writes, enclosed, ranges = [], alive }: Shipment): boolean {
  const isPlain = reads.length === 0 && ranges.length === 0 && (alive ?? enclosed) === undefined;
  const hasShortValues = writes.every(({ value }) => (value?.length ?? 0) <= SHIPPED_BYTES_MAX);
  return isPlain && hasShortValues && shippedBytes(writes) <= FOLDER_BATCH_BYTES_MAX;
}

/** Bytes that items count against {@link SHIPPED_BYTES_MAX}. */
export function shippedBytes(list: readonly Operation[]): number {
  let sizeBytes = 0;
  for (const { key, value } of list) sizeBytes += ITEM_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
  return sizeBytes;
}

/** The longest time for which the server reserves keys for a transaction. */
export const KEPT_MS_MAX = 1000;
