/*
 * What header fields say about an object. A malformed field counts as absent.
 */
import type { IncomingHttpHeaders } from "node:http";
import { ORIGIN_TEXT_BYTES_MAX, type OriginObject } from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import { cacheDirectives } from "./cache-directives.ts";
import { httpDate } from "./http-date.ts";

/** `Content-Digest` is not among them: it covers only the bytes of one answer (RFC 9530). */
const DIGEST_FIELDS: readonly (readonly [field: string, form: RegExp, encoding: "hex" | "base64"])[] = [
  ["repr-digest", /(?:^|,)\s*sha-256=:([a-z\d+/]{43}=):/i, "base64"],
  ["digest", /(?:^|,)\s*sha-256=([a-z\d+/]{43}=)/i, "base64"],
  ["docker-content-digest", /^sha256:([\da-f]{64})$/, "hex"],
  ["x-checksum-sha256", /^([\da-f]{64})$/i, "hex"],
  // A digest of the digests of parts ends with their count, and does not match.
  ["x-amz-checksum-sha256", /^([a-z\d+/]{43}=)$/i, "base64"],
];

/** Caches treat all greater ages as this one (RFC 9111, 1.2.2). */
const AGE_SECONDS_MAX = 2 ** 31;

/** The SHA-256 digest of the whole object, in hexadecimal. */
export function statedDigest(headers: IncomingHttpHeaders): string | undefined {
  if (headers["x-amz-checksum-type"] === "COMPOSITE") return undefined;
  for (const [field, form, encoding] of DIGEST_FIELDS) {
    const digest = form.exec(String(headers[field]))?.[1];
    if (digest !== undefined) return Buffer.from(digest, encoding).toString("hex");
  }
  return undefined;
}

/** A `Content-Type` that can be stored and sent on. */
export function mediaType(field: string | undefined): string | undefined {
  return field !== undefined && field.length <= ORIGIN_TEXT_BYTES_MAX && /^[ -~]+$/.test(field)
    ? field
    : undefined;
}

/**
 * A time that a server states, in milliseconds since 1970. Forms that HTTP does not have still tell versions apart, but only with a time of
 * day: `Date.parse` finds a date in almost any text.
 */
export function timeOf(field = ""): number | undefined {
  const ms = httpDate(field) ?? (/\d:\d\d:\d\d/.test(field) ? Date.parse(field) : NaN);
  return ms >= 0 ? ms : undefined;
}

/** For how many more milliseconds a shared cache may use an answer that has just arrived (RFC 9111, 4.1 and 4.2). */
export function freshness(headers: IncomingHttpHeaders): number | undefined {
  const { "cache-control": control, age, expires, date } = headers;
  const directives = cacheDirectives(control);
  if (["no-cache", "no-store", "private"].some((name) => directives.get(name) === "")) return 0;
  if (variesFreely(headers)) return 0;
  const seconds = directives.get("s-maxage") ?? directives.get("max-age");
  if (seconds === undefined && expires === undefined) return undefined;
  const nowMs = wallClockMs();
  const madeMs = httpDate(date) ?? nowMs;
  // An `Expires` that is no date, such as "0" or "3600", lies in the past (5.3).
  const lifeMs = seconds === undefined ? (httpDate(expires) ?? 0) - madeMs : millisecondsOf(seconds);
  // `Date` shows the time in caches that send no `Age` (4.2.3). It counts whole seconds.
  const ageMs = Math.max(
    millisecondsOf(age?.split(",")[0]?.trim()),
    1000 * Math.floor((nowMs - madeMs) / 1000),
  );
  return Math.max(0, Math.min(lifeMs, AGE_SECONDS_MAX * 1000) - ageMs);
}

/** What an answer forbids a shared cache (RFC 9111, 4.2.4 and 5.2.2). With an argument, `private` and `no-cache` concern only some fields. */
export function reuseOf(headers: IncomingHttpHeaders): OriginObject["reuse"] {
  const directives = cacheDirectives(headers["cache-control"]);
  if (directives.has("no-store") || directives.get("private") === "") return "never";
  const isStrict = ["must-revalidate", "proxy-revalidate", "s-maxage"].some((name) => directives.has(name));
  return isStrict || directives.get("no-cache") === "" || variesFreely(headers) ? "fresh" : undefined;
}

/** The content coding of an answer, unless it has none. S3 leaves "aws-chunked" on objects that it has already decoded. */
export function codingOf(headers: IncomingHttpHeaders): string | undefined {
  const coding = headers["content-encoding"]?.toLowerCase() ?? "";
  return ["", "identity", "aws-chunked"].includes(coding) ? undefined : coding;
}

/** An answer with `Vary: *` matches no later request. */
function variesFreely({ vary = "" }: IncomingHttpHeaders): boolean {
  return vary.split(",").some((name) => name.trim() === "*");
}

/** 0 for a malformed number of seconds. */
function millisecondsOf(seconds = ""): number {
  return /^\d+$/.test(seconds) ? Number(seconds) * 1000 : 0;
}
