/* Names what went wrong with a request to S3. The server's code is kept. Its message is left out, since it may repeat a secret. */
import { wallClockMs } from "@holdfast/environment/real-time";
import type { Failures } from "../failures.ts";
import { timeOf } from "../header-fields.ts";
import { ForeignDocumentError } from "./documents.ts";

/** What the SDK adds to its errors. */
export interface SdkError extends Error {
  readonly $response?: { readonly statusCode: number; readonly headers: Record<string, string> };
  /** The code in the server's answer. */
  readonly Code?: unknown;
  /** The bucket's region, in the answer to a request that was signed for another. */
  readonly Region?: string;
}

/** The context for describing the failure of a request to S3. */
export interface Asking {
  readonly failures: Failures;
  /** The action that a policy must allow. */
  readonly right?: string;
}

/**
 * Matches an S3 error code that is safe to print: one short word. Other text from the server could be a secret, or
 * control a terminal.
 */
const CODE = /^(?=.*[a-z])[A-Z][\w.]{2,63}$/;

/** A server's message may repeat the id of the key. So it is shown only if it names a lack of room, and is safe to print. */
const PLAIN_WORDS = /^[\w ,.:;()&/'*-]{1,300}$/;

/** How Garage and Backblaze B2 say that a bucket is full. */
const ABOUT_ROOM = /quota is reached|storage cap exceeded/i;

const ABOUT_CREDENTIALS =
  /AccessKey|Signature|Credential|Unauthorized|^(?:Expired|Invalid)?(?:Security)?Token/;

const NO_S3 =
  "the server answers with a web page or another document that is not an S3 response; check the endpoint";

/** The error that a caller gets for one of the SDK. */
export function failureOf(error: SdkError, { failures, right }: Asking): Error {
  if (error instanceof ForeignDocumentError) return failures.invalid(NO_S3);
  if (error.name.endsWith("ProviderError")) return failures.denied("it has no AWS credentials");
  const { statusCode: status = 0, headers = {} } = error.$response ?? {};
  if (status < 300 || error.name === "RequestTimeout") return failures.ofTransfer(error);
  const code = typeof error.Code === "string" && CODE.test(error.Code) ? error.Code : undefined;
  const facts = code === undefined ? { status } : { status, serverCode: code };
  const coded = (why: string): string => (code === undefined ? why : `${why} (${code})`);
  // A missing bucket is reported as "denied", and not as a missing object: another process may use another endpoint,
  // where the object exists.
  if (error.name === "NoSuchBucket") return failures.denied(coded("the server has no such bucket"), facts);
  if (error.name === "InvalidObjectState")
    return failures.invalid(coded("it is archived; restore it in the bucket first"), facts);
  if (error.name === "RequestTimeTooSkewed") return failures.denied(coded(skewText(headers["date"])), facts);
  if (
    /^(?:BadDigest|ClientDisconnect|IncompleteBody|NoSuchUpload|OperationAborted|XAmzContentSHA256Mismatch)$/.test(
      error.name,
    )
  )
    return failures.unavailable(`the upload was disturbed (${error.name})`, facts);
  if (/^(?:EntityToo(?:Large|Small)|InvalidPart)$/.test(error.name))
    return failures.invalid(`the server refuses the parts of the upload (${error.name})`, facts);
  if (/KeyTooLong|InvalidObjectName|InvalidURI/.test(error.name))
    return failures.notFound(coded("the server allows no such key"), facts);
  if (isMisdirected(error)) return failures.denied(coded(regionText(regionIn(error))), facts);
  // A 403 with a Retry-After header does not count as denied access, because some servers report a rate limit in that
  // way.
  if (status === 400 || status === 401 || (status === 403 && headers["retry-after"] === undefined)) {
    const why = coded(`the server answered ${status}`);
    return code === "AccessDenied" && ABOUT_ROOM.test(error.message) && PLAIN_WORDS.test(error.message)
      ? failures.denied(`${why}; the bucket is full: "${error.message}"`, {
          ...facts,
          noRoomText: error.message,
        })
      : failures.denied(why + adviceOn(error, code, right), facts);
  }
  if (status === 404 && isWebPage(headers["content-type"]) && headers["x-amz-request-id"] === undefined)
    return failures.invalid(NO_S3, facts);
  return failures.ofStatus(status, headers, code);
}

/** The region to which a refusal points, if any. */
export function regionIn(error: SdkError): string | undefined {
  const region = error.Region ?? error.$response?.headers["x-amz-bucket-region"] ?? "";
  return isMisdirected(error) && /^[\w-]{1,64}$/.test(region) ? region : undefined;
}

/** True for the codes with which Tencent COS, Alibaba OSS and Huawei OBS refuse a bucket's name in the path. */
export function wantsVirtualHost({ name }: SdkError): boolean {
  return /^(?:PathStyleDomainForbidden|SecondLevelDomainForbidden|VirtualHostDomainRequired)$/.test(name);
}

function isMisdirected({ name, $response }: SdkError): boolean {
  const status = $response?.statusCode;
  return (
    status === 301 || status === 307 || (status === 400 && /^(?:Authorization|IllegalLocation)/.test(name))
  );
}

/** The advice that is appended to a refusal's message. It is empty for an unknown error code. */
function adviceOn(error: SdkError, code: string | undefined, right: string | undefined): string {
  const need = right === undefined ? "" : ` (the request needs ${right})`;
  if (code === undefined)
    return error.$response?.statusCode === 400
      ? "; check the region, and whether the credentials have expired"
      : `; credentials are missing or not accepted${need}`;
  if (code === "AccessDenied") return `; the credentials may lack a right${need}`;
  if (wantsVirtualHost(error))
    return "; the bucket's name must be in the host name, which a dot in that name or an IP address as endpoint prevents";
  return ABOUT_CREDENTIALS.test(code) ? "; the credentials are invalid or have expired" : "";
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
  return region !== undefined
    ? `the bucket is in the region ${region}; put region=${region} into the address`
    : "the bucket is in another region or at another endpoint; name it in the address";
}
