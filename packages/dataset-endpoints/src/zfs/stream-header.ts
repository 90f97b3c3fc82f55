/*
 * The first record of a ZFS stream: which versions it is about. It is read on both sides, so that a snapshot which was destroyed and made
 * anew under its old name is never taken for the one that was planned.
 *
 *   OFFSET  SIZE  MEANING                              in the byte order of the sending machine
 *        0     4  kind of record, 0
 *        4     4  length of what follows the record
 *        8     8  0x2f5bacbac
 *       16     8  bits 0 and 1: 1 one version, 2 several; above them, features of the stream
 *       24     8  time of creation
 *       32     4  2 file system, 3 volume
 *       40     8  GUID of the version
 *       48     8  GUID of the version that it is built on, 0 for none
 *       56   256  name
 */
import { CancelledError } from "@holdfast/environment";
import { deferAsync, unlessAborted } from "@holdfast/environment/stable";

/** What the first record says. */
export interface StreamHeader {
  /** True for several versions in one stream; the GUIDs are not told then. */
  readonly isPackage: boolean;
  readonly isVolume: boolean;
  readonly toGuid: string;
  /** "0" for a stream that is whole by itself. */
  readonly fromGuid: string;
}

/** A stream whose beginning was read already. */
export interface OpenedStream {
  /** Undefined for bytes that are no ZFS stream, or that ended before they could tell. */
  readonly header: StreamHeader | undefined;
  /** All bytes, from the first one on. */
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Leaves the source; does nothing after its end. */
  leave(): void;
}

/** Bytes that {@link readStreamHeader} needs. */
const STREAM_HEADER_BYTES = 56;

const MAGIC = 0x2_f5ba_cbacn;
const PACKAGE = 2n;
const VOLUME = 3;

/** Reads the first record; gives undefined for bytes that are no ZFS stream. */
export function readStreamHeader(bytes: Uint8Array): StreamHeader | undefined {
  if (bytes.byteLength < STREAM_HEADER_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const isLittle = view.getBigUint64(8, true) === MAGIC;
  if (!isLittle && view.getBigUint64(8, false) !== MAGIC) return undefined;
  return {
    isPackage: (view.getBigUint64(16, isLittle) & 3n) === PACKAGE,
    isVolume: view.getUint32(32, isLittle) === VOLUME,
    toGuid: String(view.getBigUint64(40, isLittle)),
    fromGuid: String(view.getBigUint64(48, isLittle)),
  };
}

/** Reads the beginning of a stream and gives it back with the rest. */
export async function openStream(
  source: AsyncIterable<Uint8Array>,
  signal: AbortSignal | undefined,
): Promise<OpenedStream> {
  const pieces = source[Symbol.asyncIterator]();
  const leave = (): void => {
    // Not waited for: a source that stands still would keep the caller, too.
    pieces.return?.()?.catch(() => undefined);
  };
  let first: Uint8Array = new Uint8Array(0);
  let isDone = false;
  while (first.byteLength < STREAM_HEADER_BYTES && !isDone) {
    // A piece is valid until the next one is asked for.
    const before = first.byteLength === 0 ? first : Uint8Array.from(first);
    const item = await unlessAborted(pieces.next(), signal, () => {
      leave();
      return new CancelledError("the stream", { cause: signal?.reason });
    });
    if (item.done === true) {
      isDone = true;
      first = before;
    } else first = before.byteLength === 0 ? item.value : Buffer.concat([before, item.value]);
  }
  return {
    header: readStreamHeader(first),
    bytes: rejoined(first, pieces),
    leave,
  };
}

async function* rejoined(
  first: Uint8Array,
  rest: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  await using _ = deferAsync(() => rest.return?.());
  if (first.byteLength > 0) yield first;
  yield* { [Symbol.asyncIterator]: () => rest };
}
