/*
 * Limits a sender's bytes in flight within one host, so that the system's congestion control does not slow it down.
 *
 * BBR counts segments. It allows 10 on a new connection and 15 to 18 on an older one. Once a connection exceeds that, BBR paces each of its
 * segments, which costs more than sending them (decision 24). A segment counts until the reader has read it. So frames are charged to the
 * window in whole segments, and a new connection's window grows gradually.
 */
import { STRIPE_BYTES } from "@holdfast/wire-format/stable";
import { STREAM_HEADER_BYTES } from "./stream-frames.ts";
import { slowStartFrameBytes } from "./slow-start.ts";

/** The smallest payload of a full segment on a loopback device with an MTU of 64 KiB: that with IPv6 headers. */
const SEGMENT_BYTES = 65_463;

/** A frame that leaves part of its last segment empty. */
interface LooseFrame {
  readonly endBytes: number;
  readonly emptyBytes: number;
}

/** The segments of one direction. */
export class LocalPath {
  readonly #looseFrames: LooseFrame[] = [];
  #emptyBytes = 0;

  /**
   * True if a frame of `bytes` may be sent after `sentBytes`, to a reader that has a window of `windowBytes` and has read at least
   * `readBytes`. It is always true once the reader has read everything, even if the reader has not reported that yet. The reader reports
   * after an eighth of the bytes read so far, and after a fifth of its window.
   */
  takes(bytes: number, sentBytes: number, readBytes: number, windowBytes: number): boolean {
    this.#forget(readBytes);
    const underWayBytes = sentBytes + bytes - readBytes;
    if (underWayBytes > 3 * slowStartFrameBytes(sentBytes)) return false;
    return (
      underWayBytes <= windowBytes / 2 || underWayBytes + this.#emptyBytes + emptyBytes(bytes) <= windowBytes
    );
  }

  /** Records a frame of `bytes`. `sentBytes` is the total including this frame. */
  sent(bytes: number, sentBytes: number): void {
    const empty = emptyBytes(bytes);
    if (empty === 0) return;
    this.#looseFrames.push({ endBytes: sentBytes, emptyBytes: empty });
    this.#emptyBytes += empty;
  }

  #forget(readBytes: number): void {
    for (;;) {
      const first = this.#looseFrames[0];
      if (first === undefined || first.endBytes > readBytes) return;
      this.#looseFrames.shift();
      this.#emptyBytes -= first.emptyBytes;
    }
  }
}

/** The longest frame of at most `bytes` that fills whole segments. A frame shorter than one segment keeps its length. */
export function wholeSegments(bytes: number): number {
  if (bytes < SEGMENT_BYTES) return bytes;
  const payloadBytes = Math.floor(bytes / SEGMENT_BYTES) * SEGMENT_BYTES - STREAM_HEADER_BYTES;
  // Round down, so that the next frame also starts at a stripe boundary.
  return payloadBytes - (payloadBytes % STRIPE_BYTES);
}

/** The unused bytes in a frame's last segment; 0 for a frame that is smaller than one segment. */
function emptyBytes(bytes: number): number {
  const frameBytes = bytes + STREAM_HEADER_BYTES;
  return frameBytes < SEGMENT_BYTES / 2 ? 0 : Math.ceil(frameBytes / SEGMENT_BYTES) * SEGMENT_BYTES - bytes;
}
