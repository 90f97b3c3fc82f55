import { type Kind, uint64 } from "@holdfast/wire-format/internal";

/** The numbers by which a request takes effect exactly once (docs/internals/protocols/members.md). */
export interface Numbered {
  readonly operation: bigint;
  readonly seen: bigint;
}

/** The first fields of such a request. */
export const NUMBERED: Readonly<Record<keyof Numbered, Kind<bigint>>> = { operation: uint64, seen: uint64 };
