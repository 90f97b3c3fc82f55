/*
 * Writes of objects that outlast an eviction, and make the volume grow.
 *
 * An object changes by one commit, which carries a version that the writer has drawn. If the membership ends before that commit is asked
 * for, nothing has happened. Otherwise the next membership looks whether the name has that version.
 */
import { BLOCK_BYTES, checkLive, KIB, ownBytes, wrongType } from "@holdfast/environment";
import { NoSpaceError } from "@holdfast/member";
import type {
  AppendOptions,
  DeleteOptions,
  ObjectInfo,
  ObjectSource,
  ObjectStore,
  PutOptions,
} from "@holdfast/object-store";
import type { Lasting } from "../lasting/lasting.ts";
import type { Membership } from "../lasting/membership.ts";
import type { Volume } from "../open-volume.ts";
import { hasCode, ObjectInterruptedError } from "./errors.ts";
import { ObjectStream } from "./object-stream.ts";
import type { SharedVolume } from "./shared-volume.ts";

/** For a write up to this size, the volume grows only after a refusal. */
const SMALL_BYTES = 256 * KIB;

/** Checksums and partly used extents take some more room than the bytes. */
const OVERHEAD = 1.05;

type Kind = "put" | "append";

/** The writes to one store. */
export class ObjectWrites {
  readonly #shared: SharedVolume;
  readonly #stores: Lasting<ObjectStore>;

  constructor(shared: SharedVolume, stores: Lasting<ObjectStore>) {
    this.#shared = shared;
    this.#stores = stores;
  }

  put(name: string, source: ObjectSource, options: PutOptions): Promise<ObjectInfo> {
    return this.#write({ kind: "put", name, source }, options);
  }

  append(name: string, source: ObjectSource, options: AppendOptions): Promise<ObjectInfo> {
    return this.#write({ kind: "append", name, source }, options);
  }

  delete(name: string, options: DeleteOptions): Promise<boolean> {
    const { signal, ifVersion } = options;
    let before: ObjectInfo | undefined;
    return this.#stores.repeat(async (store) => {
      const now = await store.stat(name, { signal });
      // The former membership may have done it, and a later object must stay.
      const isDone = before !== undefined && now?.version !== before.version;
      if (isDone && (ifVersion === undefined || now === undefined)) return true;
      if (ifVersion === undefined || ifVersion === now?.version) before = now;
      return await store.delete(name, options);
    }, signal);
  }

  async #write(
    { kind, name, source }: { readonly kind: Kind; readonly name: string; readonly source: ObjectSource },
    options: PutOptions,
  ): Promise<ObjectInfo> {
    const { signal } = options;
    const content = contentOf(source);
    /** The version that an attempt has asked to commit, and the one that an append has found. */
    let asked: string | undefined;
    let before: string | undefined;
    const onCommit = (version: string): void => {
      asked = version;
      options.onCommit?.(version);
    };
    const attempt = async (store: ObjectStore, { volume }: Membership): Promise<ObjectInfo> => {
      const place = { store: store.name, name };
      if (asked !== undefined || kind === "append") {
        const now = await store.stat(name, { signal });
        if (now !== undefined && now.version === asked) return now;
        // Another process may have written since. A put is right behind that too, but an append would be there twice.
        if (kind === "append" && asked !== undefined && now?.version !== before)
          throw new ObjectInterruptedError(place, "changed");
        [asked, before] = [undefined, now?.version];
      }
      if (content instanceof ObjectStream && content.isBegun)
        throw new ObjectInterruptedError(place, "stream");
      const makeRoom = (sizeBytes: number): Promise<void> => this.#makeRoom(volume, sizeBytes, signal);
      const write = (from: ObjectSource): Promise<ObjectInfo> =>
        store[kind](name, from, { ...options, onCommit });
      if (content instanceof ObjectStream) {
        // The store refuses a wrong size.
        if (Number.isSafeInteger(options.size) && Number(options.size) > SMALL_BYTES)
          await makeRoom(Number(options.size));
        return await write(content.chunks(makeRoom));
      }
      if (content.length > SMALL_BYTES) await makeRoom(content.length);
      return await this.#shared.withRoom(volume, Math.min(content.length, SMALL_BYTES), () => write(content));
    };
    try {
      return await this.#stores.repeat(attempt, signal);
    } finally {
      if (content instanceof ObjectStream) content.close();
    }
  }

  /** Grows the volume until so much is free, as far as it can grow. The write itself finds out if that is enough. */
  async #makeRoom(volume: Volume, sizeBytes: number, signal: AbortSignal | undefined): Promise<void> {
    if (!this.#shared.grows) return;
    const neededBlocks = Math.ceil((sizeBytes * OVERHEAD) / BLOCK_BYTES);
    const probe = async (): Promise<void> => {
      checkLive(signal, "writing the object");
      const { availableBlocks } = await volume.statfs({ signal });
      if (availableBlocks < neededBlocks) throw new NoSpaceError(neededBlocks, "an object");
    };
    await this.#shared.withRoom(volume, sizeBytes, probe).catch((error: unknown) => {
      if (!hasCode(error, "ERR_HOLDFAST_NO_SPACE")) throw error;
    });
  }
}

/** The write may have to wait, and the caller may change its array meanwhile. */
function contentOf(source: ObjectSource): Uint8Array | ObjectStream {
  if (typeof source === "string" || ArrayBuffer.isView(source)) return ownBytes("source", source);
  if (
    typeof source === "object" &&
    source !== null &&
    (Symbol.asyncIterator in source || Symbol.iterator in source)
  )
    return new ObjectStream(source);
  throw wrongType("source", "a string, a Uint8Array or an iterable of these", source);
}
