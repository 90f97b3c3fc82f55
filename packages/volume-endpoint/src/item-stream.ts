/*
 * A stream of items: the changes between two moments of a dataset, in key order. It has no state but the last key, so it resumes there.
 * The receiver accepts the snapshot only after the stream's last frame.
 */
import { COPY_MARK, type TransferStep } from "@holdfast/environment/internal";
import {
  type ChangedEntry,
  type ChangesOptions,
  type DatasetInfo,
  isCollection,
  ITEM_VALUE_BYTES_MAX,
  LONG_VALUE_BYTES_MAX,
  MAIN_DATASET_NAME,
  PLAIN_PROPERTIES,
  USER_KEY_BYTES_MAX,
  USER_PROPERTIES_MAX,
} from "@holdfast/item-store/internal";
import type { Dataset } from "@holdfast/datasets/internal";
import {
  array,
  binary,
  frameSpace,
  message,
  type MessageCodec,
  optional,
  string,
  uint64,
} from "@holdfast/wire-format/internal";
import { collectionInMain, foreignStream, VolumeEndpointError } from "./endpoint-error.ts";
import { keyBefore, positionAfter } from "./key-position.ts";
import { type Property, splitTokenEpoch } from "./sent-token-epoch.ts";
import {
  FRAME_BYTES_MAX,
  type FrameReader,
  FrameType,
  FrameWriter,
  streamPreamble,
} from "./stream-frames.ts";
import type { EndpointMember } from "./endpoint-member.ts";

/** The header of an item stream. */
export interface ItemsBegin {
  readonly fromGuid: string | undefined;
  readonly toGuid: string;
  readonly after: Uint8Array | undefined;
  readonly nextId: bigint;
  readonly properties: readonly Property[];
}

/**
 * A bound on the size of a dataset's property in a stream, for decoding only. The receiver applies the stricter limits
 * of a dataset.
 */
const PROPERTY_SIZE_MAX = 65_536;

/** The body of the first frame. */
export const ItemsBegin: MessageCodec<ItemsBegin> = message<ItemsBegin>("ItemsBegin", {
  fromGuid: optional(string(32)),
  toGuid: string(32),
  after: optional(binary(USER_KEY_BYTES_MAX)),
  nextId: uint64,
  properties: array(
    message<Property>("Property", { name: string(PROPERTY_SIZE_MAX), value: string(PROPERTY_SIZE_MAX) }),
    PROPERTY_SIZE_MAX,
  ),
});

/** The size of an item's header in a stream: the length of its key (u16) and of its value (u32). */
export const ITEM_HEADER_BYTES = 6;
const DELETED = 0xffff_ffff;

/** A flag in the key's length: the item's expiry time (u64) precedes the key. */
const EXPIRES = 0x8000;
const END_BYTES = 8;

/** The options for reading the changes that a transfer step has not delivered yet. */
export function changesOf(
  { from, to, partial }: TransferStep,
  signal: AbortSignal | undefined,
): ChangesOptions {
  return {
    from: from?.kind === "bookmark" ? `#${from.name}` : from?.name,
    fromGuid: from?.guid,
    to: to.name,
    toGuid: to.guid,
    after: keyBefore(partial?.position),
    signal,
  };
}

/** The dataset from which an item stream is read. */
export type ItemSource = Pick<Dataset, "info" | "changePages">;

/** How a stream of items is written. */
export interface SendOptions {
  readonly frameBytes: number;
  /** The properties to send; the present ones by default. */
  readonly info?: DatasetInfo;
  /**
   * The property that carries the source's epoch of named-lock tokens, if the stream needs one; see `tokenEpochProperties`.
   */
  readonly epoch: readonly Property[];
  readonly onDamage?: ChangesOptions["onDamage"];
  readonly signal: AbortSignal | undefined;
}

/** Writes the stream of a step. A piece is valid until the next one is requested. */
export async function* sendItems(
  dataset: ItemSource,
  step: TransferStep,
  { frameBytes, info, epoch, onDamage, signal }: SendOptions,
): AsyncGenerator<Uint8Array> {
  const { nextId, user } = info ?? (await dataset.info({ signal }));
  const properties = Object.entries(user).map(([name, value]) => ({ name, value }));
  const begin = {
    fromGuid: step.from?.guid,
    toGuid: step.to.guid,
    after: keyBefore(step.partial?.position),
    nextId,
    properties: [...properties, ...epoch],
  };
  yield* writeItems(begin, dataset.changePages({ ...changesOf(step, signal), onDamage }), frameBytes);
}

