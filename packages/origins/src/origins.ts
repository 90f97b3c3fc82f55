/*
 * Makes origins: checks their settings at once, and loads their drivers at the first request.
 *
 * An address or a header may hold a secret, so no message here quotes one.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import {
  checkBoolean,
  checkText,
  integerIn,
  objectWith,
  type OptionChecks,
  optionsOf,
  type Origin,
  outOfRange,
  PRIVATE_MARK,
} from "@holdfast/environment/internal";
import { lazyOrigin } from "./lazy-origin.ts";
import { openHttpDriver } from "./http/http-driver.ts";
import { DirectoryDriver } from "./directory/directory-driver.ts";
import { openS3Driver, type S3Settings } from "./s3/s3-driver.ts";
import type { HttpOriginOptions, S3OriginOptions } from "./origin-options.ts";

/** Settings of {@link directoryOrigin}. */
export interface DirectoryOriginOptions {
  /** True: refuses files and folders that not every user of this host may read. */
  readonly publicOnly?: boolean | undefined;
}

const checkSilence = integerIn(1, 0x7fff_ffff);

/** The checks of {@link HttpOriginOptions}. */
export const HTTP_ORIGIN_OPTIONS: OptionChecks<HttpOriginOptions> = {
  headers: checkHeaders,
  caFile: checkText,
  tokenServer: httpUrl,
  silenceMs: checkSilence,
  spoolBytes: integerIn(0, Infinity),
  proxy: checkProxy,
  agent: objectWith("addRequest"),
  userAgent: checkUserAgent,
};

