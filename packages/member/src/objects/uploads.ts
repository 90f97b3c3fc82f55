/*
 * Puts, appends, and ranges of cached objects: writes the bytes, then hands their extents to the server.
 *
 * Blocks are reused only if the server certainly did not take them. A cancelled call returns at once, and cleans up in the background.
 */
import {
  BLOCK_BYTES,
  cancellable,
  CancelledError,
  type Clock,
  type Cryptography,
  defer,
  type Digest,
  makeAborter,
  MIB,
  onAbort,
  type Random,
  unlessAborted,
} from "@holdfast/environment/internal";
import {
  type ObjectAttributes,
  ObjectError,
  type ObjectExtent,
  type ObjectHead,
  type ObjectPlace,
  ObjectRefusal,
  type ObjectSource,
  ObjectWriter,
  type PutOptions,
  type RangeOutcome,
  refusalError,
  SourceReader,
  type WriterPorts,
} from "@holdfast/object-store/internal";
import { NoSpaceError } from "@holdfast/volume";
import type { ServerLink } from "../link/server-link.ts";
import { TrailedSource, type UploadTrail } from "../receipts/upload-trail.ts";
import { resumeUpload, type Successor } from "./resume-upload.ts";

/** Up to this size, an upload skips the early check at the server, because a wasted write is cheaper. */
const UNASKED_BYTES_MAX: number = MIB;

const VERSION_BYTES = 16;

/** The extent size for a source that can be read only once. Such a source buffers its unrecorded bytes, about two extents. */
const KEPT_EXTENT_BYTES_MAX: number = 8 * MIB;

/** The parts of a member that {@link Uploads} uses. */
export interface UploadPorts extends WriterPorts, Successor {
  readonly clock: Clock;
  readonly random: Random;
  readonly cryptography: Cryptography;
  /** Aborts when the member leaves. */
  readonly ended: AbortSignal;
  readonly link: Pick<ServerLink, "rid" | "term" | "withRoom">;
  /** Called whenever buffers have been used. */
  readonly onUse: () => void;
}

/** A put or an append. */
export interface Upload extends PutOptions {
  readonly store: number;
  readonly place: Required<ObjectPlace>;
  readonly isAppend: boolean;
  /** For the copy of an object from another volume: stored in place of a new version and time. */
  readonly attributes?: ObjectAttributes;
  /** An empty draft of this member, whose id the object gets. */
  readonly reservedDraft?: number | undefined;
}

/** One member's part of an upload. */
interface Attempt {
  readonly signal: AbortSignal;
  readonly trail?: UploadTrail;
  /** The draft that the member has adopted. */
  readonly adopted?: ObjectHead | undefined;
  readonly read: () => SourceReader | Promise<SourceReader>;
}

type Read = (source: ObjectSource) => SourceReader;

/** Where a range of a cached object belongs. */
export interface RangeUpload {
  readonly store: number;
  readonly place: ObjectPlace;
  readonly object: number;
  readonly offset: number;
  readonly signal: AbortSignal | undefined;
}

/** The writes of objects by one member. */
export class Uploads {
  readonly #ports: UploadPorts;
  readonly #running: Set<Promise<unknown>> = new Set();

  constructor(ports: UploadPorts) {
    this.#ports = ports;
  }

