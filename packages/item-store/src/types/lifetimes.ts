/*
 * Lifetimes as users see them, and what they need of a member.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Logger } from "@holdfast/environment";

/** An owner of ephemeral items that can end before its member, such as the connection of one client. */
export interface ItemOwner extends AsyncDisposable {
  /** Ends its items, also those whose writes are under way. Resolves when no member reads them any more. Idempotent. */
  close(): Promise<void>;
}

/** How long an item lives. Without these options the item is permanent, even if it had a lifetime before. */
export interface LifetimeOptions {
  /** The item ends so many milliseconds after the call; at least 1. */
  readonly expiresMs?: number | undefined;
  /** The item ends at this time, in milliseconds since 1970. A past time ends it at once. */
  readonly expiresAtMs?: number | undefined;
  /** The item ends when this member closes, dies or is evicted; with an owner, also when that closes. */
  readonly ephemeral?: boolean | ItemOwner | undefined;
}

/** Options of a call that writes one item. */
export interface WriteOptions extends LifetimeOptions {
  readonly signal?: AbortSignal | undefined;
}

/** Options of a put. */
export interface PutOptions extends WriteOptions {
  /** An existing item keeps its lifetime. The other options then count only if the put creates the key. */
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

/** The owners that lived at one moment. */
export interface Census {
  /** Undefined if the census cannot tell. */
  hasEnded(owner: bigint): boolean | undefined;
  /** Equal in two censuses only if no owner has ended between them. */
  readonly bytes?: Uint8Array;
}

/** Knows the owners of ephemeral items. */
export interface Owners {
  /** The number of this member, or of one of its owners, for a write that follows. @throws TypeError for a closed or foreign owner. */
  claim(owner: true | ItemOwner): bigint;
  /** Those of `owners` that have ended. An end is final. */
  findEnded(owners: ReadonlySet<bigint>, signal: AbortSignal | undefined): Promise<ReadonlySet<bigint>>;
  /** The owners of a moment during the call. */
  census?(signal: AbortSignal | undefined): Promise<Census>;
}

/** What lifetimes need of a member. */
export interface LifetimePorts {
  readonly owners: Owners;
  readonly log: Logger;
  /** True while this member serves a volume with lifetimes in its segments, and is counted in by its own server. */
  reapsSegments(): boolean;
}

/** The transaction may commit only before this time, and while all these owners live. */
export interface SeenAlive {
  /** In milliseconds since 1970; undefined if none of the items expires. */
  readonly untilMs: number | undefined;
  readonly owners: readonly bigint[];
  /** The run has looked ahead: it took the items that expire by this time for ended, so it must not take effect earlier. */
  readonly fromMs?: number | undefined;
}
