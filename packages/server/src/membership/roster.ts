/*
 * The state of each member at one server: present, connected, awaited or barred.
 *
 * A recorded member is awaited while it is disconnected or has not reported. It counts as silent when its deadline passes. A member that
 * broke the protocol is barred: it is refused at once, but counts as silent only at its deadline, because its lease must expire before
 * others get its locks.
 *
 * Bars last only for this reign. That is sufficient in each case:
 *   - The member is marked as evicted: the next server bars it again.
 *   - Its eviction is complete: the next server finds no record and refuses its report.
 *   - It asks to join again: it never learned that it had joined, so it has written nothing and holds nothing.
 *   - It was barred but not marked: it has lost no lock or block, and remains a member.
 */
import type { Clock } from "@holdfast/environment";
import { Deadlines } from "./deadlines.ts";

/** What a roster needs. */
export interface RosterOptions {
  readonly clock: Clock;
  /** The server's own member. It is never awaited, since it ends with the server. */
  readonly own: bigint;
  /** How long a member whose connection broke is waited for. */
  readonly memberTimeoutMs: number;
  /** Called when a member's deadline has passed. */
  readonly onSilent: (rid: bigint) => void;
  /** Called when the wait for a member begins. */
  readonly onAwaited: (rid: bigint) => void;
}

/** The members of one server. */
export class Roster {
  readonly #options: RosterOptions;
  readonly #present: Set<bigint> = new Set();
  readonly #connected: Set<bigint> = new Set();
  readonly #barred: Set<bigint> = new Set();
  readonly #deadlines: Deadlines;

  constructor(options: RosterOptions) {
    this.#options = options;
    this.#deadlines = new Deadlines(options.clock, options.onSilent);
  }

  /** True if the member joined or reported to this server. */
  isPresent(rid: bigint): boolean {
    return this.#present.has(rid);
  }

  /** True if the member has a connection. */
  isConnected(rid: bigint): boolean {
    return this.#connected.has(rid);
  }

  /** True if the member must be refused. */
  isBarred(rid: bigint): boolean {
    return this.#barred.has(rid);
  }

  /** Members that may be given work. */
  workers(): readonly bigint[] {
    return [...this.#present].filter((rid) => this.#connected.has(rid));
  }

  /** The members that have a connection. */
  connectedMembers(): readonly bigint[] {
    return [...this.#connected];
  }

  /** A member has a record and is to report within `ms` milliseconds. */
  expect(rid: bigint, ms: number): void {
    if (rid === this.#options.own) return;
    this.#deadlines.arm(rid, ms);
    this.#options.onAwaited(rid);
  }

  /** True while a member is waited for. */
  isAwaited(rid: bigint): boolean {
    return this.#deadlines.isArmed(rid);
  }

  /** True while any member is waited for. */
  get hasAwaitedMembers(): boolean {
    return !this.#deadlines.isEmpty;
  }

  /** Marks a member as present. It is awaited if its connection has broken in the meantime. */
  enter(rid: bigint): void {
    this.#present.add(rid);
    if (this.#connected.has(rid)) this.#deadlines.disarm(rid);
    else this.expect(rid, this.#options.memberTimeoutMs);
  }

  /** Removes a member. */
  leave(rid: bigint): void {
    this.#present.delete(rid);
    this.#deadlines.disarm(rid);
  }

  /** Removes a member and refuses it from now on. */
  bar(rid: bigint): void {
    this.#barred.add(rid);
    this.leave(rid);
  }

  /** Bars a member that may hold locks: it is silent once its lease must be over. False if it was barred already. */
  condemn(rid: bigint): boolean {
    if (this.#barred.has(rid)) return false;
    this.bar(rid);
    this.#deadlines.arm(rid, this.#options.memberTimeoutMs);
    this.#options.onAwaited(rid);
    return true;
  }

  /** A member connected. */
  connected(rid: bigint): void {
    this.#connected.add(rid);
    if (this.#present.has(rid)) this.#deadlines.disarm(rid);
  }

  /** A member's connection is gone, or silent. */
  disconnected(rid: bigint): void {
    this.#connected.delete(rid);
    if (this.#present.has(rid)) this.expect(rid, this.#options.memberTimeoutMs);
  }

  /** Cancels all deadlines. */
  close(): void {
    this.#deadlines.close();
  }
}