/** A URL whose scheme is missing or mistyped: a login before the first folder, a query, or "://" further on. */
const LIKE_A_URL = /^(?!file:|\.{0,2}\/(?!\/))(?:(?:[^/]*\/\/)?[^/@]+@|\/*[^/:]*:.*@|[^?]*\?.*=|.*:\/\/)/s;

/** These decide which bytes an answer holds. */
const OWN_HEADERS = /^(?:range|if-.*|accept-encoding|content-length|transfer-encoding|connection|upgrade)$/i;

/**
 * The objects below an `http:` or `https:` URL. A user name, a password and a query are sent with each request, and are left out of
 * `address`.
 *
 * @example
 * await volume.objects("models", { origin: httpOrigin("https://example.org/models/") });
 */
export function httpOrigin(url: string, given?: HttpOriginOptions): Origin {
  const base = httpUrl("url", url);
  const options = optionsOf(given, HTTP_ORIGIN_OPTIONS);
  if (options.agent !== undefined && options.proxy !== undefined)
    throw new TypeError("options.agent and options.proxy exclude each other");
  if (!base.pathname.endsWith("/")) base.pathname += "/";
  const settings = { ...options, headers: { ...options.headers } };
  const isPlain =
    base.username + base.password + base.search === "" && Object.keys(settings.headers).length === 0;
  const address = base.origin + base.pathname + (isPlain && base.hash !== PRIVATE_MARK ? "" : PRIVATE_MARK);
  const { list: _none, ...origin } = lazyOrigin(address, async () => {
    return await openHttpDriver(base, settings);
  });
  return origin;
}

/** The regular files below a directory, given as a path or a `file:` URL. Names and links cannot reach files outside the directory. */
export function directoryOrigin(path: string, given?: DirectoryOriginOptions): Origin {
  checkText("path", path);
  const options = optionsOf<DirectoryOriginOptions>(given, {
    publicOnly: checkBoolean,
  });
  const { publicOnly: isPublicOnly = false } = options;
  if (path === "" || path.includes("\0")) throw outOfRange("path", "the path of a directory", path);
  if (LIKE_A_URL.test(path) && !existsSync(path))
    throw new RangeError(
      'path looks like a URL with credentials, which would be stored: begin a URL with "https://", and a directory with "./"',
    );
  const root = resolve(path.startsWith("file://") ? fileURLToPath(path) : path.replace(/^file:/, ""));
  const address = pathToFileURL(root).href.replace(/\/?$/, "/");
  return lazyOrigin(address, async () => {
    return new DirectoryDriver({ address, root, isPublicOnly });
  });
}

/** The objects below `s3://BUCKET/FOLDER/`, optionally with `?endpoint=URL&region=NAME`. It needs the package `@aws-sdk/client-s3`. */
export function s3Origin(url: string, given?: S3OriginOptions): Origin {
  checkText("url", url);
  const options = optionsOf<S3OriginOptions>(given, {
    endpoint: httpUrl,
    region: checkText,
    credentials: checkCredentials,
    silenceMs: checkSilence,
    proxy: checkProxy,
  });
  const settings = s3SettingsOf(url, options);
  return lazyOrigin(settings.address, async () => {
    return await openS3Driver(settings);
  });
}

/** Parses the address of a folder in a bucket. @throws RangeError */
export function s3SettingsOf(url: string, options: S3OriginOptions): S3Settings {
  const [, bucket, folder = "", search] = /^s3:\/\/(\w[\w.-]*)(?:\/([^?]*))?(\?.*)?$/i.exec(url) ?? [];
  const query = new URLSearchParams(search);
  if (
    bucket === undefined ||
    [...query.keys()].some((key) => !["endpoint", "region", "addressing"].includes(key))
  )
    throw new RangeError("url must be s3://BUCKET/FOLDER/, optionally with ?endpoint=URL&region=NAME");
  const prefix = folder === "" ? "" : folder.replace(/\/?$/, "/");
  const endpoint = plainEndpoint(options.endpoint ?? query.get("endpoint") ?? undefined);
  const region = options.region ?? query.get("region") ?? undefined;
  if (region !== undefined && !/^[\w-]+$/.test(region)) throw outOfRange("region", "a name", region);
  const addressing = query.get("addressing") ?? undefined;
  if (addressing !== undefined && addressing !== "path" && addressing !== "virtual")
    throw new RangeError('addressing must be "path" or "virtual"');
  const shown = [
    endpoint && `endpoint=${endpoint}`,
    region && `region=${region}`,
    addressing && `addressing=${addressing}`,
  ]
    .filter(Boolean)
    .join("&");
  const address = `s3://${bucket}/${prefix}${shown && `?${shown}`}`;
  return { ...options, address, bucket, prefix, endpoint, region, addressing };
}

function httpUrl(name: string, value: unknown): URL {
  checkText(name, value);
  if (!/^https?:\/\/[^/]/i.test(value) || !URL.canParse(value))
    throw new RangeError(`${name} must be a URL that begins with http:// or https://`);
  return new URL(value);
}

function checkProxy(name: string, value: unknown): void {
  if (value !== "") httpUrl(name, value);
}

function plainEndpoint(text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  const { href, origin, pathname } = httpUrl("endpoint", text);
  if (href !== origin + pathname) throw new RangeError("endpoint must have no credentials and no query");
  return href.replace(/\/$/, "");
}

function checkHeaders(name: string, headers: unknown): void {
  if (Object.prototype.toString.call(headers) !== "[object Object]")
    throw new TypeError(`${name} must be a plain object of names and values`);
  for (const [field, value] of Object.entries(headers as object)) {
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(field))
      throw new RangeError(`${name} has a name that HTTP does not allow`);
    if (OWN_HEADERS.test(field)) throw new RangeError(`${name} must not have ${field}: the origin sets it`);
    if (typeof value !== "string" || /[^\t -~]/.test(value))
      throw new TypeError(`${name}.${field} must be one line of ASCII text`);
  }
}

function checkCredentials(name: string, value: unknown): void {
  const { accessKeyId, secretAccessKey } = Object(value) as Record<string, unknown>;
  if (typeof accessKeyId !== "string" || typeof secretAccessKey !== "string")
    throw new TypeError(`${name} must have the strings accessKeyId and secretAccessKey`);
}

function checkUserAgent(name: string, value: unknown): void {
  checkText(name, value);
  if (!/^[ -~]+$/.test(value)) throw new RangeError(`${name} must be one line of printable ASCII`);
}
