/*
 * An origin in an S3 bucket. The version is the size and the entity tag. Each read sends the tag as a condition and checks it in the
 * answer, since not every compatible server honours conditions.
 */
import { unescape } from "node:querystring";
import {
  integerIn,
  onAbort,
  type Origin,
  type OriginEntry,
  type OriginObject,
  unlessAborted,
} from "@holdfast/environment";
import { clearTimeout, setTimeout } from "@holdfast/environment/real-time";
import { type Call, DEFAULT_SILENCE_MS, discard, partOf, silence } from "../body.ts";
import { Failures } from "../failures.ts";
import { freshness, mediaType, statedDigest } from "../header-fields.ts";
import { checkName, inByteOrder, staysInside } from "../names.ts";
import type { S3OriginOptions } from "../origins.ts";
import { openClient, type S3Client, type SdkError } from "./sdk.ts";

/** A folder in a bucket, and how to reach it. */
export interface S3Settings extends S3OriginOptions {
  readonly address: string;
  readonly bucket: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
}

/** Opens the driver behind `s3Origin`. */
export async function openS3Driver(settings: S3Settings): Promise<Origin> {
  return new S3Driver(await openClient(settings), settings);
}

class S3Driver implements Origin {
  readonly #client: S3Client;
  readonly #settings: S3Settings;

  constructor(client: S3Client, settings: S3Settings) {
    this.#client = client;
    this.#settings = settings;
  }

  async describe(name: string, signal: AbortSignal): Promise<OriginObject> {
    const call = this.#call(name, signal);
    const input = { ...this.#place(name, call), ChecksumMode: "ENABLED" };
    const head = await ask(call, (options) =>
      this.#client.headObject(input, options).catch(async (error: SdkError) => {
        // Status 400 has many reasons, and only the body of an answer to GET names one.
        if (error.$response?.statusCode === 400)
          (await this.#client.getObject(input, options)).Body?.destroy();
        throw error;
      }),
    );
    const { ContentLength: size = NaN, ETag: tag = "" } = head;
    if (!Number.isSafeInteger(size) || !/^[!-~]{1,200}$/.test(tag) || tag.startsWith("W/"))
      throw call.failures.invalid("the server states no size or no strong entity tag");
    return {
      size,
      version: `${size} ${tag}`,
      sha256: statedDigest({
        "x-amz-checksum-sha256": head.ChecksumSHA256,
        "x-amz-checksum-type": head.ChecksumType,
      }),
      contentType: mediaType(head.ContentType),
      modifiedMs: head.LastModified?.getTime(),
      freshMs: freshness({ "cache-control": head.CacheControl }),
    };
  }

  async *read(
    name: string,
    version: string,
    start: number,
    end: number,
    signal: AbortSignal,
  ): AsyncIterable<Uint8Array> {
    const call = this.#call(name, signal);
    const place = this.#place(name, call);
    const [, size, tag] = /^(\d+) ([!-~]+)$/.exec(version) ?? [];
    if (tag === undefined) throw call.failures.changed();
    integerIn(start, Number(size))("end", end);
    for (let offset = start; offset < end;) {
      const input: object = { ...place, Range: `bytes=${offset}-${end - 1}`, IfMatch: tag };
      const { ETag, Body } = await ask(call, (options) => this.#client.getObject(input, options));
      if (Body === undefined) throw call.failures.invalid("the answer has no body");
      try {
        if (ETag !== tag) throw call.failures.changed();
        offset = yield* partOf(Body, { start: offset, end }, call);
      } finally {
        discard(Body);
      }
    }
  }

  async *list(folder: string, signal: AbortSignal): AsyncIterable<OriginEntry> {
    if (!staysInside(folder)) return;
    const call = this.#call(folder, signal);
    const { bucket, prefix } = this.#settings;
    // XML cannot carry every character of a key.
    const query = { Bucket: bucket, Prefix: prefix + folder, Delimiter: "/", EncodingType: "url" };
    let token: string | undefined;
    do {
      const input = { ...query, ContinuationToken: token };
      const page = await ask(call, (options) => this.#client.listObjectsV2(input, options));
      const nameOf = (key: string): string =>
        (page.EncodingType === "url" ? unescape(key.replaceAll("+", " ")) : key).slice(prefix.length);
      const folders = (page.CommonPrefixes ?? []).map(({ Prefix }): OriginEntry => ({
        type: "folder",
        name: nameOf(Prefix),
      }));
      const objects = (page.Contents ?? []).map(({ Key, Size, LastModified }): OriginEntry => ({
        type: "object",
        name: nameOf(Key),
        size: Size,
        modifiedMs: LastModified?.getTime(),
      }));
      // Consoles mark a folder with an empty object of the folder's own name.
      yield* inByteOrder([...folders, ...objects].filter(({ name }) => name !== folder && staysInside(name)));
      if (token !== undefined && page.NextContinuationToken === token)
        throw call.failures.invalid("the listing does not advance");
      token = page.NextContinuationToken || undefined;
    } while (token !== undefined);
  }

  async close(): Promise<void> {
    this.#client.destroy();
  }

  #call(name: string, signal: AbortSignal): Call {
    const { address, silenceMs = DEFAULT_SILENCE_MS } = this.#settings;
    return { signal, silenceMs, failures: new Failures({ origin: address, name }) };
  }

  #place(name: string, { failures }: Call): object {
    checkName(name, failures);
    if (name.endsWith("/")) throw failures.notFound("the name is that of a folder");
    return { Bucket: this.#settings.bucket, Key: this.#settings.prefix + name };
  }
}

/** Runs one request up to its answer. The SDK does not watch the signal while it looks for credentials. */
async function ask<T>(call: Call, send: (options: { abortSignal: AbortSignal }) => Promise<T>): Promise<T> {
  const request = new AbortController();
  const timer = setTimeout(() => request.abort(silence(call)), call.silenceMs);
  const unwatch = onAbort(call.signal, () => request.abort());
  try {
    return await unlessAborted(
      send({ abortSignal: request.signal }),
      request.signal,
      () => request.signal.reason,
    );
  } catch (error) {
    throw failureOf(error as SdkError, call.failures);
  } finally {
    clearTimeout(timer);
    unwatch();
  }
}

function failureOf(error: SdkError, failures: Failures): Error {
  if (error.name.endsWith("ProviderError")) return failures.denied("it has no AWS credentials");
  const { statusCode: status = 0, headers } = error.$response ?? {};
  if (status < 300 || error.name === "RequestTimeout") return failures.ofTransfer(error);
  if (/KeyTooLong|InvalidObjectName|InvalidURI/.test(error.name))
    return failures.notFound("the server allows no such key", { status });
  if (status === 400)
    return failures.denied(
      "the server answered 400; check the region, and whether the credentials have expired",
      { status },
    );
  return failures.ofStatus(status, headers);
}
