/*
 * How much of this thread's JavaScript heap its pending calls may take: a part of what the program leaves free.
 *
 * Whatever the heap holds beside the charges of the calls counts as the program's, so a charge that is too low corrects itself. Garbage
 * counts too, until it is collected.
 */
import { getHeapSpaceStatistics } from "node:v8";
import { resourceLimits } from "node:worker_threads";
import { containerMemory } from "@holdfast/block-device/internal";
import { MIB } from "@holdfast/environment/internal";
import { monotonicMs } from "@holdfast/environment/real-time";
import { collectGarbage } from "./garbage.ts";
import { heapLimitBytes } from "./heap-limit.ts";

/** The part of the free heap for pending calls. The rest is for the calls that run, and for the promises of refused ones. */
const PENDING_SHARE = 5 / 8;

/** V8 ends a process whose collections leave more than this part of the heap in use. */
const USABLE_SHARE = 0.95;

/** The heap that it takes to work off the pending calls, however few they are. */
const WORKING_BYTES = 16 * MIB;

/** With this much room, V8 collects the program's garbage by itself before the calls have filled the room. */
const AMPLE_BYTES = 256 * MIB;

/** After a collection that freed little, the next one waits for this many times its duration. */
const PAUSE_FACTOR = 20;

/** By default, young objects have up to a twentieth of the heap, and no more than this. */
const YOUNG_BYTES_MAX = 96 * MIB;

/** The room of pending calls. */
export class HeapRoom {
  #programBytes = 0;
  #collectsAfterMs = 0;

  /** The most that calls may be charged, if `chargedBytes` is more than that. */
  exceededBytes(chargedBytes: number): number | undefined {
    // Bun's heap grows until the system ends the process. Neither Bun nor Deno can be made to collect, so only the charges count there.
    if ("bun" in process.versions) return exceeded(chargedBytes, containerMemory().usableBytes / 2, 0);
    const { limitBytes, oldBytes, usedBytes } = heapNow();
    if ("deno" in process.versions) return exceeded(chargedBytes, limitBytes, 0);

    // Young objects are mostly garbage or pending calls, so the last figure stands as long as they can explain it.
    this.#programBytes = Math.min(
      Math.max(this.#programBytes, oldBytes - chargedBytes),
      usedBytes - chargedBytes,
    );
    // Charges may also be too high.
    if (usedBytes < limitBytes / 2) return undefined;
    const maxBytes = exceeded(chargedBytes, limitBytes, this.#programBytes);
    if (maxBytes === undefined || maxBytes > Math.min(AMPLE_BYTES, limitBytes / 2)) return maxBytes;
    const beganMs = monotonicMs();
    if (beganMs < this.#collectsAfterMs) return maxBytes;

    collectGarbage();
    const liveBytes = heapNow().usedBytes - chargedBytes;
    if (this.#programBytes - liveBytes < WORKING_BYTES)
      this.#collectsAfterMs = beganMs + PAUSE_FACTOR * (monotonicMs() - beganMs);
    this.#programBytes = liveBytes;
    return exceeded(chargedBytes, limitBytes, liveBytes);
  }
}

function exceeded(chargedBytes: number, limitBytes: number, programBytes: number): number | undefined {
  const roomBytes = Math.min(
    PENDING_SHARE * (limitBytes - programBytes),
    USABLE_SHARE * limitBytes - programBytes - WORKING_BYTES,
  );
  return chargedBytes > roomBytes ? Math.max(0, Math.floor(roomBytes)) : undefined;
}

/** The limit is that for lasting objects. The sizes include garbage, and only a full collection removes that of `oldBytes`. */
function heapNow(): Readonly<Record<"limitBytes" | "oldBytes" | "usedBytes", number>> {
  const totalBytes = heapLimitBytes();
  let youngLimitBytes = Math.min(
    YOUNG_BYTES_MAX,
    totalBytes - (statedLimitBytes() ?? (19 / 20) * totalBytes),
  );
  let [oldBytes, usedBytes] = [0, 0];
  for (const space of getHeapSpaceStatistics()) {
    usedBytes += space.space_used_size;
    if (!space.space_name.startsWith("new_")) oldBytes += space.space_used_size;
    if (space.space_name === "new_space")
      youngLimitBytes = Math.max(youngLimitBytes, 3 * (space.space_used_size + space.space_available_size));
  }
  return { limitBytes: totalBytes - youngLimitBytes, oldBytes, usedBytes };
}

/**
 * The limit for lasting objects that the thread was started with. V8 tells only its sum with three times the largest capacity for young
 * objects, and the present capacity may be far less, since it shrinks in a full heap.
 */
function statedLimitBytes(): number | undefined {
  const flags = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ");
  const stated = [...flags.matchAll(/-max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1];
  const limitMib = stated === undefined ? resourceLimits.maxOldGenerationSizeMb : Number(stated);
  return limitMib === undefined ? undefined : limitMib * MIB;
}