/** Writes a stream of these items, whose keys must rise. A piece is valid until the next one is requested. */
export async function* writeItems(
  begin: ItemsBegin,
  pages: AsyncIterable<readonly ChangedEntry[]>,
  frameBytes: number,
): AsyncGenerator<Uint8Array> {
  const frames = new FrameWriter();
  const header = frameSpace(new Uint8Array(ITEM_HEADER_BYTES));
  const end = frameSpace(new Uint8Array(END_BYTES));
  yield streamPreamble();
  yield frames.add(ItemsBegin.encode(begin)).seal(FrameType.itemsBegin);
  for await (const page of pages)
    for (const entry of page) {
      // An ephemeral item is not replicated, since its owner is no member of the target (Z8). An incremental stream sends a deletion
      // instead, because the target may have an older value.
      if (entry.ephemeral === true && begin.fromGuid === undefined) continue;
      const { key, value, expiresAtMs }: ChangedEntry =
        entry.ephemeral === true ? { key: entry.key, value: undefined } : entry;
      const isLong = value !== undefined && value.length > ITEM_VALUE_BYTES_MAX;
      if (isLong && frames.bodyBytes > 0) yield frames.seal(FrameType.items);
      header.view.setUint16(0, key.length + (expiresAtMs === undefined ? 0 : EXPIRES), true);
      header.view.setUint32(2, value?.length ?? DELETED, true);
      frames.add(header.bytes);
      if (expiresAtMs !== undefined) {
        end.view.setBigUint64(0, BigInt(expiresAtMs), true);
        frames.add(end.bytes);
      }
      frames.add(key);
      if (isLong) yield* longValueFrames(frames, value);
      else if (value !== undefined) frames.add(value);
      if (frames.bodyBytes >= frameBytes) yield frames.seal(FrameType.items);
    }
  if (frames.bodyBytes > 0) yield frames.seal(FrameType.items);
  yield frames.seal(FrameType.end);
}

/** Writes a long value in frames of a separate type, so that a release that cannot store such values rejects the stream. */
function* longValueFrames(frames: FrameWriter, value: Uint8Array): Generator<Uint8Array, void, void> {
  for (let at = 0; at < value.length; at += FRAME_BYTES_MAX)
    yield frames.add(value.subarray(at, at + FRAME_BYTES_MAX)).seal(FrameType.longValue);
}

/** The next items of a stream, valid until the next call; undefined if it is complete. */
export async function nextItems(frames: FrameReader): Promise<readonly ChangedEntry[] | undefined> {
  const frame = await frames.nextOf([FrameType.items, FrameType.longValue]);
  if (frame === undefined) return undefined;
  return decodeItems(frame.type === FrameType.items ? frame.body : await longItem(frames, frame.body));
}

/** Joins the frames of one item with a long value. */
async function longItem(frames: FrameReader, first: Uint8Array): Promise<Uint8Array> {
  if (first.length < ITEM_HEADER_BYTES) throw foreignStream("has a frame that ends within an item");
  const { view } = frameSpace(first);
  const [keyWord, valueBytes] = [view.getUint16(0, true), view.getUint32(2, true)];
  if (valueBytes > LONG_VALUE_BYTES_MAX) throw foreignStream(`has a value of ${valueBytes} bytes`);
  const endBytes = keyWord < EXPIRES ? 0 : END_BYTES;
  const item = new Uint8Array(ITEM_HEADER_BYTES + endBytes + (keyWord % EXPIRES) + valueBytes);
  for (let [at, piece] = [0, first]; ; piece = await frames.expect(FrameType.longValue)) {
    if (piece.length === 0 || at + piece.length > item.length)
      throw foreignStream("has a long value whose length differs from the announced length");
    item.set(piece, at);
    at += piece.length;
    if (at === item.length) return item;
  }
}

