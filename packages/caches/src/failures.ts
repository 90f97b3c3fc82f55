/* Carries an error from the process that fetched to the processes that wait. */
import {
  DeviceError,
  HoldfastError,
  ORIGIN_TEXT_BYTES_MAX,
  OriginError,
  utf8,
} from "@holdfast/environment/internal";
import { ObjectError, type ObjectPlace } from "@holdfast/object-store";
import { type FailureKind, type FetchFailure, TROUBLE_CHARACTERS_MAX } from "@holdfast/on-demand/internal";
import { NoSpaceError } from "@holdfast/volume";

const KINDS: Readonly<Record<string, FailureKind>> = {
  ERR_HOLDFAST_ORIGIN_NOT_FOUND: "not-found",
  ERR_HOLDFAST_ORIGIN_CHANGED: "changed",
  ERR_HOLDFAST_ORIGIN_DENIED: "denied",
  ERR_HOLDFAST_ORIGIN_INVALID: "invalid",
  ERR_HOLDFAST_NO_SPACE: "full",
  ERR_HOLDFAST_SPACE_QUARANTINED: "quarantined",
};

/** The bytes received from an origin do not match the digest that the origin stated. */
export class WrongDigestError extends OriginError {
  static override readonly name: string = "WrongDigestError";

  constructor(name: string) {
    super(
      "ERR_HOLDFAST_ORIGIN_INVALID",
      `the bytes of ${JSON.stringify(name)} do not match the SHA-256 digest that the origin states`,
      { name },
    );
  }
}

/** Classifies the error of a fetch. An unknown error counts as transient: another attempt, or another member, may succeed. */
export function failureOf(error: unknown): FetchFailure {
  if (!(error instanceof HoldfastError))
    return { kind: "unavailable", message: shortened(withoutSecrets(String(error))) };
  const kind = error instanceof WrongDigestError ? "digest" : (KINDS[error.code] ?? "unavailable");
  const retryAfterMs = error instanceof OriginError ? wholeMs(error.facts.retryAfterMs) : undefined;
  const isAnswer = error instanceof OriginError && error.facts.status !== undefined;
  const failure = { kind, message: shortened(error.message), retryAfterMs, ...(isAnswer && { isAnswer }) };
  const headers = error instanceof OriginError ? error.facts.headers : undefined;
  return typeof headers === "string" && headers.length <= ORIGIN_TEXT_BYTES_MAX
    ? { ...failure, headers }
    : failure;
}

/** Classifies an error of writing to the volume. The write must not be retried indefinitely: each failed write puts blocks into quarantine. */
export function storingFailureOf(error: unknown): FetchFailure {
  const failure = failureOf(error);
  return error instanceof NoSpaceError ? failure : { ...failure, kind: "device" };
}

/** The error that a reader gets. */
export function errorOf({ kind, message, headers }: FetchFailure, place: Required<ObjectPlace>): Error {
  const facts = { name: place.name, ...(headers === undefined ? {} : { headers }) };
  switch (kind) {
    case "not-found":
      return new OriginError("ERR_HOLDFAST_ORIGIN_NOT_FOUND", message, facts);
    case "changed":
      return new OriginError("ERR_HOLDFAST_ORIGIN_CHANGED", message, facts);
    case "denied":
      return new OriginError("ERR_HOLDFAST_ORIGIN_DENIED", message, facts);
    case "invalid":
    case "digest":
      return new OriginError("ERR_HOLDFAST_ORIGIN_INVALID", message, facts);
    case "unavailable":
      return new OriginError("ERR_HOLDFAST_ORIGIN_UNAVAILABLE", message, facts);
    case "full":
    case "quarantined":
      return new NoSpaceError(0, `the cached object ${JSON.stringify(place.name)}`);
    case "device":
      return new DeviceError(
        "ERR_HOLDFAST_DEVICE_WRITE",
        `fetched bytes of ${JSON.stringify(place.name)} could not be stored: ${message}`,
        { device: "", offsetBytes: 0n, lengthBytes: 0 },
      );
    case "gone":
      return new ObjectError("ERR_HOLDFAST_OBJECT_GONE", place, "was dropped while it was being fetched");
  }
}

/** Clamps a time from an origin to a non-negative safe integer, which messages can encode. */
export function wholeMs(ms: number | undefined): number | undefined {
  if (typeof ms !== "number" || Number.isNaN(ms)) return undefined;
  return Math.min(Number.MAX_SAFE_INTEGER, Math.max(0, Math.floor(ms)));
}

/** Errors of other libraries may quote URLs with passwords or signatures. */
function withoutSecrets(text: string): string {
  return text
    .slice(0, 2 * TROUBLE_CHARACTERS_MAX)
    .replaceAll(/\/\/[^\s/]*@/g, "//")
    .replaceAll(/\?\S+/g, "");
}

/** Truncates a text. The round trip through UTF-8 replaces a lone surrogate at the cut. */
function shortened(text: string): string {
  return utf8.decode(utf8.encode(text.slice(0, TROUBLE_CHARACTERS_MAX)));
}
