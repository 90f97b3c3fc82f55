import type { Frame, FrameSpace } from "@holdfast/wire-format";
import { BATCH_HEADER_BYTES, batchLength, decodeFrame, frameSpace } from "@holdfast/wire-format/stable";
import { SessionError } from "./errors.ts";

/** The command and length of an expected frame. */
export interface DueFrame {
  readonly command: number;
  /** Length of the whole frame. The expected frames all differ in length. */
  readonly frameBytes: number;
}

/**
 * Collects one frame from an unauthenticated peer. Only a few frames, of known length and command, are accepted.
 *
 * The buffer has the size of the longest of them, so a peer cannot make it grow by announcing a greater length.
 */
export class FirstFrame {
  readonly #space: FrameSpace;
  readonly #due: readonly DueFrame[];
  /** The frame being received, identified by its header. */
  #coming: DueFrame | undefined;
  #length = 0;

  constructor(...due: readonly DueFrame[]) {
    this.#due = due;
    this.#space = frameSpace(new Uint8Array(Math.max(...due.map(({ frameBytes }) => frameBytes))));
  }

  /**
   * Consumes the bytes that it needs from the start of `chunk`, and returns their count.
   *
   * @throws {@link SessionError} `ERR_HOLDFAST_SESSION_GREETING` when the bytes cannot be an expected frame.
   * @throws FrameError when the header is damaged.
   */
  take(chunk: Uint8Array): number {
    const headerBytes = this.#gather(chunk, BATCH_HEADER_BYTES);
    const announced = batchLength(this.#space, 0, this.#length);
    if (announced === undefined) return headerBytes;
    this.#coming = this.#due.find(({ frameBytes }) => frameBytes === announced);
    if (this.#coming === undefined)
      throw new SessionError(
        "ERR_HOLDFAST_SESSION_GREETING",
        `a frame of ${announced} bytes arrived, but the expected length is ${this.#due.map(({ frameBytes }) => frameBytes).join(" or ")}`,
        announced,
      );
    return headerBytes + this.#gather(chunk.subarray(headerBytes), announced);
  }

  /**
   * The frame, or undefined while bytes are missing.
   *
   * @throws {@link SessionError} `ERR_HOLDFAST_SESSION_GREETING` when it is another frame than the one we wait for.
   * @throws FrameError when it is damaged.
   */
  frame(): Frame | undefined {
    const coming = this.#coming;
    if (coming === undefined || this.#length < coming.frameBytes) return undefined;
    const frame = decodeFrame(this.#space.bytes.subarray(0, coming.frameBytes));
    if (frame.command !== coming.command || frame.seq !== 0 || frame.flags !== 0)
      throw new SessionError(
        "ERR_HOLDFAST_SESSION_GREETING",
        `command 0x${frame.command.toString(16)} arrived, but 0x${coming.command.toString(16)} was expected`,
        frame.command,
      );
    return frame;
  }

  /** Takes bytes until there are `wantedBytes`. */
  #gather(chunk: Uint8Array, wantedBytes: number): number {
    const taken = Math.min(chunk.length, Math.max(0, wantedBytes - this.#length));
    this.#space.bytes.set(chunk.subarray(0, taken), this.#length);
    this.#length += taken;
    return taken;
  }
}
