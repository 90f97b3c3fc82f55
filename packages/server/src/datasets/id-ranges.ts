/*
 * Where the ids of a promoted replica or a restored dataset go on (X8).
 *
 * A copy knows neither the ids that its source gave later, nor the other copies. The wall clock is all that they share. So the copy goes on
 * at the time in microseconds, and the ids from there to the time of the next promotion are its own. They fit a `Number` until 2255.
 */
import { IDS_END } from "@holdfast/volume/internal";

/** The ids that are left to the source, whatever the clock shows. */
const GAP_IDS = 1n << 35n;

/** Ids that are ahead of the clock keep its remainder by this, about 19 hours. A longer lap would use up the ids in fewer restores. */
const LAP_IDS = 1n << 36n;

/** The first id of a copy that begins to write at `wallMs`. `nextId` is the last that it knows of its source. */
export function firstIdOfCopy(nextId: bigint, wallMs: number): bigint {
  const ofClock = BigInt(Math.floor(wallMs)) * 1000n;
  const missing = nextId + GAP_IDS - ofClock;
  const laps = missing > 0n ? (missing + LAP_IDS - 1n) / LAP_IDS : 0n;
  const first = ofClock + laps * LAP_IDS;
  return first < IDS_END ? first : IDS_END;
}
