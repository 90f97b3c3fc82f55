/*
 * Each member keeps one value in its cache, reads it now and then, and at once when a pause ends. A read that lacks its check is stale then (W27).
 */
import { SPELL_MS } from "../plan/rest-plan.ts";
import type { AbsenceOptions } from "../scenario/absence.ts";
import type { Host } from "../scenario/fleet.ts";
import { STANDSTILL_KEY } from "../scenario/key-space.ts";

/** Calls of one member overlap, so each is a client of its own, from this number on. */
const FIRST_CLIENT = 20_000;

const WRITE_PROBABILITY = 0.15;

/** Some reads come in bursts that are long enough for a lease. */
const BURST_PROBABILITY = 0.03;
const BURST_READS = 70;

/** Starts a reader on each host. `think` resolves with false when the faults are over. */
export function startRareReaders(
  { fleet, calls, random, newWrite }: AbsenceOptions,
  think: (ms: number) => Promise<boolean>,
): readonly Promise<void>[] {
  let client = FIRST_CLIENT;
  const read = (host: Host): Promise<void> => calls.get(host, client++, STANDSTILL_KEY);
  return fleet.hosts.map(async (host) => {
    const afterPauses: Promise<void>[] = [];
    while (await think(random.range(0, SPELL_MS / 2))) {
      const { member, process } = host;
      if (member === undefined || process === undefined) continue;
      if (!process.finishesTurn) process.onResumed(() => void afterPauses.push(read(host)));
      // Otherwise the revocation that waits in its socket would empty the cache first.
      process.finishesTurn = true;
      if (random.chance(WRITE_PROBABILITY)) await calls.write(host, client++, [newWrite(STANDSTILL_KEY)]);
      else
        for (let left = random.chance(BURST_PROBABILITY) ? BURST_READS : 1; left > 0; left--)
          await read(host);
    }
    await Promise.all(afterPauses);
  });
}
