/* Maps errors to HTTP statuses, and decides which details a client sees. */
import {
  hasCode,
  headersOfLines,
  HoldfastError,
  isError,
  isRangeError,
  OriginError,
  type OriginHeaders,
} from "@holdfast/environment/internal";

/** An answer other than the content. Its message is meant for the client. */
export class HttpRefusal extends Error {
  readonly status: number;

  constructor(status: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.status = status;
  }
}

/** Messages of other errors name devices and origins, so a client gets only their code. */
export function refusalFor(error: unknown): HttpRefusal {
  if (error instanceof HttpRefusal) return error;
  // The store refuses a name that it cannot have.
  if (isRangeError(error)) return new HttpRefusal(400, error.message);
  if (hasCode(error, "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN"))
    return new HttpRefusal(404, "there is no such store");
  if (isMissingObject(error)) return new HttpRefusal(404, "there is no such object");
  if (!(error instanceof HoldfastError)) return new HttpRefusal(500, "internal error; see the server's log");
  const hint = `(${error.code}); see the server's log`;
  // A hub denies a mistyped repository too, and its client would retry a 502 for half a minute.
  if (error.code === "ERR_HOLDFAST_ORIGIN_DENIED" && originHeadersOf(error)?.["x-error-code"] !== undefined)
    return new HttpRefusal(403, `the origin refused the object ${hint}`);
  if (error.code.startsWith("ERR_HOLDFAST_ORIGIN_"))
    return new HttpRefusal(502, `the origin did not deliver the object ${hint}`);
  return ["retry", "fenced", "conflict"].includes(error.category)
    ? new HttpRefusal(503, `the object cannot be read now ${hint}`)
    : new HttpRefusal(500, `the object cannot be read ${hint}`);
}

/** The headers with which an origin explained the failure behind an error. */
export function originHeadersOf(error: unknown): OriginHeaders | undefined {
  if (error instanceof OriginError) return headersOfLines(error.facts.headers ?? "");
  return isError(error) ? originHeadersOf(error.cause) : undefined;
}

/** True if neither the store nor its origin has the name. */
export function isMissingObject(error: unknown): boolean {
  return hasCode(error, "ERR_HOLDFAST_OBJECT_UNKNOWN", "ERR_HOLDFAST_ORIGIN_NOT_FOUND");
}

/** True if the opened version can no longer be read, while another one may be. */
export function isOutdated(error: unknown): boolean {
  return hasCode(error, "ERR_HOLDFAST_ORIGIN_CHANGED", "ERR_HOLDFAST_OBJECT_GONE");
}
