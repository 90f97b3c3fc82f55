/*
 * Lists the keys of a bucket completely and in order. A missing key could make a restore give an older state, so the
 * listing allows for two faults of S3-compatible servers:
 *
 * - A server may list in an order of its own, and `StartAfter` is a position in that order. So a server is listed folder
 *   by folder until one of its answers has shown that it sorts by key.
 * - A server may count deleted entries against the size of a page, and then report the listing as complete. Only a
 *   listing of subfolders is safe from that.
 */
import {
  entriesOf,
  type Folder,
  isDirectoryBucket,
  listsInOrder,
  pagesOf,
  type S3Settings,
  withTransfer,
} from "@holdfast/origins/internal";
import type { BucketEntry, ListOptions } from "./bucket.ts";
import { request, type S3Call } from "./s3-requests.ts";

type Start = Omit<ListOptions, "signal">;

/** A server counts as sorting once it has listed this many names in order. That happens by chance once in 2 × 10¹³ times. */
const PROOF_KEYS_COUNT = 16;

/** The number of keys per listing request when checking whether a folder has any file. */
const PROBE_KEYS_COUNT = 8;

/**
 * A server examines at least 1,000 entries of a folder per request, deleted ones included. So a new listing begins after
 * this many subfolders, before the server can stop early.
 */
const STRIDE_COUNT = 500;

/** Lists the files and folders of a backup below one key prefix of an S3 bucket. */
export class S3Listing {
  readonly #settings: S3Settings;
  readonly #isDirectory: boolean;
  readonly #isAmazon: boolean;
  #hasShownOrder = false;

  constructor(settings: S3Settings) {
    this.#settings = settings;
    this.#isDirectory = isDirectoryBucket(settings.bucket);
    this.#isAmazon = listsInOrder(settings);
  }

  async *files(call: S3Call, folder: string, { after = "", isPeek }: Start): AsyncGenerator<BucketEntry> {
    // One flat listing is enough on Amazon S3. It is also enough if the server sorts by key and the listing starts at a
    // key within the folder. Pruning deletes a folder's first files, so a listing that starts at a kept file meets no
    // long run of deleted entries, at which some servers stop early.
    if (this.#isAmazon || (this.#hasShownOrder && after.startsWith(folder)))
      return yield* this.#flat(call, folder, { after, isPeek });
    const entries = await Array.fromAsync(entriesOf(this.#source(call, folder, { Delimiter: "/" })));
    if (this.#hasShownOrder && entries.some(({ type }) => type === "folder"))
      return yield* this.#inStrides(call, folder, { after, isPeek, names: entries.map(({ name }) => name) });
    for (const entry of entries) {
      const { type, name } = entry;
      if (type === "object" && name > after) yield { key: name, sizeBytes: entry.size };
      if (type === "folder" && (name > after || after.startsWith(name)))
        yield* this.files(call, name, { after, isPeek });
    }
  }

  async *folders(call: S3Call, folder: string): AsyncGenerator<string> {
    for await (const { type, name } of entriesOf(this.#source(call, folder, { Delimiter: "/" })))
      if (type === "folder") yield name;
  }

  /**
   * True if a folder has a file at any depth. A server with real directories also lists empty ones. A short page can
   * prove that there is a file, but not that there is none.
   */
  async hasFile(call: S3Call, folder: string): Promise<boolean> {
    for await (const page of pagesOf(this.#source(call, folder, { MaxKeys: PROBE_KEYS_COUNT })))
      if (page.some(({ type }) => type === "object")) return true;
    for await (const inner of this.folders(call, folder))
      for await (const _ of this.files(call, inner, { isPeek: true })) return true;
    return false;
  }

  /** The size of one file; undefined if it is not listed. */
  async sizeOf(call: S3Call, key: string): Promise<number | undefined> {
    // The prefixes of a directory bucket must end with a slash.
    const query = this.#isDirectory ? {} : { Prefix: this.#settings.prefix + key };
    for await (const page of pagesOf(this.#source(call, key.slice(0, key.lastIndexOf("/") + 1), query)))
      for (const entry of page) if (entry.type === "object" && entry.name === key) return entry.size;
    return undefined;
  }

  /**
   * Lists all files below a folder, and starts a new S3 listing for each `STRIDE_COUNT` subfolders, in case the server
   * has ended the previous one too early. Each starts after the last key that was seen. A correct server gives all
   * files in the first listing.
   */
  async *#inStrides(
    call: S3Call,
    folder: string,
    { after = "", isPeek, names }: Start & { readonly names: readonly string[] },
  ): AsyncGenerator<BucketEntry> {
    for (let index = 0; index < names.length; index += STRIDE_COUNT) {
      const [before = "", final = ""] = [names[index - 1], names.slice(0, index + STRIDE_COUNT).at(-1)];
      if (index > 0 && after > final) continue;
      for await (const file of this.#flat(call, folder, { after: after > before ? after : before, isPeek })) {
        after = file.key;
        yield file;
      }
    }
  }

  async *#flat(call: S3Call, folder: string, { after = "", isPeek }: Start): AsyncGenerator<BucketEntry> {
    const query = after.startsWith(folder) ? { StartAfter: this.#settings.prefix + after } : {};
    const isOrdered = this.#isAmazon || isPeek === true;
    for await (const entry of entriesOf({ ...this.#source(call, folder, query), isOrdered }))
      if (entry.type === "object" && entry.name > after) yield { key: entry.name, sizeBytes: entry.size };
  }

  #source(call: S3Call, folder: string, query: object): Folder {
    const { bucket, prefix } = this.#settings;
    const input = { Bucket: bucket, Prefix: prefix + folder, EncodingType: "url", ...query };
    const isRecursive = !("Delimiter" in query);
    return {
      prefix,
      folder,
      failures: call.failures,
      isOrdered: this.#isAmazon,
      isRecursive,
      page: async (token) => {
        const next =
          token === undefined ? input : { ...input, StartAfter: undefined, ContinuationToken: token };
        const page = await request(call, (sending) =>
          call.client.listObjectsV2(withTransfer(next, sending), sending),
        );
        if (!isRecursive && !this.#isDirectory)
          this.#hasShownOrder ||=
            showsOrder(page.Contents?.map(({ Key }) => Key)) ||
            showsOrder(page.CommonPrefixes?.map(({ Prefix }) => Prefix));
        return page;
      },
    };
  }
}

function showsOrder(names: readonly (string | undefined)[] = []): boolean {
  return (
    names.length >= PROOF_KEYS_COUNT && names.every((name = "", index) => name > (names[index - 1] ?? ""))
  );
}
