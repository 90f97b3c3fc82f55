/*
 * The two messages of a hand-over of a named lock. A waiter's delay includes their codecs, so they are plain little-endian numbers instead
 * of MessagePack. Both avoid a `DataView` of a new array, which would move that array out of the heap.
 */
import { copyBytes } from "@holdfast/environment/stable";
import { type MessageCodec, MessageError } from "@holdfast/wire-format";

/** The codec of a whole body. */
export type BodyCodec<V> = Pick<MessageCodec<V>, "signature" | "encode" | "decode">;

/** The answer to an acquisition. */
export interface NameGrant {
  readonly token: bigint;
}

/** Ends acquisitions, whether they hold or wait. */
export interface NamesRelease {
  readonly ids: readonly number[];
}

const TOKEN_BYTES = 16;
const ID_BYTES = 4;

const scratch = new Uint8Array(TOKEN_BYTES);
const view = new DataView(scratch.buffer);

export const NameGrant: BodyCodec<NameGrant> = {
  signature: "NameGrant{token:u128}",
  encode({ token }) {
    view.setBigUint64(0, token, true);
    view.setBigUint64(8, token >> 64n, true);
    return copyBytes(scratch);
  },
  decode(bytes) {
    if (bytes.length !== TOKEN_BYTES) throw wrongLength("NameGrant", bytes);
    scratch.set(bytes);
    return { token: view.getBigUint64(0, true) | (view.getBigUint64(8, true) << 64n) };
  },
};

export const NamesRelease: BodyCodec<NamesRelease> = {
  signature: "NamesRelease{ids:u32...}",
  encode({ ids }) {
    const bytes = new Uint8Array(ID_BYTES * ids.length);
    let at = 0;
    for (const id of ids) for (let shift = 0; shift < 32; shift += 8) bytes[at++] = id >>> shift;
    return bytes;
  },
  decode(bytes) {
    if (bytes.length % ID_BYTES !== 0) throw wrongLength("NamesRelease", bytes);
    const ids: number[] = [];
    for (let at = 0; at < bytes.length;) {
      let id = 0;
      for (let shift = 0; shift < 32; shift += 8) id |= (bytes[at++] ?? 0) << shift;
      ids.push(id >>> 0);
    }
    return { ids };
  },
};

function wrongLength(name: string, { length }: Uint8Array): MessageError {
  return new MessageError("ERR_HOLDFAST_MESSAGE_SHAPE", `${name} cannot have ${length} bytes`, name);
}
