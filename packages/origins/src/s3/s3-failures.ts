/* Names what went wrong with a request to S3. The server's own words are left out, since they may repeat a secret. */
import { wallClockMs } from "@holdfast/environment/real-time";
import type { Failures } from "../failures.ts";
import { timeOf } from "../header-fields.ts";
import { ForeignDocumentError } from "./documents.ts";
import type { SdkError } from "./sdk.ts";

const NO_S3 =
  "the server answers with a web page or another document that is not an S3 response; check the endpoint";

/** The error that a caller gets for one of the SDK. */
export function failureOf(error: SdkError, failures: Failures): Error {
  if (error instanceof ForeignDocumentError) return failures.invalid(NO_S3);
  if (error.name.endsWith("ProviderError")) return failures.denied("it has no AWS credentials");
  const { statusCode: status = 0, headers = {} } = error.$response ?? {};
  if (status < 300 || error.name === "RequestTimeout") return failures.ofTransfer(error);
  const facts = { status };
  // Another process may have another endpoint, so this is no verdict on the object.
  if (error.name === "NoSuchBucket") return failures.denied("the server has no such bucket", facts);
  if (error.name === "InvalidObjectState")
    return failures.invalid("it is archived; restore it in the bucket first", facts);
  if (error.name === "RequestTimeTooSkewed") return failures.denied(skewText(headers["date"]), facts);
  if (
    /^(?:BadDigest|IncompleteBody|NoSuchUpload|OperationAborted|XAmzContentSHA256Mismatch)$/.test(error.name)
  )
    return failures.unavailable(`the upload was disturbed (${error.name})`, facts);
  if (/^(?:EntityToo(?:Large|Small)|InvalidPart)$/.test(error.name))
    return failures.invalid(`the server refuses the parts of the upload (${error.name})`, facts);
  if (/KeyTooLong|InvalidObjectName|InvalidURI/.test(error.name))
    return failures.notFound("the server allows no such key", facts);
  if (
    status === 301 ||
    status === 307 ||
    (status === 400 && /^(?:Authorization|IllegalLocation)/.test(error.name))
  )
    return failures.denied(regionText(error.Region ?? headers["x-amz-bucket-region"]), facts);
  if (status === 400)
    return failures.denied(
      "the server answered 400; check the region, and whether the credentials have expired",
      facts,
    );
  if (status === 404 && isWebPage(headers["content-type"]) && headers["x-amz-request-id"] === undefined)
    return failures.invalid(NO_S3, facts);
  return failures.ofStatus(status, headers);
}

/** True for the media type of HTML. */
export function isWebPage(type: string | undefined): boolean {
  return /^text\/html\b/i.test(type ?? "");
}

function skewText(date: string | undefined): string {
  const minutes = Math.round(Math.abs((timeOf(date) ?? NaN) - wallClockMs()) / 60_000);
  return `the clocks of this host and the server differ ${minutes > 0 ? `by ${minutes} minutes` : "too much"}; set the wrong one`;
}

function regionText(region: string | undefined): string {
  return region !== undefined && /^[\w-]{1,64}$/.test(region)
    ? `the bucket is in the region ${region}; put region=${region} into the address`
    : "the bucket is in another region or at another endpoint; name it in the address";
}
