import {
  firstCause,
  isRangeError,
  linesOfHeaders,
  OriginError,
  type OriginObject,
} from "@holdfast/environment/internal";
import { Description } from "@holdfast/on-demand/internal";
import { digestOf } from "./digests.ts";
import { wholeMs } from "./failures.ts";

/** Checks an origin's answer about a name. A missing time becomes 0. @throws {@link OriginError} `ERR_HOLDFAST_ORIGIN_INVALID` */
export function descriptionOf(name: string, answer: OriginObject): Description {
  try {
    const { size, version, contentType, headers = {}, sha256, hasRanges = true, reuse } = answer;
    if (version === "") throw new RangeError("version: empty");
    const attributes = {
      size: typeof size === "bigint" ? Number(size) : size,
      version,
      contentType,
      modifiedMs: wholeMs(answer.modifiedMs) ?? 0,
      sha256: sha256 === undefined ? undefined : digestOf(sha256),
    };
    const freshMs = reuse === "never" ? 0 : wholeMs(answer.freshMs);
    const description = {
      attributes,
      hasRanges,
      freshMs,
      reuse,
      headers: linesOfHeaders(headers) || undefined,
    };
    Description.pack(description);
    return description;
  } catch (cause) {
    const why = isRangeError(cause) ? ` (${cause.message})` : firstCause(cause);
    throw new OriginError(
      "ERR_HOLDFAST_ORIGIN_INVALID",
      `the origin's description of ${JSON.stringify(name)} cannot be used${why}`,
      { name },
      { cause },
    );
  }
}
