/*
 * A stream of objects: for each its description and its bytes. The sender leaves out the versions that it does not have; the runner finds
 * them by asking the receiver again.
 */
import {
  checkLive,
  copyBytes,
  deferAsync,
  hexId,
  type ObjectVersion,
  type TransferStep,
  unlessError,
} from "@holdfast/environment/internal";
import {
  OBJECT_LABEL_BYTES_MAX,
  OBJECT_NAME_BYTES_MAX,
  type ObjectInfo,
  STORE_NAME_BYTES_MAX,
} from "@holdfast/object-store/internal";
import { binary, message, type MessageCodec, optional, string, uint53 } from "@holdfast/wire-format/internal";
import { foreignStream } from "./endpoint-error.ts";
import type { EndpointParts } from "./endpoint-parts.ts";
import { checkGiven } from "./given-stores.ts";
import { isCache } from "./object-lists.ts";
import { type FrameReader, FrameType, FrameWriter, streamPreamble } from "./stream-frames.ts";

/** An object as a stream describes it. */
export interface SentObject extends ObjectVersion {
  readonly size: number;
  readonly modifiedMs: number;
  readonly contentType?: string | undefined;
  readonly sha256?: Uint8Array | undefined;
  /** The offset at which the transfer resumes. The stream omits the earlier bytes. */
  readonly offset: number;
}

/** The next bytes of an object, which must be read to their end before the next call. */
export type NextBytes = (lengthBytes: number) => AsyncIterable<Uint8Array> | readonly Uint8Array[];

/** The body of the first frame. */
export const ObjectsBegin: MessageCodec<{ readonly sender: string }> = message<{ readonly sender: string }>(
  "ObjectsBegin",
  { sender: string(16) },
);

export const ObjectDescription: MessageCodec<SentObject> = message<SentObject>("SentObject", {
  store: string(STORE_NAME_BYTES_MAX),
  name: string(OBJECT_NAME_BYTES_MAX),
  version: string(OBJECT_LABEL_BYTES_MAX),
  size: uint53,
  modifiedMs: uint53,
  contentType: optional(string(OBJECT_LABEL_BYTES_MAX)),
  sha256: optional(binary(32)),
  offset: uint53,
});

/** The codes that say that a name does not have the expected version. */
export const OTHER_OBJECT: readonly string[] = [
  "ERR_HOLDFAST_OBJECT_UNKNOWN",
  "ERR_HOLDFAST_OBJECT_VERSION",
  "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN",
];

/** Small objects are stored concurrently, so that they share commits. They take 8 MiB of memory at most. */
const SMALL_BYTES_MAX = 256 * 1024;
const SMALL_AT_ONCE = 32;

/** Writes the stream. A piece is valid until the next one is requested. */
export async function* sendObjects(
  parts: EndpointParts,
  { objects = [], isOfStores, to }: TransferStep,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array> {
  for (const { store } of objects) checkGiven(parts, store);
  const stores = await parts.stores(signal);
  const frames = new FrameWriter();
  let chunk = new Uint8Array(0);
  const allocate = (length: number): Uint8Array =>
    (chunk = chunk.length < length ? new Uint8Array(length) : chunk);
  yield streamPreamble();
  yield frames.add(ObjectsBegin.encode({ sender: hexId(parts.member.fsid) })).seal(FrameType.objectsBegin);
  for (const wanted of objects) {
    const store = stores.get(wanted.store);
    if (store === undefined || isCache(store)) continue;
    const version = isOfStores === true ? undefined : wanted.version;
    const object = await unlessError(store.open(wanted.name, { version, signal }), ...OTHER_OBJECT);
    if (object === undefined) continue;
    await using _ = object;
    // The receiver's snapshot may refer to the version that the receiver has. So a version newer than the snapshot is sent with a later
    // one.
    const isEarly = isOfStores === true && wanted.replacesNamed === true && object.modifiedMs > to.createdMs;
    if (isEarly || object.version === wanted.replaces) continue;
    const offset = object.version === wanted.version ? (wanted.offset ?? 0) : 0;
    yield frames
      .add(ObjectDescription.encode({ ...describedAs(object), store: wanted.store, offset }))
      .seal(FrameType.object);
    for await (const bytes of object.stream({ start: offset, allocate, signal }))
      yield frames.add(bytes).seal(FrameType.data);
  }
  yield frames.seal(FrameType.end);
}

/** Receives the stream. `put` reads each object to its end, or fails. */
export async function receiveObjects(
  frames: FrameReader,
  put: (sender: string, object: SentObject, next: NextBytes) => Promise<void>,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { sender } = ObjectsBegin.decode(await frames.expect(FrameType.objectsBegin));
  const puts: Promise<void>[] = [];
  await using _ = deferAsync(() => Promise.allSettled(puts));
  for (;;) {
    checkLive(signal, "receiving objects");
    const body = await frames.untilEnd(FrameType.object);
    if (body === undefined) break;
    const object = ObjectDescription.decode(copyBytes(body));
    if (object.offset > object.size) throw foreignStream("resumes an object beyond its end");
    if (object.size > SMALL_BYTES_MAX || object.offset > 0) {
      await put(sender, object, dataOf(frames, object));
      continue;
    }
    const chunks: Uint8Array[] = [];
    for await (const bytes of dataOf(frames, object)(object.size)) chunks.push(copyBytes(bytes));
    if (puts.length === SMALL_AT_ONCE) await puts.shift();
    const putting = put(sender, object, () => chunks);
    // Avoid an unhandled rejection: the promise is awaited later.
    putting.catch(() => {});
    puts.push(putting);
  }
  await Promise.all(puts);
}

function dataOf(frames: FrameReader, { name, size, offset }: SentObject): NextBytes {
  let unread = size - offset;
  let rest: Uint8Array = new Uint8Array(0);
  return async function* (lengthBytes) {
    for (let left = lengthBytes; left > 0;) {
      if (rest.length === 0) {
        rest = await frames.expect(FrameType.data);
        unread -= rest.length;
        if (rest.length === 0 || unread < 0)
          throw foreignStream(`does not have the ${size} bytes of the object ${JSON.stringify(name)}`);
      }
      const bytes = rest.subarray(0, left);
      rest = rest.subarray(bytes.length);
      left -= bytes.length;
      yield bytes;
    }
  };
}

function describedAs(info: ObjectInfo): Omit<SentObject, "store" | "offset"> {
  const { name, version, size, modifiedMs, contentType, sha256 } = info;
  const digest = sha256 === undefined ? undefined : Uint8Array.fromHex(sha256);
  return { name, version, size, modifiedMs, contentType, sha256: digest };
}