  put(upload: Upload, source: ObjectSource): Promise<ObjectHead> {
    return this.#run(upload.signal, async (read, signal) => {
      if (!(source instanceof TrailedSource))
        return await this.#put(upload, { signal, read: () => read(source) });
      const { trail, from } = source;
      const found = await resumeUpload(this.#ports, { ...upload, trail });
      if (found?.isNamed === true) return found;
      const rest = async (): Promise<SourceReader> =>
        read(await unlessAborted(from(found?.filledBytes ?? 0), signal, () => signal.reason));
      return await this.#put(upload, { signal, trail, adopted: found, read: rest });
    });
  }

  /** Writes and records a range. The caller leaves `chunks` unchanged until the call settles. */
  writeRange(range: RangeUpload, chunks: readonly Uint8Array[]): Promise<RangeOutcome> {
    const { store, place, object, offset } = range;
    const { client, blocks } = this.#ports;
    const size = chunks.reduce((sum, { length }) => sum + length, 0);
    let outcome: RangeOutcome = "recorded";
    const record = async (extents: readonly ObjectExtent[]): Promise<void> => {
      const { taken } = await this.#handOver(extents, client.record({ store, object, extents }, { place }));
      for (const extent of extents.filter((_, index) => taken[index] === false)) blocks.put(extent);
      if (taken.includes(false)) outcome = "exists";
    };
    return this.#run(range.signal, async (read, signal) => {
      try {
        const written = await new ObjectWriter(this.#ports, { place, offset, size, signal, record }).write(
          read(chunks),
        );
        await record(written.extents);
        return outcome;
      } catch (error) {
        const code = error instanceof ObjectError ? error.code : undefined;
        if (code === "ERR_HOLDFAST_OBJECT_GONE" || code === "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN")
          return "gone";
        throw error;
      }
    });
  }

  /** Resolves when all uploads have ended, with their writes. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#running);
  }

  async #run<T>(
    signal: AbortSignal | undefined,
    work: (read: Read, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const { clock, ended, onUse } = this.#ports;
    const stop = makeAborter();
    let reader: SourceReader | undefined;
    const read: Read = (source) => (reader = new SourceReader(source, clock, stop.signal));
    const watches = [signal, ended].map((cause) => onAbort(cause, () => stop.abort(cause?.reason)));
    const running = work(read, stop.signal).finally(() => {
      this.#running.delete(running);
      for (const unwatch of watches) unwatch();
      onUse();
    });
    this.#running.add(running);
    using _ = defer(() => reader?.close());
    return await cancellable(running, signal, "writing the object");
  }

  async #put(upload: Upload, { signal, trail, adopted, read }: Attempt): Promise<ObjectHead> {
    const { client, link, clock, random, blocks, ended } = this.#ports;
    const { store, place, isAppend, contentType, ifAbsent = false, ifVersion, onProgress } = upload;
    const totalBytes = upload.size === undefined ? undefined : Number(upload.size);
    let draft = adopted?.id ?? upload.reservedDraft ?? 0;
    let recordedBytes = adopted?.filledBytes ?? 0;
    let doneBytes = recordedBytes;
    const seen: Pick<UploadTrail, "seenBytes" | "digest" | "sha256"> = trail ?? { seenBytes: 0 };
    const writer = new ObjectWriter(this.#ports, {
      place,
      offset: 0,
      recordedBytes,
      extentBytesMax: trail?.onRecorded && KEPT_EXTENT_BYTES_MAX,
      size: totalBytes,
      signal,
      onBytes: (bytes) => {
        this.#ports.onUse();
        doneBytes += bytes.length;
        if (doneBytes <= seen.seenBytes) return;
        seen.digest?.update(bytes.subarray(seen.seenBytes - doneBytes));
        seen.seenBytes = doneBytes;
        onProgress?.({ doneBytes, totalBytes });
      },
      record: async (extents) => {
        draft = (await this.#handOver(extents, client.record({ store, object: draft, extents }, { place })))
          .object;
        if (trail?.onRecorded === undefined) return;
        trail.draft = draft;
        trail.onRecorded((recordedBytes += extents.reduce((sum, { bytes }) => sum + bytes, 0)));
      },
    });
    try {
      const reader = await read();
      const digest = (seen.digest ??= this.#digestFor(upload));
      if ((totalBytes ?? Infinity) > UNASKED_BYTES_MAX)
        await unlessAborted(this.#refuseEarly(upload), signal, () => signal.reason);
      const { size, extents } = await writer.write(reader);
      const sha256 = digest && (seen.sha256 ??= digest.digest());
      if (
        sha256 !== undefined &&
        typeof upload.sha256 === "string" &&
        sha256.toHex() !== upload.sha256.toLowerCase()
      ) {
        for (const extent of extents) blocks.put(extent);
        throw new ObjectError(
          "ERR_HOLDFAST_OBJECT_DIGEST",
          place,
          `was not written: its SHA-256 is ${sha256.toHex()}, not ${upload.sha256}`,
        );
      }
      const version = random.bytes(VERSION_BYTES).toHex();
      const attributes = upload.attributes ?? {
        size,
        version,
        modifiedMs: Math.max(0, Math.floor(clock.wallMs())),
        contentType,
        sha256,
      };
      try {
        upload.onCommit?.(attributes.version);
      } catch (error) {
        for (const extent of extents) blocks.put(extent);
        throw error;
      }
      const request = {
        store,
        name: place.name,
        draft,
        extents,
        attributes,
        isAppend,
        isCached: false,
        ifAbsent,
        ifVersion,
      };
      const onSend = (operation: bigint): void => {
        if (trail !== undefined) trail.unanswered = { rid: link.rid, operation, version };
      };
      const published = client.publish(request, { place, signal: upload.signal, onSend });
      const head = await this.#handOver(extents, published);
      draft = 0;
      // A write to a file that was removed or replaced must not be acknowledged.
      await this.#ports.device.checkName?.();
      return head;
    } catch (error) {
      // The server drops the drafts of a member that has left, unless the next one adopts them.
      if (draft !== 0 && !ended.aborted) {
        await client.abandon(draft);
        if (trail?.onRecorded !== undefined) trail.failure = { error };
      }
      throw error;
    }
  }

  /** Rejects a long upload early if it cannot succeed. The server checks again when the object is published. */
  async #refuseEarly({ store, place, size, ifAbsent, ifVersion, signal }: Upload): Promise<void> {
    const { client, device, link } = this.#ports;
    if (ifAbsent === true || ifVersion !== undefined) {
      const { head } = await client.open({ store, name: place.name, pin: 0 }, { place });
      if (ifAbsent === true && head !== undefined) throw refusalError(ObjectRefusal.exists, place);
      if (ifVersion !== undefined && head?.attributes.version !== ifVersion)
        throw refusalError(ObjectRefusal.otherVersion, place);
    }
    if (size === undefined) return;
    const [state] = (await client.stores({ name: place.store }, {})).stores;
    if (state?.id !== store) throw refusalError(ObjectRefusal.unknownStore, place);
    if (size > (state.settings.limitBytes ?? Infinity)) throw refusalError(ObjectRefusal.overLimit, place);
    const checkSize = async (): Promise<void> => {
      if (size > device.sizeBytes) throw new NoSpaceError(Math.ceil(Number(size) / BLOCK_BYTES), "an object");
    };
    if (size > device.sizeBytes) await link.withRoom(Number(size), checkSize, signal);
  }

  #digestFor({ sha256 = false }: Upload): Digest | undefined {
    if (sha256 === false) return undefined;
    const digest = this.#ports.cryptography.sha256?.();
    if (digest === undefined) throw new TypeError("sha256 needs a cryptography port that has sha256");
    return digest;
  }

  /** Awaits an operation that carries extents. They return to the pool if it was refused or never sent. */
  async #handOver<T>(extents: readonly ObjectExtent[], operation: Promise<T>): Promise<T> {
    try {
      return await operation;
    } catch (error) {
      const isUntaken =
        error instanceof ObjectError || error instanceof NoSpaceError || error instanceof CancelledError;
      if (isUntaken) for (const extent of extents) this.#ports.blocks.put(extent);
      throw error;
    }
  }
}
