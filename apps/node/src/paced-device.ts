/*
 * Keeps the writes of segments from delaying reads.
 *
 * A read waits behind the bytes that a disk has queued, and on many disks behind a whole flush. So long writes that are to be flushed later
 * go one piece at a time, and each piece is flushed at once. That needs a fast disk: a slow one gets the writes as they come.
 */
import { type BlockDevice, type Clock, deviceWith, Mutex } from "@holdfast/environment";

/** An SSD writes and flushes so much in under a millisecond. Shorter writes, such as heartbeats, never wait for a turn. */
export const PACED_BYTES: number = 256 * 1024;

/** At this time for a piece, pacing would limit segments to 125 MiB/s. */
const SLOW_PIECE_MS = 2;

/** After so many slow pieces in a row, the disk or the event loop has no time to spare. */
const SLOW_PIECES_MAX = 16;

/** Pacing is then suspended for so many times as long as those pieces took, so that trying costs a twentieth at most. */
const SUSPENSION_FACTOR = 20;

/** `device` with paced writes. One on the network stays as it is, because each piece would cost a round trip. */
export function pacedDevice(device: BlockDevice, clock: Pick<Clock, "now">): BlockDevice {
  if (!device.isLocal) return device;
  const turn = new Mutex();
  let slow = { count: 0, totalMs: 0 };
  let resumeMs = -Infinity;

  const note = (tookMs: number): void => {
    slow = { count: slow.count + 1, totalMs: slow.totalMs + tookMs };
    const isSlow = tookMs > SLOW_PIECE_MS;
    if (isSlow && slow.count < SLOW_PIECES_MAX) return;
    if (isSlow) resumeMs = clock.now() + SUSPENSION_FACTOR * slow.totalMs;
    slow = { count: 0, totalMs: 0 };
  };

  /** Returns the number of bytes that it has written before pacing was suspended. */
  const writePieces = async (offsetBytes: bigint, bytes: Uint8Array): Promise<number> => {
    for (let at = 0; at < bytes.length; at += PACED_BYTES) {
      const startMs = clock.now();
      if (startMs < resumeMs) return at;
      await device.write(offsetBytes + BigInt(at), bytes.subarray(at, at + PACED_BYTES), { isDurable: true });
      note(clock.now() - startMs);
    }
    return bytes.length;
  };

  const writePaced: BlockDevice["write"] = async (offsetBytes, bytes, options) => {
    const done = await turn.run(() => writePieces(offsetBytes, bytes));
    if (done < bytes.length) await device.write(offsetBytes + BigInt(done), bytes.subarray(done), options);
  };

  return deviceWith(device, {
    write: (offsetBytes, bytes, options) =>
      options.isDurable || bytes.length < PACED_BYTES
        ? device.write(offsetBytes, bytes, options)
        : writePaced(offsetBytes, bytes, options),
  });
}
