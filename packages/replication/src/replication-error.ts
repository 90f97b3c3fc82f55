/*
 * Errors of replication that a program must expect.
 */
import { type ErrorCategory, type Facts, HoldfastError } from "@holdfast/environment";

/** Codes of {@link ReplicationError}. */
export type ReplicationErrorCode =
  /** A pattern, a mapping or a rule for pruning that can't be read. */
  | "ERR_HOLDFAST_REPLICATION_RULE"
  /** A side's description of its datasets contradicts itself. */
  | "ERR_HOLDFAST_REPLICATION_PEER"
  /** The other end gives this client no right to do that. */
  | "ERR_HOLDFAST_REPLICATION_FORBIDDEN"
  /** The target has another object under the name of one that is to be sent. */
  | "ERR_HOLDFAST_REPLICATION_OBJECT_TAKEN"
  /** Replicas are incomplete, or not of one moment. */
  | "ERR_HOLDFAST_REPLICATION_MIXED"
  /** No byte moved for longer than allowed. */
  | "ERR_HOLDFAST_REPLICATION_STALLED";

const categories: Readonly<Record<ReplicationErrorCode, ErrorCategory>> = {
  ERR_HOLDFAST_REPLICATION_RULE: "usage",
  ERR_HOLDFAST_REPLICATION_PEER: "protocol",
  ERR_HOLDFAST_REPLICATION_FORBIDDEN: "usage",
  ERR_HOLDFAST_REPLICATION_OBJECT_TAKEN: "conflict",
  ERR_HOLDFAST_REPLICATION_MIXED: "conflict",
  ERR_HOLDFAST_REPLICATION_STALLED: "retry",
};

/** A replication cannot be planned, or cannot continue. */
export class ReplicationError extends HoldfastError<ReplicationErrorCode> {
  static override readonly name: string = "ReplicationError";

  constructor(code: ReplicationErrorCode, message: string, facts: Facts = {}, options?: ErrorOptions) {
    super(code, categories[code], message, facts, options);
  }
}
