/* A prefix in an S3 bucket. docs/internals/protocols/continuous-backup.md lists what it assumes of the server. */
import type { IncomingMessage } from "node:http";
import {
  contentOf,
  discard,
  entriesOf,
  Failures,
  type Folder,
  ForeignDocumentError,
  isDirectoryBucket,
  isPartial,
  isWebPage,
  listsInOrder,
  pagesOf,
  partOf,
  type S3Client,
  type S3Settings,
  type SdkError,
  withTransfer,
} from "@holdfast/origins/internal";
import type { Bucket, BucketEntry, ListOptions } from "./bucket.ts";
import { Patience } from "./patience.ts";
import { backupErrorOf, request, type S3Call } from "./s3-requests.ts";
import { upload } from "./s3-upload.ts";

type Range = Parameters<Bucket["read"]>[1];

const SILENCE_MS = 10_000;

/** The size of the pages that are searched for one file. So many keys are in order by chance once in 40,320 times. */
const PROBE_KEYS_COUNT = 8;

const RIGHTS = {
  list: "s3:ListBucket",
  read: "s3:GetObject",
  "write to": "s3:PutObject",
  "delete from": "s3:DeleteObject",
};

/** The keys below one prefix. */
export class S3Bucket implements Bucket {
  readonly address: string;
  readonly remembersMissing: boolean = false;
  readonly #client: S3Client;
  readonly #settings: S3Settings;
  readonly #isDirectory: boolean;
  readonly #uploads: Set<Promise<number>> = new Set();
  readonly #patience: WeakMap<AbortSignal, Patience> = new WeakMap();

  constructor(client: S3Client, settings: S3Settings) {
    this.address = settings.address;
    this.#client = client;
    this.#settings = settings;
    this.#isDirectory = isDirectoryBucket(settings.bucket);
  }

  /** A prefix needs no creation, and a missing bucket may be a typing error. */
  async prepare(): Promise<void> {}

  put(key: string, bytes: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    const running = upload(this.#call("write to", signal), this.#place(key), bytes);
    this.#uploads.add(running);
    return running.finally(() => this.#uploads.delete(running));
  }

  async read(key: string, range: Range, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const call = this.#call("read", signal);
    // It counts in advance: the length of a long range comes from a listing, so the server has just answered.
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
            // A missing bucket and a wrong endpoint give 404 too.
            if (error.name === "NoSuchKey") return undefined;
            if (error.$response?.statusCode === 416) return new Uint8Array(0);
            isDenied = error.name === "AccessDenied";
            throw error;
          },
        ),
      );
    } catch (error) {
      // Ceph denies the read of a missing key if the right to list is limited to a prefix.
      if (isDenied && !(await this.#isListed(key, signal))) return undefined;
      throw error;
    }
  }

  async *list(folder: string, { after = "", isPeek, signal }: ListOptions): AsyncGenerator<BucketEntry> {
    const call = this.#call("list", signal);
    try {
      const peeked =
        isPeek === true && !this.#isDirectory ? await this.#peek(call, folder, after) : undefined;
      if (peeked === undefined) return yield* this.#files(call, folder, { after });
      yield* peeked;
      if (peeked.length >= PROBE_KEYS_COUNT)
        yield* this.#files(call, folder, { after: peeked.at(-1)?.key ?? after, isOrdered: true });
    } catch (error) {
      throw backupErrorOf(error);
    }
  }

  async folders(folder: string, signal: AbortSignal): Promise<readonly string[]> {
    const call = this.#call("list", signal);
    const names: string[] = [];
    try {
      for await (const { type, name } of entriesOf(this.#listing(call, folder, { Delimiter: "/" })))
        if (type === "folder" && (await this.#hasFile(call, name))) names.push(name.slice(folder.length, -1));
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

  /** A cancelled upload still needs a connection, to abort its parts. */
  close(): void {
    void Promise.allSettled(this.#uploads).then(() => this.#client.destroy());
  }

  async *#files(
    call: S3Call,
    folder: string,
    { after, ...trust }: { readonly after: string; readonly isOrdered?: boolean },
  ): AsyncGenerator<BucketEntry> {
    // A directory bucket cannot start after a key, so its folders are listed one by one, without the earlier ones.
    const walks = this.#isDirectory && after.startsWith(folder);
    const query = walks ? { Delimiter: "/" } : this.#start(folder, after);
    for await (const entry of entriesOf({ ...this.#listing(call, folder, query), ...trust })) {
      const { type, name } = entry;
      if (type === "object" && name > after) yield { key: name, sizeBytes: entry.size };
      if (walks && type === "folder" && (name > after || after.startsWith(name)))
        yield* this.#files(call, name, { after });
    }
  }

  /** The first few files that the server lists; undefined if they are out of order. */
  async #peek(call: S3Call, folder: string, after: string): Promise<readonly BucketEntry[] | undefined> {
    const query = { ...this.#start(folder, after), MaxKeys: PROBE_KEYS_COUNT };
    const files: BucketEntry[] = [];
    for await (const page of pagesOf(this.#listing(call, folder, query))) {
      for (const { name, size } of page.filter((entry) => entry.type === "object")) {
        if (name <= (files.at(-1)?.key ?? after)) return undefined;
        files.push({ key: name, sizeBytes: size });
      }
      if (files.length >= PROBE_KEYS_COUNT) break;
    }
    return files;
  }

  async #isListed(key: string, signal: AbortSignal): Promise<boolean> {
    const folder = key.slice(0, key.lastIndexOf("/") + 1);
    // The prefixes of a directory bucket must end with a slash.
    const query = this.#isDirectory ? {} : { Prefix: this.#place(key).Key };
    try {
      for await (const page of pagesOf(this.#listing(this.#call("list", signal), folder, query)))
        if (page.some(({ name }) => name === key)) return true;
    } catch (error) {
      throw backupErrorOf(error);
    }
    return false;
  }

  #start(folder: string, after: string): object {
    return after.startsWith(folder) ? { StartAfter: this.#place(after).Key } : {};
  }

  /** A server that has real folders also lists the empty ones. */
  async #hasFile(call: S3Call, folder: string): Promise<boolean> {
    for await (const page of pagesOf(this.#listing(call, folder, { MaxKeys: PROBE_KEYS_COUNT })))
      if (page.some(({ type }) => type === "object")) return true;
    return false;
  }

  #listing(call: S3Call, folder: string, query: object): Folder {
    const { bucket, prefix } = this.#settings;
    const input = { Bucket: bucket, Prefix: prefix + folder, EncodingType: "url", ...query };
    return {
      prefix,
      folder,
      failures: call.failures,
      isOrdered: listsInOrder(this.#settings),
      isRecursive: !("Delimiter" in query),
      page(token) {
        const next =
          token === undefined ? input : { ...input, StartAfter: undefined, ContinuationToken: token };
        return request(call, (sending) => call.client.listObjectsV2(withTransfer(next, sending), sending));
      },
    };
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
    const patience = this.#patience.get(signal) ?? new Patience();
    this.#patience.set(signal, patience);
    return { patience, client: this.#client, right: RIGHTS[verb], signal, silenceMs, failures };
  }
}

/** Other bytes than those of the range would make an intact file look damaged. */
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
