/* A prefix in an S3 bucket. docs/internals/protocols/continuous-backup.md lists what it assumes of the server. */
import type { IncomingMessage } from "node:http";
import { hasCode } from "@holdfast/environment/internal";
import {
  askForConsistency,
  contentOf,
  discard,
  Failures,
  ForeignDocumentError,
  isPartial,
  isWebPage,
  partOf,
  type S3Client,
  type S3Settings,
  type SdkError,
} from "@holdfast/origins/internal";
import type { Bucket, BucketEntry, ListOptions, Range } from "./bucket.ts";
import { Patience } from "./patience.ts";
import { S3Listing } from "./s3-listing.ts";
import { backupErrorOf, request, type S3Call } from "./s3-requests.ts";
import { upload } from "./s3-upload.ts";

const SILENCE_MS = 10_000;

const RIGHTS = {
  list: "s3:ListBucket",
  read: "s3:GetObject",
  "write to": "s3:PutObject",
  "delete from": "s3:DeleteObject",
};

/** The storage of a continuous backup in S3: the objects below one key prefix of a bucket. */
export class S3Bucket implements Bucket {
  readonly address: string;
  readonly remembersMissing: boolean = false;
  readonly #client: S3Client;
  readonly #settings: S3Settings;
  readonly #listing: S3Listing;
  readonly #uploads: Set<Promise<number>> = new Set();
  readonly #patience: WeakMap<AbortSignal, Patience> = new WeakMap();

  constructor(client: S3Client, settings: S3Settings) {
    this.address = settings.address;
    this.#client = client;
    this.#settings = settings;
    this.#listing = new S3Listing(settings);
    askForConsistency(client, settings);
  }

  /**
   * Does nothing on S3. A key prefix needs no creation, and a missing bucket is not created, because its name may be
   * mistyped.
   */
  async prepare(): Promise<void> {}

  async put(key: string, bytes: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    const running = upload(this.#call("write to", signal), this.#place(key), bytes);
    this.#uploads.add(running);
    try {
      return await running.finally(() => this.#uploads.delete(running));
    } catch (error) {
      if (!hasCode(error, "ERR_HOLDFAST_BACKUP_REFUSED")) throw error;
      // A bucket with object lock refuses to overwrite a key. A key never gets other content, so the put has succeeded
      // if the file is listed. Otherwise the refusal is thrown.
      const [stored] = await Promise.allSettled([this.#sizeOf(key, signal)]);
      if (stored.status === "rejected" || stored.value === undefined) throw error;
      return stored.value;
    }
  }

  async read(key: string, range: Range, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const call = this.#call("read", signal);
    // A task that has moved many bytes retries its requests through a brief outage. This range is counted before it is
    // read, so that its own request gets those retries. The server is known to be reachable, because the length of a
    // long range comes from a recent listing.
    call.patience.add(range.length);
    const input = { ...this.#place(key), Range: `bytes=${range.start}-${range.start + range.length - 1}` };
    let isDenied = false;
    try {
      return await request(call, (sending) =>
        this.#client.getObject(input, sending).then(
          ({ Body }) => {
            if (Body === undefined) throw new ForeignDocumentError();
            return bytesIn(Body, range, { ...call, ...sending }).finally(() => discard(Body));
          },
          (error: SdkError) => {
            // Only the code NoSuchKey means that the file is missing. The status 404 also comes from a missing bucket
            // or a wrong endpoint.
            if (error.name === "NoSuchKey") return undefined;
            if (error.$response?.statusCode === 416) return new Uint8Array(0);
            isDenied = error.name === "AccessDenied";
            throw error;
          },
        ),
      );
    } catch (error) {
      // Ceph denies the read of a missing key if the right to list is limited to a prefix.
      if (isDenied && (await this.#sizeOf(key, signal)) === undefined) return undefined;
      throw error;
    }
  }

  async *list(folder: string, options: ListOptions): AsyncGenerator<BucketEntry> {
    try {
      yield* this.#listing.files(this.#call("list", options.signal), folder, options);
    } catch (error) {
      throw backupErrorOf(error);
    }
  }

  async folders(folder: string, signal: AbortSignal): Promise<readonly string[]> {
    const call = this.#call("list", signal);
    const names: string[] = [];
    try {
      for await (const name of this.#listing.folders(call, folder))
        if (await this.#listing.hasFile(call, name)) names.push(name.slice(folder.length, -1));
    } catch (error) {
      throw backupErrorOf(error);
    }
    return names.sort();
  }

  async delete(key: string, signal: AbortSignal): Promise<void> {
    await request(this.#call("delete from", signal), (sending) =>
      this.#client.deleteObject(this.#place(key), sending).catch((error: SdkError) => {
        if (error.name !== "NoSuchKey") throw error;
      }),
    );
  }

  /**
   * Closes the S3 client once the running uploads have ended. A cancelled upload still needs a connection, to abort its
   * parts.
   */
  close(): void {
    void Promise.allSettled(this.#uploads).then(() => this.#client.destroy());
  }

  #sizeOf(key: string, signal: AbortSignal): Promise<number | undefined> {
    return this.#listing.sizeOf(this.#call("list", signal), key).catch((error: unknown) => {
      throw backupErrorOf(error);
    });
  }

  #place(key: string): Readonly<Record<"Bucket" | "Key", string>> {
    return { Bucket: this.#settings.bucket, Key: this.#settings.prefix + key };
  }

  #call(verb: keyof typeof RIGHTS, signal: AbortSignal): S3Call {
    const { address, silenceMs = SILENCE_MS } = this.#settings;
    const failures = new Failures({
      origin: address,
      name: "",
      lead: `cannot ${verb} the backup ${address}`,
    });
    const patience = this.#patience.getOrInsertComputed(signal, () => new Patience());
    return { patience, client: this.#client, right: RIGHTS[verb], signal, silenceMs, failures };
  }
}

/** Reads the body, and checks that it is the requested range. Other bytes would make an intact file look damaged. */
async function bytesIn(
  body: IncomingMessage,
  { start, length }: Range,
  call: S3Call & { readonly onProgress: () => void },
): Promise<Uint8Array> {
  if (body.headers.etag === undefined || isWebPage(body.headers["content-type"]))
    throw new ForeignDocumentError();
  const { size, ...content } = contentOf(body, call);
  const end = Math.min(start + length, size ?? Infinity);
  if (size === undefined || content.end < end || (start > 0 && !isPartial(body)))
    throw call.failures.invalid("the server does not send the range that was asked for");
  const chunks: Uint8Array[] = [];
  for await (const chunk of size === 0 ? [] : partOf(body, { start, end, size }, call)) {
    chunks.push(chunk);
    call.onProgress();
  }
  return Buffer.concat(chunks);
}
