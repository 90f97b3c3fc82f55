import type { CommitRecord } from "./commit-record.ts";
import type { TermLimits } from "./term-limits.ts";

/**
 * The server's role in one term, as a driver offers it over `Commit` and `Check`.
 *
 * The first error is final: every later call fails with it, and nothing more is written.
 */
export interface Leadership {
  /** The term. It has no other winner, now or later. */
  readonly term: bigint;
  /** The record from which this term continues. */
  readonly adopted: CommitRecord;
  /** The term limits that this server set last. Undefined if records have no limits. */
  readonly terms: TermLimits | undefined;
  /** Sets the term limits for the next commit. */
  limit(terms: TermLimits): void;
  /** True if the term limits of the next record will differ from those of the newest record. */
  readonly hasNews: boolean;
  /** The number of the term's newest record; undefined while another record may be in flight. Only this server writes records of this term. */
  readonly settledSeq?: bigint | undefined;
  /**
   * Commits a payload. Only one commit may run at a time; an overlapping call is a bug. The caller collects the changes that arrive
   * meanwhile.
   *
   * @param address - Where this server listens; empty: it resigns with this commit.
   * @returns The record's number within the term.
   * @throws `DeposedError` `ERR_HOLDFAST_DEPOSED`: the outcome is unknown, the role is over.
   * @throws `RecordWriteError` `ERR_HOLDFAST_RECORD_WRITE`: the same.
   * @throws `DeviceStalledError` `ERR_HOLDFAST_DEVICE_STALLED`: the same; the device has not answered in time.
   * @throws RangeError when the payload or the address is too long; nothing has happened.
   */
  commit(payload: Uint8Array, address: string): Promise<bigint>;
  /**
   * Resolves when a reading that began after this call has seen no later term (rule E8).
   *
   * @throws `DeposedError`, `RecordWriteError` or `DeviceStalledError`: the role is over.
   */
  check(): Promise<void>;
  /**
   * The last write of a deposed server, after which its slot may be reused. It does nothing if the term ended in another way, because a
   * write may then still be in flight.
   *
   * @throws DeviceError, or any other error of the write.
   */
  signOut(): Promise<void>;
}
