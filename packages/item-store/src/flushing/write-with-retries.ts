/*
 * Flushes a table despite occasional write failures, such as those of writes in flight when an NBD server is replaced.
 *
 * Each attempt uses new blocks, because a failed write may still land. Attempts are few: on a device that takes no writes each would waste
 * blocks, and the member has to leave anyway. Other members wait for its locks meanwhile, so there is a pause only where time may help:
 * after a lost connection or a lack of space. Any other device error gets one immediate retry.
 */
import { doublingPause, DeviceError, isOutOfSpace, sleep } from "@holdfast/environment/internal";
import type { SegmentRef } from "@holdfast/segment";
import type { ItemTable } from "../memtable/item-table.ts";
import { type SegmentTarget, writeSegments } from "./write-segments.ts";

/** The total number of attempts after a transient failure. */
const PATIENT_ATTEMPTS = 4;

/** The total number of attempts after other device errors. One retry helps if only one spot of the device is bad. */
const PLAIN_ATTEMPTS = 2;

/** Pause after the first attempt, in milliseconds; it doubles each time. */
const PAUSE_MS = 250;

/** As {@link writeSegments}, which it calls again when the device fails. */
export async function writeWithRetries(
  table: ItemTable,
  target: SegmentTarget,
): Promise<readonly SegmentRef[]> {
  const { device, clock } = target;
  for (let attempt = 1; ; attempt += 1) {
    const outagesCount = device.outagesCount ?? 0;
    let isPassing: boolean;
    try {
      return await writeSegments(table, target);
    } catch (error) {
      isPassing = isOutOfSpace(error) || (device.outagesCount ?? 0) !== outagesCount;
      const attemptsMax = isPassing ? PATIENT_ATTEMPTS : PLAIN_ATTEMPTS;
      if (!(error instanceof DeviceError) || attempt >= attemptsMax) throw error;
    }
    if (isPassing) await sleep(clock, doublingPause(attempt, PAUSE_MS, Infinity));
  }
}
