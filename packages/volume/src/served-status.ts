/* What `status` says about contended lock ranges (docs/internals/protocols/served-ranges.md). */
import { type MessageCodec, openMessage, string, uint, uint64 } from "@holdfast/wire-format/internal";

/** Ranges that are served at a time: all fit one status. Others keep passing their locks. */
export const SERVED_RANGES_MAX = 2048;

/** A lock range whose operations the server executes, or that is split among members. */
export interface ServedRangeStatus {
  /** The number of the range's dataset. */
  readonly dataset: bigint;
  /** Empty if the dataset was destroyed, or the catalog could not be read in time. */
  readonly datasetName: string;
  /** The first byte of the range's keys. */
  readonly firstByte: number;
  /** The number of members that hold a part of the range; 0 while the range is served. */
  readonly parts: number;
  /** How long the range has been served; 0 while it is split. */
  readonly seconds: number;
  /** The number of operations that have reached the server in that time. */
  readonly operations: bigint;
}

export const ServedRangeStatus: MessageCodec<ServedRangeStatus> = openMessage("ServedRangeStatus", {
  dataset: uint64,
  datasetName: string(255),
  firstByte: uint,
  parts: uint,
  seconds: uint,
  operations: uint64,
});
