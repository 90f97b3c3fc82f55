/* The public types of item lifetimes, and the ports that they need from a member. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Logger } from "@holdfast/environment";

/** An owner of ephemeral items that can end before its member, such as the connection of one client. */
export interface ItemOwner extends AsyncDisposable {
  /** Removes the owner's items, including those still being written. Resolves when no member can read them any more. Idempotent. */
  close(): Promise<void>;
}

/** How long an item lives. Without these options the item is permanent, even if it had a lifetime before. */
export interface LifetimeOptions {
  /** The item expires this many milliseconds after the call; at least 1. */
  readonly expiresMs?: number | undefined;
  /** The item expires at this time, in milliseconds since 1970. With a time in the past, it expires immediately. */
  readonly expiresAtMs?: number | undefined;
  /** The item is removed when this member closes, dies or is evicted. If an owner is given, closing the owner also removes the item. */
  readonly ephemeral?: boolean | ItemOwner | undefined;
}

/** Options of a call that writes one item. */
export interface WriteOptions extends LifetimeOptions {
  readonly signal?: AbortSignal | undefined;
}

/** Options of a put. */
export interface PutOptions extends WriteOptions {
  /** If true, an existing item keeps its lifetime. The other lifetime options then apply only if the put creates the key. */
  readonly keepLifetime?: boolean | undefined;
}

/** The lifetime of an item in a scan. A permanent item has neither field. */
export interface EntryLifetime {
  /** When the item expires, in milliseconds since 1970. */
  readonly expiresAtMs?: number | undefined;
  readonly ephemeral?: boolean | undefined;
}

/** How long an item will live. */
export interface ItemLifetime extends EntryLifetime {
  /** The milliseconds that remain; absent if it does not expire. */
  readonly expiresMs?: number | undefined;
  readonly ephemeral: boolean;
}

/** The set of owners that were alive at one point in time. */
export interface Census {
  /** Returns whether `owner` has ended, or undefined if this census cannot tell. */
  hasEnded(owner: bigint): boolean | undefined;
  /** Equal in two censuses only if no owner has ended between them. */
  readonly bytes?: Uint8Array;
}

/** Tracks the owners of ephemeral items. */
export interface Owners {
  /** Returns the id of this member, or of one of its owners, for an upcoming write. @throws TypeError for a closed or foreign owner. */
  enlist(owner: true | ItemOwner): bigint;
  /** Returns the subset of `owners` that have ended. An owner that has ended never becomes alive again. */
  findEnded(owners: ReadonlySet<bigint>, signal: AbortSignal | undefined): Promise<ReadonlySet<bigint>>;
  /** Returns the owners that were alive at some point during the call. */
  census?(signal: AbortSignal | undefined): Promise<Census>;
}

/** The services that a member provides for item lifetimes. */
export interface LifetimePorts {
  readonly owners: Owners;
  readonly log: Logger;
  /** True while this member is the server, its own server has admitted it, and the volume's segments hold items with lifetimes. */
  reapsSegments(): boolean;
  /** True if the member will tell the reaper when this owner ends. The reaper asks about other owners four times a second. */
  reportsEndOf?(owner: bigint): boolean;
  /** How soon the reaper notices a step of the wall clock, in milliseconds. Default 10,000. */
  readonly clockCheckMs?: number | undefined;
}

/** The transaction may commit only before this time, and while all these owners live. */
export interface SeenAlive {
  /** In milliseconds since 1970; undefined if none of the items expires. */
  readonly untilMs: number | undefined;
  readonly owners: readonly bigint[];
  /**
   * Set if the attempt has looked ahead. It treated items that expire by this time as expired, so it must not take
   * effect earlier.
   */
  readonly fromMs?: number | undefined;
}
