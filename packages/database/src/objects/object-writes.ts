/*
 * Writes of objects that outlast an eviction, and make the volume grow.
 *
 * An object changes by one commit. The next membership learns from the receipt whether that commit was made. If not, it writes bytes
 * again from their start, and continues a stream after the part that the server has recorded (docs/internals/protocols/recovery.md).
 */
import {
  BLOCK_BYTES,
  cancellable,
  checkLive,
  defer,
  KIB,
  ownBytes,
  unlessError,
} from "@holdfast/environment/internal";
import { UploadTrail } from "@holdfast/member/internal";
import { NoSpaceError } from "@holdfast/volume";
import {
  type AppendOptions,
  checkChunkedSource,
  type DeleteOptions,
  type ObjectInfo,
  type ObjectSource,
  type ObjectStore,
  type PutOptions,
} from "@holdfast/object-store/internal";
import type { Lasting, Membership, VolumePort, Work } from "@holdfast/volume-node";
import { ObjectStream } from "./object-stream.ts";
import { afterAttempt } from "../calls/remedies.ts";
import type { SharedVolume } from "../opening/shared-volume.ts";

/** For a write up to this size, the volume grows only after a refusal. */
const SMALL_BYTES = 256 * KIB;

/**
 * The room that an object needs in the volume, as a multiple of its length. Checksums and partly used extents cause the
 * excess.
 */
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
    return this.#repeat(async (store) => {
      const now = await store.stat(name, { signal });
      // On a retry, the earlier attempt may have deleted the object already. A newer object with that name must stay.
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
    const isStream = content instanceof ObjectStream;
    const trail = new UploadTrail(
      this.#shared.receipts,
      isStream ? (offset) => content.release(offset) : undefined,
    );
    const size = options.size ?? (isStream ? undefined : content.length);
    const attempt = (store: ObjectStore, { volume }: Membership): Promise<ObjectInfo> => {
      const makeRoom = (sizeBytes: number): Promise<void> => this.#makeRoom(volume, sizeBytes, signal);
      const from = async (offset: number): Promise<ObjectSource> => {
        const restBytes = isStream ? Number(size ?? 0) - offset : content.length;
        if (restBytes > SMALL_BYTES) await makeRoom(restBytes);
        return isStream ? content.chunks(offset, makeRoom) : content;
      };
      const write = (): Promise<ObjectInfo> => store[kind](name, trail.attempt(from), { ...options, size });
      return isStream ? write() : this.#shared.withRoom(volume, Math.min(content.length, SMALL_BYTES), write);
    };
    using _ = defer(() => {
      trail.end();
      if (isStream) content.close();
    });
    return await this.#repeat(attempt, signal);
  }

  #repeat<R>(work: Work<ObjectStore, Promise<R>>, signal: AbortSignal | undefined): Promise<R> {
    let hasBegun = false;
    const attempt: typeof work = async (store, membership) => {
      const doubt = membership.beforeWrite?.();
      if (doubt !== undefined) await cancellable(doubt, signal, "the write");
      hasBegun = true;
      return await work(store, membership);
    };
    return this.#stores.repeat(attempt, signal).catch((error: unknown) => {
      throw hasBegun ? afterAttempt(error) : error;
    });
  }

  /** Grows the volume until `sizeBytes` are free, as far as it can grow. The write itself finds out if that is enough. */
  async #makeRoom(volume: VolumePort, sizeBytes: number, signal: AbortSignal | undefined): Promise<void> {
    if (this.#shared.growth === undefined) return;
    const neededBlocks = Math.ceil((sizeBytes * OVERHEAD) / BLOCK_BYTES);
    const probe = async (): Promise<void> => {
      checkLive(signal, "writing the object");
      const { availableBlocks } = await volume.member.statfs({ signal });
      if (availableBlocks < neededBlocks) throw new NoSpaceError(neededBlocks, "an object");
    };
    await unlessError(this.#shared.withRoom(volume, sizeBytes, probe), "ERR_HOLDFAST_NO_SPACE");
  }
}

/** Copies bytes, because the caller may change its array while the write waits. Any other source is wrapped in a stream. */
function contentOf(source: ObjectSource): Uint8Array | ObjectStream {
  if (typeof source === "string" || ArrayBuffer.isView(source)) return ownBytes("source", source);
  checkChunkedSource(source);
  return new ObjectStream(source);
}
