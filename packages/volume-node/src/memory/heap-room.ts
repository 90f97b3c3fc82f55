/*
 * How much of this thread's JavaScript heap its pending calls may take: a part of what the program leaves free.
 *
 * Whatever the heap holds beside the charges of the calls counts as the program's, so a charge that is too low corrects itself. Garbage
 * counts too, until it is collected. Where that cannot be ordered, only the charges count.
 */
import { getHeapSpaceStatistics } from "node:v8";
import { MIB } from "@holdfast/environment/internal";
import { monotonicMs } from "@holdfast/environment/real-time";
import { canCollect, collectGarbage } from "./garbage.ts";
import { lastingLimitBytes } from "./heap-limit.ts";

/** The part of the free heap for pending calls. The rest is for the calls that run, and for the promises of refused ones. */
const PENDING_SHARE = 5 / 8;

/** V8 ends a process whose collections leave more than this part of the heap in use. */
const USABLE_SHARE = 0.95;

/** The heap that it takes to work off the pending calls, however few they are. */
const WORKING_BYTES = 16 * MIB;

/** With this much room, V8 collects the program's garbage by itself before the calls have filled the room. */
const AMPLE_BYTES = 256 * MIB;

/** Calls that fill this part of the room which a collection has just confirmed are refused without another one. */
const CONFIRMED_SHARE = 3 / 4;

/** A collection confirms the room for this many times its duration. */
const CONFIRMED_FACTOR = 20;

/** The room of pending calls. */
export class HeapRoom {
  #programBytes = 0;
  #confirmed = { roomBytes: 0, untilMs: 0 };

  /**
   * The most that calls may be charged, if `chargedBytes` is more than that.
   * @param dueBytes - The part of the charges that is not in the heap yet.
   */
  exceededBytes(chargedBytes: number, dueBytes: number): number | undefined {
    const roomBytes = this.#roomBytes(chargedBytes, chargedBytes - dueBytes);
    return chargedBytes > roomBytes ? Math.max(0, Math.floor(roomBytes)) : undefined;
  }

  #roomBytes(chargedBytes: number, takenBytes: number): number {
    const limitBytes = lastingLimitBytes();
    if (!canCollect()) return roomOf(limitBytes, 0);

    // Young objects are mostly garbage or pending calls, so the last figure stands as long as they can explain it.
    const { oldBytes, usedBytes } = heapUse();
    this.#programBytes = Math.min(
      Math.max(this.#programBytes, oldBytes - takenBytes),
      usedBytes - takenBytes,
    );
    const roomBytes = roomOf(limitBytes, this.#programBytes);
    if (chargedBytes <= roomBytes || roomBytes > Math.min(AMPLE_BYTES, limitBytes / 2)) return roomBytes;
    const beganMs = monotonicMs();
    if (beganMs < this.#confirmed.untilMs && chargedBytes > CONFIRMED_SHARE * this.#confirmed.roomBytes)
      return roomBytes;

    this.#programBytes =
      usedAfterCollecting((bytes) => chargedBytes <= roomOf(limitBytes, bytes - takenBytes)) - takenBytes;
    this.#confirmed = {
      roomBytes: roomOf(limitBytes, this.#programBytes),
      untilMs: beganMs + CONFIRMED_FACTOR * (monotonicMs() - beganMs),
    };
    return this.#confirmed.roomBytes;
  }
}

/** The free bytes of the heap, if they are fewer than one call needs. */
export function freeHeapBelow(neededBytes: number): number | undefined {
  const usableBytes = Math.floor(USABLE_SHARE * lastingLimitBytes());
  const isEnough = (usedBytes: number): boolean => usedBytes + neededBytes <= usableBytes;
  let usedBytes = canCollect() ? heapUse().usedBytes : 0;
  if (canCollect() && !isEnough(usedBytes)) usedBytes = usedAfterCollecting(isEnough);
  return isEnough(usedBytes) ? undefined : Math.max(0, usableBytes - usedBytes);
}

function roomOf(limitBytes: number, programBytes: number): number {
  return Math.min(
    PENDING_SHARE * (limitBytes - programBytes),
    USABLE_SHARE * limitBytes - programBytes - WORKING_BYTES,
  );
}

/** Collects a second time if need be, because the first may only finish a collection that has marked dead objects as alive. */
function usedAfterCollecting(isEnough: (usedBytes: number) => boolean): number {
  collectGarbage();
  if (!isEnough(heapUse().usedBytes)) collectGarbage();
  return heapUse().usedBytes;
}

/** The sizes include garbage, and only a full collection removes that of `oldBytes`. */
function heapUse(): { readonly oldBytes: number; readonly usedBytes: number } {
  const use = { oldBytes: 0, usedBytes: 0 };
  for (const { space_name: name, space_used_size: bytes } of getHeapSpaceStatistics()) {
    use.usedBytes += bytes;
    if (!name.startsWith("new_")) use.oldBytes += bytes;
  }
  return use;
}