/** Where a stream of items goes. */
export interface ItemsTarget {
  readonly dataset: string;
  readonly step: TransferStep;
  /** Called before the snapshot that the stream brings is accepted. It throws to prevent that. */
  readonly checkReady: () => void;
  /**
   * True if no program can have the volume open. Only then may "main" receive a collection, as when a volume of release
   * 0.4.0 that had one there is restored.
   */
  readonly isNewVolume?: boolean;
  readonly signal: AbortSignal | undefined;
}

/** Receives the stream of a step. If it fails, the verified items stay as a partial receive. */
export async function receiveItems(
  member: EndpointMember,
  frames: FrameReader,
  { dataset, step, checkReady, isNewVolume = false, signal }: ItemsTarget,
): Promise<void> {
  const { fromGuid, toGuid, after, nextId, properties } = ItemsBegin.decode(
    await frames.expect(FrameType.itemsBegin),
  );
  const start = positionAfter(after);
  const { name, guid, createdMs } = step.to;
  if (toGuid !== guid || fromGuid !== step.from?.guid)
    throw foreignStream(`is not the one for the snapshot "${name}"`);
  const { tokenEpoch, user } = splitTokenEpoch(properties);
  if (dataset === MAIN_DATASET_NAME && fromGuid === undefined && !isNewVolume && marksCollection(user))
    throw collectionInMain();
  const receive = await member.receiving.begin(dataset, { fromGuid, to: { name, guid, createdMs }, signal });
  try {
    if (start > positionAfter(receive.after))
      throw new VolumeEndpointError(
        "ERR_HOLDFAST_REPLICA_INTERRUPTED",
        `the stream resumes a receive into "${dataset}" that was discarded`,
      );
    for (;;) {
      const items = await nextItems(frames);
      if (items === undefined) break;
      await receive.write(items);
    }
    await copyProperties(await member.dataset(dataset, { signal }), user, signal);
    checkReady();
    await receive.accept({ nextId, tokenEpoch });
  } finally {
    await receive.suspend();
  }
}

/**
 * Copies the source's current properties, since snapshots have none. Properties that only the replica has are kept,
 * except the mark of a collection.
 */
async function copyProperties(
  dataset: Dataset,
  properties: readonly Property[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const { user, isPlaceholder } = await dataset.info({ signal });
  // If the stream comes from a plain dataset, a receiving placeholder loses its mark as a collection. It may be an
  // empty collection, or have the mark from a first receive that was given up.
  if (isPlaceholder && isCollection({ user }) && !marksCollection(properties))
    await dataset.setProperties({ user: PLAIN_PROPERTIES }, { signal });
  // A sender of an earlier release also sends the property that marks its dataset as a copy. That must not overwrite
  // the receiver's own mark.
  const changed = properties.filter(
    ({ name, value }) => user[name] !== value && !(name === COPY_MARK && name in user),
  );
  const count = new Set([...Object.keys(user), ...changed.map(({ name }) => name)]).size;
  if (count > USER_PROPERTIES_MAX)
    await dataset.setProperties({ user: { [COPY_MARK]: undefined } }, { signal });
  if (changed.length > 0)
    await dataset.setProperties(
      { user: Object.fromEntries(changed.map(({ name, value }) => [name, value])) },
      { signal },
    );
}

function marksCollection(properties: readonly Property[]): boolean {
  return properties.some(({ name, value }) => isCollection({ user: { [name]: value } }));
}

/** The items of a frame, as views of its body. */
export function decodeItems(body: Uint8Array): readonly ChangedEntry[] {
  const { view } = frameSpace(body);
  const items: ChangedEntry[] = [];
  for (let at = 0; at < body.length;) {
    const endAt = at + ITEM_HEADER_BYTES;
    if (endAt > body.length) throw foreignStream("has a frame that ends within an item");
    const keyWord = view.getUint16(at, true);
    const keyAt = keyWord < EXPIRES ? endAt : endAt + END_BYTES;
    const valueAt = keyAt + (keyWord % EXPIRES);
    const valueBytes = view.getUint32(at + 2, true);
    at = valueBytes === DELETED ? valueAt : valueAt + valueBytes;
    if (at > body.length) throw foreignStream("has a frame that ends within an item");
    items.push({
      key: body.subarray(keyAt, valueAt),
      value: valueBytes === DELETED ? undefined : body.subarray(valueAt, at),
      expiresAtMs: keyAt === endAt ? undefined : Number(view.getBigUint64(endAt, true)),
    });
  }
  return items;
}
