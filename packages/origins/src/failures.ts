import {
  isError,
  linesOfHeaders,
  OriginError,
  type OriginErrorCode,
  type OriginFacts,
} from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import { httpDate } from "./http-date.ts";
import { hubErrorHeaders } from "./hub.ts";

/** A server cannot stop a cache for longer than this with one answer. */
const RETRY_AFTER_MS_MAX = 3_600_000;

/** The codes with which Node.js refuses a certificate. */
const UNTRUSTED = /CERT|^UNABLE_TO_VERIFY|^INVALID_(?:CA|PURPOSE)$/;

/** A proxy has refused to connect to a server. */
export class TunnelError extends Error {
  readonly status: number;

  constructor(status: number) {
    super(
      `the proxy answered ${status}${status === 407 ? "; its credentials are missing or not accepted" : ""}`,
    );
    this.status = status;
  }
}

interface Subject {
  readonly origin: string;
  readonly name: string;
  /** The words before the cause, for a call that does not fetch for a cache. */
  readonly lead?: string;
}

/** Makes the errors of one call, which all name its origin and its object. */
export class Failures {
  readonly #origin: string;
  readonly #name: string;
  readonly #lead: string | undefined;

  constructor({ origin, name, lead }: Subject) {
    this.#origin = origin;
    this.#name = name;
    this.#lead = lead;
  }

  unavailable(why: string, facts?: OriginFacts): OriginError {
    return this.#error("ERR_HOLDFAST_ORIGIN_UNAVAILABLE", { what: "is unavailable", why }, facts);
  }

  notFound(why: string, facts?: OriginFacts): OriginError {
    return this.#error("ERR_HOLDFAST_ORIGIN_NOT_FOUND", { what: "was not found", why }, facts);
  }

  /** A cache discards all that it has of the version. */
  changed(why?: string): OriginError {
    return this.#error("ERR_HOLDFAST_ORIGIN_CHANGED", { what: "has changed since it was opened", why });
  }

  denied(why: string, facts?: OriginFacts): OriginError {
    return this.#error(
      "ERR_HOLDFAST_ORIGIN_DENIED",
      { what: "cannot be fetched by this process", why },
      facts,
    );
  }

  invalid(why: string, facts?: OriginFacts): OriginError {
    return this.#error("ERR_HOLDFAST_ORIGIN_INVALID", { what: "cannot be fetched", why }, facts);
  }

  /** The error for an HTTP status. The server's own words are left out, since they may repeat a secret. */
  ofStatus(status: number, headers: { readonly [name: string]: unknown } = {}, code?: string): OriginError {
    const why = `the server answered ${status}${code === undefined ? "" : ` (${code})`}`;
    const lines = linesOfHeaders(hubErrorHeaders(headers));
    const answer = code === undefined ? { status } : { status, serverCode: code };
    const facts = lines === "" ? answer : { ...answer, headers: lines };
    if ([404, 410, 414].includes(status)) return this.notFound(why, facts);
    if (status === 412 || status === 416) return this.changed();
    const retryAfterMs = pauseAskedFor(headers);
    // Some servers report a rate limit as 403 with a pause.
    if (retryAfterMs !== undefined && status >= 403)
      return this.unavailable(why, { ...answer, retryAfterMs });
    if (status === 407)
      return this.denied("the proxy answered 407; its credentials are missing or not accepted", answer);
    if (status === 401 || status === 403)
      return this.denied(`${why}; credentials are missing or not accepted`, facts);
    const isPassing =
      [408, 421, 425, 429].includes(status) || (status >= 500 && status !== 501 && status !== 505);
    return isPassing ? this.unavailable(why, answer) : this.invalid(why, answer);
  }

  /** The error for a failed connection or transfer. The cause is not kept, since it may hold the request with its credentials. */
  ofTransfer(error: unknown): OriginError {
    if (error instanceof OriginError) return error;
    if (error instanceof TunnelError)
      return error.status >= 500 || error.status === 408 || error.status === 429
        ? this.unavailable(error.message)
        : this.denied(error.message);
    const code = codeOf(error);
    const why = (isError(error) && error.message.trim()) || code;
    if (UNTRUSTED.test(code))
      return this.denied(
        `the server's certificate is not trusted (${code}); name its authority in a CA file`,
      );
    if (code.startsWith("HPE_") && code !== "HPE_INVALID_EOF_STATE")
      return this.invalid(`the answer is not valid HTTP (${code})`);
    if (code === "EPROTO") return this.invalid("the TLS handshake failed; the server may speak plain HTTP");
    if (code === "Z_DATA_ERROR" || code.startsWith("ERR__ERROR_FORMAT"))
      return this.invalid("the answer is not in the content coding that it states");
    return this.unavailable(code === "ECONNRESET" ? "the connection was cut" : why);
  }

  #error(
    code: OriginErrorCode,
    { what, why }: { readonly what: string; readonly why: string | undefined },
    facts?: OriginFacts,
  ): OriginError {
    const [origin, name] = [this.#origin, this.#name];
    const lead = this.#lead ?? `${JSON.stringify(name)} at ${origin} ${what}`;
    return new OriginError(code, why === undefined ? lead : `${lead}: ${why}`, { origin, name, ...facts });
  }
}

/** The `code` of a system error, or "". */
export function codeOf(error: unknown): string {
  return isError(error) && "code" in error ? String(error.code) : "";
}

/** Reads `Retry-After` (RFC 9110, 10.2.3). A date is measured against the server's own clock. */
function pauseAskedFor({
  "retry-after": after,
  date,
}: {
  readonly [name: string]: unknown;
}): number | undefined {
  if (typeof after !== "string") return undefined;
  const ms = /^\d+$/.test(after)
    ? Number(after) * 1000
    : (httpDate(after) ?? NaN) - (httpDate(String(date)) ?? wallClockMs());
  return Number.isNaN(ms) ? undefined : Math.min(Math.max(ms, 0), RETRY_AFTER_MS_MAX);
}
