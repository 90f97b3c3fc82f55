/*
 * An origin in an S3 bucket. The version is the size and the entity tag. Each read sends the tag as a condition and checks it in the
 * answer, since not every compatible server honours conditions.
 */
import {
  defer,
  integerIn,
  type Origin,
  type OriginEntry,
  OriginError,
  type OriginListOptions,
  type OriginObject,
} from "@holdfast/environment/internal";
import { type Call, DEFAULT_SILENCE_MS, discard, isUnplaced, partOf } from "../body.ts";
import { Failures } from "../failures.ts";
import { freshness, mediaType, reuseOf, statedDigest } from "../header-fields.ts";
import { checkName, isLeftOut, staysInside } from "../names.ts";
import type { S3OriginOptions } from "../origin-options.ts";
import { ask } from "./ask.ts";
import { entriesOf } from "./listing.ts";
import type { Addressing } from "./route.ts";
import { isWebPage, type SdkError } from "./s3-failures.ts";
import { listsInOrder, openClient, type S3Client } from "./sdk.ts";

/** These have several reasons, and only the body of an answer to GET names one. */
const VAGUE_FOR_HEAD: ReadonlySet<number | undefined> = new Set([400, 403, 404]);

/** A folder in a bucket, and how to reach it. */
export interface S3Settings extends S3OriginOptions {
  readonly address: string;
  readonly bucket: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
  readonly addressing?: Addressing | undefined;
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
    const place = this.#place(name, call);
    const head = await ask(this.#client, call, (options) =>
      this.#client
        .headObject({ ...place, ChecksumMode: "ENABLED" }, options)
        .catch(async (error: SdkError) => {
          if (!VAGUE_FOR_HEAD.has(error.$response?.statusCode)) throw error;
          (await this.#client.getObject({ ...place, Range: "bytes=0-0" }, options)).Body?.destroy();
          throw error;
        }),
    );
    if (isWebPage(head.ContentType) && head.$metadata?.requestId === undefined)
      await this.#checkServer(name, call);
    const { ContentLength: size = NaN } = head;
    const tag = tagOf(head);
    if (!Number.isSafeInteger(size) || !/^[!-~]{1,200}$/.test(tag) || tag.startsWith("W/"))
      throw call.failures.invalid("the server states no size or no strong entity tag");
    const caching = { "cache-control": head.CacheControl, expires: head.ExpiresString };
    return {
      size,
      version: `${size} ${tag}`,
      sha256: statedDigest({
        "x-amz-checksum-sha256": head.ChecksumSHA256,
        "x-amz-checksum-type": head.ChecksumType,
      }),
      contentType: mediaType(head.ContentType),
      modifiedMs: head.LastModified?.getTime(),
      freshMs: freshness(caching),
      reuse: reuseOf(caching),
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
    const [, digits, tag] = /^(\d+) ([!-~]+)$/.exec(version) ?? [];
    if (tag === undefined) throw call.failures.changed();
    const size = Number(digits);
    integerIn(start, size)("end", end);
    const condition = tag.startsWith("@") ? {} : { IfMatch: tag };
    let trustsRanges = true;
    for (let offset = start; offset < end;) {
      const input: object = {
        ...place,
        ...condition,
        ...(trustsRanges ? { Range: `bytes=${offset}-${end - 1}` } : {}),
      };
      const answer = await ask(this.#client, call, (options) => this.#client.getObject(input, options));
      const { Body } = answer;
      if (Body === undefined) throw call.failures.invalid("the answer has no body");
      using _ = defer(() => discard(Body));
      if (tagOf(answer) !== tag) throw call.failures.changed();
      if (trustsRanges && isUnplaced(Body, size)) trustsRanges = false;
      else offset = yield* partOf(Body, { start: offset, end, size }, call);
    }
  }

  async *list(
    folder: string,
    signal: AbortSignal,
    { withLeftOut = false, onProgress }: OriginListOptions = {},
  ): AsyncIterable<OriginEntry> {
    if (!staysInside(folder)) return;
    const call = this.#call(folder, signal);
    const { bucket, prefix } = this.#settings;
    // XML cannot carry every character of a key.
    const query = { Bucket: bucket, Prefix: prefix + folder, Delimiter: "/", EncodingType: "url" };
    const entries = entriesOf({
      prefix,
      folder,
      failures: call.failures,
      isOrdered: listsInOrder(this.#settings),
      page: async (token) => {
        const input = { ...query, ContinuationToken: token };
        const page = await ask(this.#client, call, (options) => this.#client.listObjectsV2(input, options));
        onProgress?.();
        return page;
      },
    });
    for await (const entry of entries) if (withLeftOut || !isLeftOut(entry)) yield entry;
  }

  async close(): Promise<void> {
    this.#client.destroy();
  }

  /** A console or a portal answers every path with its page. A bucket may hold pages too, but it can also list them. */
  async #checkServer(name: string, call: Call): Promise<void> {
    const { bucket, prefix } = this.#settings;
    const input = { Bucket: bucket, Prefix: prefix + name, MaxKeys: 1 };
    try {
      await ask(this.#client, call, (options) => this.#client.listObjectsV2(input, options));
    } catch (error) {
      // The permission to read does not include the one to list.
      if (!(error instanceof OriginError && error.facts.status === 403)) throw error;
    }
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

/** A gateway that knows no digest of a file sends an empty tag, the same for all versions. The date then takes its place. */
function tagOf({
  ETag = "",
  LastModified,
}: {
  readonly ETag?: string;
  readonly LastModified?: Date;
}): string {
  if (ETag !== '""') return ETag;
  return LastModified === undefined ? "" : `@${LastModified.getTime()}`;
}
