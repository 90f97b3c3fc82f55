/*
 * The port through which a cache fetches objects.
 *
 * One rule carries it: every byte that `read` yields belongs to the version that was asked for. A cache may therefore keep the
 * beginning of a read that failed, and may join ranges that different processes fetched at different times.
 *
 * An origin makes one attempt for each call. Pauses and further attempts are the caller's job.
 */
import { HoldfastError } from "../errors/holdfast-error.ts";
import type { OriginHeaders } from "./origin-headers.ts";

/** The longest `version` and `contentType` of an {@link OriginObject}, in bytes of UTF-8. Both are stored with each object. */
export const ORIGIN_TEXT_BYTES_MAX = 255;

/** The longest {@link Origin.address}, in bytes of UTF-8. It is stored with the cache, in one value of a tree. */
export const ORIGIN_ADDRESS_BYTES_MAX = 900;

/**
 * Ends the address of an HTTP origin that needs more than its address, such as credentials. A process that lacks them must not ask: many
 * servers answer strangers with "not found" or with a login page.
 */
export const PRIVATE_MARK = "#private";

/** True if two addresses name the same objects. */
export function isSameOrigin(one: string, other: string): boolean {
  return unmarked(one) === unmarked(other);
}

/** The present version of an object at its origin. */
export interface OriginObject {
  /** In bytes. */
  readonly size: number;
  /** Opaque, not empty, and equal in every process. It changes whenever the bytes change. */
  readonly version: string;
  /** False if each read costs as much as a read from byte 0. Such an object is best fetched by one read. Default: true. */
  readonly hasRanges?: boolean | undefined;
  /** The digest that the origin states for the whole object, as 64 lower-case hexadecimal digits. The caller verifies it. */
  readonly sha256?: string | undefined;
  /** A media type, in printable ASCII. */
  readonly contentType?: string | undefined;
  /** Header fields that `holdfast serve` sends with the object. Their total size, counting 2 extra bytes for each field, is at most 255 bytes. */
  readonly headers?: OriginHeaders | undefined;
  /** The time of the last change, in milliseconds since 1970. */
  readonly modifiedMs?: number | undefined;
  /** For how many milliseconds the origin allows this answer to be used without asking again, if it says so. */
  readonly freshMs?: number | undefined;
  /** "fresh": after `freshMs`, the object must not be used until the origin has confirmed it. "never": a shared cache must not keep it. */
  readonly reuse?: "fresh" | "never" | undefined;
}

/** An entry of a folder at an origin. Its name is complete, and ends with "/" for a folder. */
export type OriginEntry =
  | { readonly type: "folder"; readonly name: string }
  | {
      readonly type: "object";
      readonly name: string;
      readonly size: number;
      readonly modifiedMs?: number | undefined;
      /** Why this entry cannot be fetched. Such entries are listed only with `withLeftOut`. */
      readonly leftOut?: string | undefined;
    };

/** How to list a folder of an origin. */
export interface OriginListOptions {
  /** True: entries that cannot be fetched, such as links that lead outside, are listed with the reason in `leftOut`. */
  readonly withLeftOut?: boolean | undefined;
  /** Called while the origin collects entries that it cannot yield yet. */
  readonly onProgress?: (() => void) | undefined;
}

/** The source of the objects of a cache. Calls fail with {@link OriginError}, or with `CancelledError` when their signal aborts. */
export interface Origin {
  /** Tells other processes how to open this origin. It is stored on the volume and shown, so it holds no secret. */
  readonly address?: string | undefined;

  /**
   * Looks up the present version of an object.
   *
   * @param onProgress - Called while a long look-up advances. If a server states no size or no validator, the origin reads the whole
   * object to find them.
   */
  describe(name: string, signal: AbortSignal, onProgress?: () => void): Promise<OriginObject>;

  /**
   * Yields exactly the bytes from `start` up to `end` (exclusive, at most the size) of one version, or fails. The origin does not change
   * a chunk after yielding it. An empty chunk reports progress while the origin passes over bytes that were not asked for.
   */
  read(
    name: string,
    version: string,
    start: number,
    end: number,
    signal: AbortSignal,
  ): AsyncIterable<Uint8Array>;

  /** Lists the direct entries of `folder` ("" or a name that ends with "/"), ordered by UTF-8 bytes. A missing folder is empty. */
  list?(folder: string, signal: AbortSignal, options?: OriginListOptions): AsyncIterable<OriginEntry>;

  /** Releases connections and files. A later call opens them again. The code that made the origin closes it. */
  close?(): Promise<void>;
}

const CATEGORIES = {
  /** Temporary: no connection, no answer in time, a truncated answer, or an overloaded server. */
  ERR_HOLDFAST_ORIGIN_UNAVAILABLE: "retry",
  /** Permanent: the origin has no object of this name, or cannot have one. */
  ERR_HOLDFAST_ORIGIN_NOT_FOUND: "usage",
  /** Permanent for this version: the origin has another one now. */
  ERR_HOLDFAST_ORIGIN_CHANGED: "conflict",
  /** Permanent for this process: it lacks credentials, permission or trust in a certificate. Another process may succeed. */
  ERR_HOLDFAST_ORIGIN_DENIED: "usage",
  /** Permanent: the answer cannot be used, such as a forbidden redirect or bytes that contradict their digest. */
  ERR_HOLDFAST_ORIGIN_INVALID: "protocol",
} as const;

/** Codes of {@link OriginError}. */
export type OriginErrorCode = keyof typeof CATEGORIES;

/** Facts of an {@link OriginError}. */
export type OriginFacts = {
  readonly origin?: string;
  readonly name?: string;
  /** The status of an HTTP answer. */
  readonly status?: number;
  /** The error code in the answer of an S3 server, such as "AccessDenied". */
  readonly serverCode?: string;
  /** The text of an S3 server which says that the bucket is full. No other text is kept, since it may repeat a secret. */
  readonly noRoomText?: string;
  /** The pause that the origin asks for before the next attempt. */
  readonly retryAfterMs?: number;
  /** Fields that `holdfast serve` sends with its refusal, as lines "name:value". */
  readonly headers?: string;
};

/** A request to an origin failed. The message and the facts hold no secret, so they may be passed to other members. */
export class OriginError extends HoldfastError<OriginErrorCode, OriginFacts> {
  static override readonly name: string = "OriginError";

  constructor(code: OriginErrorCode, message: string, facts: OriginFacts = {}, options?: ErrorOptions) {
    super(code, CATEGORIES[code], message, facts, options);
  }
}

function unmarked(address: string): string {
  return /^https?:/.test(address) ? address.replace(PRIVATE_MARK, "") : address;
}
