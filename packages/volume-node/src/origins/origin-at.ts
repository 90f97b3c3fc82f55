/*
 * Makes an origin from an address.
 *
 * An address that the user gave is trusted. An address found on a volume is not: any member may have written it, and what this process
 * fetches becomes readable by all members. Such an address therefore gets this user's files and credentials only if the user has listed
 * it, or if no other user can reach the volume.
 */
import {
  checkText,
  isRangeError,
  isSameOrigin,
  isTypeError,
  optionsOf,
  type Origin,
  OriginError,
  PRIVATE_MARK,
} from "@holdfast/environment/internal";
import type { OriginOpeners } from "@holdfast/caches/internal";
import {
  directoryOrigin,
  HTTP_ORIGIN_OPTIONS,
  type HttpOriginOptions,
  lazyOrigin,
  s3Origin,
} from "@holdfast/origins/internal";
import { httpOrigin } from "./http-origin.ts";
import { volumeOriginAt } from "./volume-address.ts";
import type { OpenVolume } from "./volume-driver.ts";
import { audienceOf } from "./volume-audience.ts";

const HTTP = /^https?:/i;

/** How a member of the volume at `volumeUrl` opens origins. */
export function originOpeners(volumeUrl: string, open: OpenVolume): OriginOpeners {
  return {
    given: (address) => givenOrigin(address, open),
    stored: (address) => storedOrigin(address, open, volumeUrl),
  };
}

/** The origin at an address that the user gave; see `openOrigin`. */
export function givenOrigin(address: string, open: OpenVolume, given?: HttpOriginOptions): Origin {
  checkText("address", address);
  const options = optionsOf(given, HTTP_ORIGIN_OPTIONS);
  if (HTTP.test(address)) return httpOrigin(address, withEnvironment(address, options));
  if (options.caFile !== undefined || Object.keys(options.headers ?? {}).length > 0)
    throw new RangeError("headers and a CA file are for http:// and https:// origins only");
  if (/^s3:/i.test(address)) return s3Origin(address, { proxy: options.proxy });
  const volume = volumeOriginAt(address, open);
  if (volume !== undefined) return volume;
  if (address === "" || /^(?!file:)[a-z][a-z\d+.-]+:/i.test(address))
    throw new RangeError(
      "address must be http(s)://HOST/PATH, s3://BUCKET/FOLDER, volume:URL#STORE or the path of a directory",
    );
  return directoryOrigin(address);
}

/**
 * The origin at an address that was found on a volume. Its calls fail with `ERR_HOLDFAST_ORIGIN_DENIED` if this process must not use it.
 *
 * @param volumeUrl - Where the address was found. Without it the volume counts as shared with strangers.
 */
export function storedOrigin(address: string, open: OpenVolume, volumeUrl?: string): Origin {
  const { list, ...origin } = lazyOrigin(address, async () => {
    try {
      return listedOrigin(address, open) ?? (await unlistedOrigin(address, open, volumeUrl));
    } catch (cause) {
      if (!(isRangeError(cause) || isTypeError(cause))) throw cause;
      throw denied(address, `it or an entry of HOLDFAST_ORIGINS is malformed (${cause.message})`);
    }
  });
  return HTTP.test(address) ? origin : { ...origin, list };
}

function listedOrigin(address: string, open: OpenVolume): Origin | undefined {
  const listed = setting("HOLDFAST_ORIGINS")?.match(/\S+/g) ?? [];
  return listed
    .map((entry) => givenOrigin(entry, open))
    .find((origin) => isSameOrigin(origin.address ?? "", address));
}

async function unlistedOrigin(
  address: string,
  open: OpenVolume,
  volumeUrl: string | undefined,
): Promise<Origin> {
  if (HTTP.test(address)) {
    if (address.endsWith(PRIVATE_MARK)) throw denied(address, "it needs credentials or headers");
    return httpOrigin(address, { caFile: setting("HOLDFAST_ORIGIN_CA_FILE") });
  }
  const audience = volumeUrl === undefined ? "anybody" : await audienceOf(volumeUrl);
  if (audience === "this-host" && address.startsWith("file://"))
    return directoryOrigin(address, { publicOnly: true });
  if (audience !== "this-user")
    throw denied(address, "other users can reach the volume and may have written that address");
  const origin = givenOrigin(address, open);
  // Check the endpoint too: even a private volume may be a copy of an untrusted user's volume.
  const endpoint = /^s3:[^?]*\?endpoint=(.*?)(?:&region=[\w-]+)?$/.exec(origin.address ?? "")?.[1];
  const ownEndpoint = (setting("AWS_ENDPOINT_URL_S3") ?? setting("AWS_ENDPOINT_URL"))?.replace(/\/$/, "");
  if (endpoint !== undefined && endpoint !== ownEndpoint)
    throw denied(address, "it names a server that would receive signed requests");
  return origin;
}

function withEnvironment(address: string, options: HttpOriginOptions): HttpOriginOptions {
  const hasLogin = /^[^/]*\/\/[^/]*@/.test(address);
  const authorization = hasLogin ? undefined : setting("HOLDFAST_ORIGIN_AUTHORIZATION");
  return {
    ...options,
    headers: authorization === undefined ? options.headers : { authorization, ...options.headers },
    caFile: options.caFile ?? setting("HOLDFAST_ORIGIN_CA_FILE"),
    tokenServer: options.tokenServer ?? setting("HOLDFAST_ORIGIN_TOKEN_SERVER"),
  };
}

function setting(name: string): string | undefined {
  return process.env[name] || undefined;
}

function denied(origin: string, why: string): OriginError {
  const remedy = "run holdfast fill with --origin, or list the origin in HOLDFAST_ORIGINS";
  return new OriginError(
    "ERR_HOLDFAST_ORIGIN_DENIED",
    `this process does not fetch from ${JSON.stringify(origin)}: ${why}; ${remedy}`,
    { origin },
  );
}
