/*
 * Tracks whether the server that the device names serves this same device.
 *
 * A copy of a volume in use names the original's server. That server answers and knows the key, but refuses a member that cannot see
 * its beacon (docs/internals/protocols/sessions.md). On the copy, its record stays the newest until a server is elected there. So a refused
 * member stops dialling for that record, and treats the reign as over on this device.
 *
 * That holds only for a device that is known to be a copy; see unshared-device.ts for all others.
 *
 * The server may use this device after all, if its beacon was overwritten repeatedly. Its next record shows that, and deposing it is
 * safe.
 */
import type { CommitRecord } from "@holdfast/quorum";

/** The fields that identify a record and its server. */
type RecordName = Pick<CommitRecord, "term" | "seq" | "address" | "writer">;

/** Consecutive greetings that must fail. One is not enough, because a beacon may be overwritten before it is read. */
export const UNSEEN_BEACONS_MIN = 2;

/** The server of the newest record, as one member finds it. */
export class RecordedServer {
  #record: RecordName = { term: 0n, seq: 0n, address: "", writer: 0n };
  #unseenCount = 0;

  /** True if the newest record's server turned out to serve another device. */
  get isElsewhere(): boolean {
    return this.#unseenCount >= UNSEEN_BEACONS_MIN;
  }

  /** The newest record that was read. */
  get record(): RecordName {
    return this.#record;
  }

  /** Notes the newest record. */
  found({ term, seq, address, writer }: RecordName): void {
    const { term: knownTerm, seq: knownSeq } = this.#record;
    if (term === knownTerm && seq === knownSeq) return;
    this.#record = { term, seq, address, writer };
    this.#unseenCount = 0;
  }

  /** Notes a refusal for an unseen beacon. Returns true once per record, when {@link isElsewhere} becomes true. */
  refused(address: string): boolean {
    if (address !== this.#record.address) return false;
    this.#unseenCount += 1;
    return this.#unseenCount === UNSEEN_BEACONS_MIN;
  }
}
