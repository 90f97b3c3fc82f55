import { copyBytes } from "@holdfast/environment/stable";
import type { Frame } from "@holdfast/wire-format";
import { WAITING_FRAME_BYTES } from "./limits.ts";

/**
 * Copies of received frames that are waiting to be handled, in order.
 *
 * Frames wait here only if the peer sends requests faster than it reads answers (see session.ts).
 */
export class Inbox {
  /** The memory of the waiting frames: their bodies, plus {@link WAITING_FRAME_BYTES} each. */
  bytes = 0;
  /** Entries before `#next` were removed and are undefined. */
  #frames: (Frame | undefined)[] = [];
  #next = 0;

  /** Adds a copy of `frame`, because its body is valid only during the call. */
  add(frame: Frame): void {
    this.#frames.push({ ...frame, body: copyBytes(frame.body) });
    this.bytes += WAITING_FRAME_BYTES + frame.body.length;
  }

  /** Takes out the frame that waited longest. */
  take(): Frame | undefined {
    const frame = this.#frames[this.#next];
    if (frame === undefined) return undefined;
    this.#frames[this.#next] = undefined;
    this.#next += 1;
    this.bytes -= WAITING_FRAME_BYTES + frame.body.length;
    // Compact the array, or it would grow without limit if it never runs empty.
    if (2 * this.#next >= this.#frames.length) {
      this.#frames = this.#frames.slice(this.#next);
      this.#next = 0;
    }
    return frame;
  }

  /** Drops everything. */
  clear(): void {
    this.#frames = [];
    this.#next = 0;
    this.bytes = 0;
  }
}
