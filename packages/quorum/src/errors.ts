import { HoldfastError } from "@holdfast/environment";
import { DEFAULT_REMEDIES } from "./remedies.ts";

/** Codes of {@link CorruptionError}. */
export type CorruptionErrorCode =
  | "ERR_HOLDFAST_RECORD_CORRUPT"
  | "ERR_HOLDFAST_ANNOUNCEMENT_LOST"
  | "ERR_HOLDFAST_TERMS_FOREIGN";

/**
 * The region's content or behaviour cannot be explained by a crash. Elections stop, because continuing could restore an older state.
 *
 * `ERR_HOLDFAST_RECORD_CORRUPT`: both copies of a record that could be the newest are damaged.
 * `ERR_HOLDFAST_ANNOUNCEMENT_LOST`: a write that the device acknowledged is not there.
 * `ERR_HOLDFAST_TERMS_FOREIGN`: the term slots are not this volume's, or not of this generation, any more.
 */
export class CorruptionError extends HoldfastError<CorruptionErrorCode, { readonly term: bigint }> {
  static override readonly name: string = "CorruptionError";

  constructor(code: CorruptionErrorCode, message: string, term: bigint) {
    super(code, "corruption", message, { term });
  }
}

/** Every term has been used; only renewing the term slots gives new ones. */
export class TermsExhaustedError extends HoldfastError<
  "ERR_HOLDFAST_TERMS_EXHAUSTED",
  { readonly termsMax: number }
> {
  static override readonly name: string = "TermsExhaustedError";

  /**
   * @param termsMax - The number of terms between two renewals.
   * @param refusal - Why the terms could not be renewed at once.
   * @param renew - How to renew them.
   */
  constructor(termsMax: number, refusal?: Error, renew: string = DEFAULT_REMEDIES.renew) {
    const remedy = refusal === undefined ? `; ${renew}` : `, and ${refusal.message}`;
    super(
      "ERR_HOLDFAST_TERMS_EXHAUSTED",
      "usage",
      `all ${termsMax} terms of this volume are used${remedy}`,
      { termsMax },
      refusal === undefined ? {} : { cause: refusal },
    );
  }
}

/**
 * A later term is announced, or cannot be ruled out. This server's leadership has ended permanently.
 *
 * The outcome of a commit that fails with this error is unknown. The next server knows it.
 */
export class DeposedError extends HoldfastError<
  "ERR_HOLDFAST_DEPOSED",
  { readonly term: bigint; readonly by: bigint }
> {
  static override readonly name: string = "DeposedError";

  constructor(term: bigint, by: bigint) {
    super("ERR_HOLDFAST_DEPOSED", "fenced", `the server of term ${term} was deposed by term ${by}`, {
      term,
      by,
    });
  }
}

/** A commit record could not be written. Its outcome is unknown, and this server may not write another. */
export class RecordWriteError extends HoldfastError<
  "ERR_HOLDFAST_RECORD_WRITE",
  { readonly term: bigint; readonly seq: bigint; readonly block: bigint }
> {
  static override readonly name: string = "RecordWriteError";

  constructor(
    facts: { readonly term: bigint; readonly seq: bigint; readonly block: bigint },
    options?: ErrorOptions,
  ) {
    const message = `record ${facts.seq} of term ${facts.term} could not be written to block ${facts.block}`;
    super("ERR_HOLDFAST_RECORD_WRITE", "io", message, facts, options);
  }
}

/**
 * The device did not complete a record or a check in time. This server's leadership has ended, and it writes nothing more in its term. The
 * outcome of a commit that fails with this error is unknown. Another process takes over, or this one once the device answers again.
 */
export class DeviceStalledError extends HoldfastError<
  "ERR_HOLDFAST_DEVICE_STALLED",
  { readonly term: bigint; readonly stallMs: number }
> {
  static override readonly name: string = "DeviceStalledError";

  constructor(term: bigint, stallMs: number) {
    const message = `the device has not answered a request for ${stallMs} ms: the server of term ${term} steps down`;
    super("ERR_HOLDFAST_DEVICE_STALLED", "io", message, { term, stallMs });
  }
}

/** A candidate could read no block of the term slots; it made no bid, and may try again later. */
export class SplitterReadError extends HoldfastError<
  "ERR_HOLDFAST_SPLITTER_READ",
  { readonly term: bigint }
> {
  static override readonly name: string = "SplitterReadError";

  constructor(term: bigint) {
    const message = `cannot read any block of the terms from ${term} on`;
    super("ERR_HOLDFAST_SPLITTER_READ", "retry", message, { term });
  }
}

/** A leader was used after it resigned. */
export class ResignedError extends HoldfastError<"ERR_HOLDFAST_RESIGNED", { readonly term: bigint }> {
  static override readonly name: string = "ResignedError";

  constructor(term: bigint) {
    const message = `this process has resigned the leadership with token ${term}; call lead() again to get a new token`;
    super("ERR_HOLDFAST_RESIGNED", "usage", message, { term });
  }
}

/** Codes of {@link ElectionDeviceError}. */
export type ElectionDeviceErrorCode =
  | "ERR_HOLDFAST_ELECTION_EXISTS"
  | "ERR_HOLDFAST_ELECTION_IN_USE"
  | "ERR_HOLDFAST_ELECTION_MISSING"
  | "ERR_HOLDFAST_ELECTION_OCCUPIED"
  | "ERR_HOLDFAST_ELECTION_TOO_SMALL"
  | "ERR_HOLDFAST_RENEWAL_INTERRUPTED";

/** A device is not in the state that an election call requires. */
export class ElectionDeviceError extends HoldfastError<ElectionDeviceErrorCode, { readonly device: string }> {
  static override readonly name: string = "ElectionDeviceError";

  constructor(code: ElectionDeviceErrorCode, message: string, device: string) {
    super(code, "usage", message, { device });
  }
}

/** A candidate could not write a splitter block; it did not win, and may try again later. */
export class SplitterWriteError extends HoldfastError<
  "ERR_HOLDFAST_SPLITTER_WRITE",
  { readonly term: bigint; readonly block: bigint }
> {
  static override readonly name: string = "SplitterWriteError";

  constructor(facts: { readonly term: bigint; readonly block: bigint }, options?: ErrorOptions) {
    const message = `the claim on term ${facts.term} could not be written to block ${facts.block}`;
    super("ERR_HOLDFAST_SPLITTER_WRITE", "retry", message, facts, options);
  }
}

/** The device shows an earlier state: a copy was restored under a running process. */
export class DeviceRolledBackError extends HoldfastError<
  "ERR_HOLDFAST_DEVICE_ROLLED_BACK",
  { readonly term: bigint; readonly seen: bigint; readonly found: bigint }
> {
  static override readonly name: string = "DeviceRolledBackError";

  constructor(term: bigint, seen: bigint, found: bigint) {
    super(
      "ERR_HOLDFAST_DEVICE_ROLLED_BACK",
      "corruption",
      `the device shows commit ${found} of term ${term} where commit ${seen} was seen before: it went back to an earlier state; stop every process on it and find out who restored it`,
      { term, seen, found },
    );
  }
}
