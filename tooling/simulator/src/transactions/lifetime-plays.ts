/*
 * An item ends, by its time or with its owner. Around that moment one call relies on the item, and others look whether it has ended.
 */
import type { Host } from "../scenario/fleet.ts";
import { msUntil, oneOf, type Play, someLease, together, wallMsIn } from "./play.ts";
import { readRange } from "./range-plays.ts";
import type { Lease, RecordedTransaction } from "./recorded-transaction.ts";
import { counterOn, keysOn, spanOf } from "./rooms.ts";

/** One item and its end. */
interface Race extends Play {
  readonly shelf: string;
  readonly key: string;
  /** What the holder of the item may write, anywhere in the room. */
  readonly guarded: string;
  readonly holder: Host;
  /** When the item ends, or its owner is closed. */
  readonly endMs: number;
}

/** Mostly enough to write the item and to read it once. */
const LEAD_MS = 12;

const PROBES = 3;

const COUNTING_CALLERS = 2;
const COUNTS_PER_CALLER = 8;

/** Races a renewal, or a write that an item guards, against the item's end. */
export async function raceEnd(play: Play): Promise<void> {
  const { calls, random, config, room, world } = play;
  const [shelf, writer] = [oneOf(play, room.shelves), play.host()];
  const { process } = writer;
  const race: Race = {
    ...play,
    shelf,
    key: oneOf(play, keysOn(shelf)),
    guarded: oneOf(play, keysOn(oneOf(play, room.shelves))),
    holder: play.host(),
    endMs: wallMsIn(play, LEAD_MS + 3 * play.spreadMs),
  };
  const lease = config.isExpiring && random.chance(0.6) ? { endMs: race.endMs } : calls.leaseOfScope(writer);
  const [value] = await calls.write(writer, [{ key: race.key, lease }]);
  const close = async (): Promise<void> => {
    await world.sleep(msUntil(play, race.endMs));
    if (lease.scope !== undefined && writer.process === process) await calls.close(writer, lease);
  };
  await Promise.all([
    rely(race, value, lease),
    close(),
    ...Array.from({ length: PROBES }, () => probe(race)),
  ]);
}

/** Increments a counter around the end of its lifetime. */
export async function raceCounter(play: Play): Promise<void> {
  const { calls, random, room, world, spreadMs } = play;
  const key = counterOn(oneOf(play, room.shelves));
  const endMs = wallMsIn(play, LEAD_MS + 3 * spreadMs);
  const add = (lease: Lease): Promise<void> =>
    calls.increment(play.host(), key, random.between(1, 1000), lease);
  const get = (): Promise<void> => calls.read(play.host(), "get", (reads) => reads.get(key));
  await calls.write(play.host(), [{ key }]);
  await add({ endMs });
  await Promise.all(
    [() => add({}), () => add({}), get, get].map((call) =>
      world.sleep(msUntil(play, endMs + random.range(-spreadMs, spreadMs))).then(call),
    ),
  );
}

/** Each increment with an unknown outcome doubles the judge's search, so a run has only a few. */
export function mayCount({ counters }: Play): boolean {
  return counters.count("counter increment unknown") === 0;
}

/** Several members increment one counter, and now and then delete it, so that it begins with another lifetime. */
export async function countTogether(play: Play): Promise<void> {
  const { calls, random, room } = play;
  const key = counterOn(oneOf(play, room.shelves));
  const count = async (): Promise<void> => {
    for (let index = 0; index < COUNTS_PER_CALLER && mayCount(play); index += 1) {
      const host = play.host();
      if (random.chance(0.1)) await calls.write(host, [{ key }]);
      else await calls.increment(host, key, random.between(1, 1000), someLease(play, host));
    }
  };
  await together(
    play,
    Array.from({ length: COUNTING_CALLERS }, () => count),
  );
}

/** Mostly begins to commit just before the end. A transaction that only reads outlasts the end instead. */
async function rely(race: Race, value: string | undefined, lease: Lease): Promise<void> {
  const { calls, random, world, holder, key, guarded, spreadMs } = race;
  const commitMs = race.endMs + random.range(-spreadMs, spreadMs / 4);
  if (random.chance(0.3)) {
    await world.sleep(msUntil(race, commitMs));
    await (random.chance(0.5)
      ? calls.compareAndSet(holder, key, value)
      : calls.write(holder, [{ key, lease: {} }]));
    return;
  }
  const isReader = random.chance(0.25);
  await calls.transact(
    holder,
    lease.owner === undefined ? "renewal by time" : "renewal by owner",
    async (run) => {
      const isAlive = await look(race, run);
      await run.pause(msUntil(race, isReader ? race.endMs + 3 * spreadMs : commitMs));
      if (!isAlive) return;
      if (isReader) await run.reads.get(guarded);
      else if (random.chance(0.5)) run.put(guarded);
      else run.put(key, random.chance(0.25) ? "kept" : {});
    },
  );
}

async function probe(race: Race): Promise<void> {
  const { calls, random, world, key, guarded, spreadMs } = race;
  await world.sleep(msUntil(race, race.endMs + random.range(-spreadMs / 2, spreadMs)));
  const host = random.chance(0.4) ? race.holder : race.host();
  const dice = random.unit();
  if (dice < 0.25)
    return await calls.transact(host, "takeover", async (run) => {
      if (!(await look(race, run)) && dice < 0.2) run.put(dice < 0.08 ? key : guarded);
      else await run.reads.get(guarded);
    });
  if (dice < 0.4) await calls.read(host, "short scan", (reads) => readRange(race, reads, spanOf(race.shelf)));
  else await calls.read(host, "get", (reads) => (dice < 0.5 ? reads.lifetime(key) : reads.get(key)));
  await calls.read(host, "get", (reads) => reads.get(guarded));
}

/** True if the transaction sees the item alive, in any of the ways. */
async function look({ random, key, shelf }: Race, { reads }: RecordedTransaction): Promise<boolean> {
  if (random.chance(0.5)) return (await reads.get(key)) !== undefined;
  if (random.chance(0.3)) return await reads.lifetime(key);
  if (random.chance(0.3)) return (await reads.count({ first: key, final: key })) > 0;
  return (await reads.scan(spanOf(shelf))).includes(key);
}
