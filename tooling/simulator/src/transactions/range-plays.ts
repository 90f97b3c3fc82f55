/*
 * Transactions that read ranges, while other calls put items into them and take items out.
 */
import type { KeySpan } from "../judge/item-model.ts";
import { msUntil, oneOf, type Play, someLease, somePauseMs, together, wallMsIn } from "./play.ts";
import type { RecordedReads } from "./recorded-reads.ts";
import type { RecordedTransaction } from "./recorded-transaction.ts";
import { counterOn, keysOn, spanOf } from "./rooms.ts";

/** A shelf with fewer items gets another one. */
const SEATS = 3;

const APART_MOVES = 4;
const APART_GAP_MS_MAX = 30;

/** Several transactions read one shelf and then change it. Their writes rarely meet, so only the ranges can tell that they conflict. */
export async function book(play: Play): Promise<void> {
  const shelf = oneOf(play, play.room.shelves);
  const booking = (): Promise<void> =>
    play.calls.transact(play.host(), "booking", (run) => bookOn(play, run, shelf));
  await together(play, [booking, booking, play.random.chance(0.5) ? booking : () => move(play)]);
}

/** A transaction reads all shelves and writes nothing, while items move between them. */
export async function audit(play: Play): Promise<void> {
  const { calls, random, room } = play;
  const body = async (run: RecordedTransaction): Promise<void> => {
    for (const shelf of random.shuffle(room.shelves)) {
      await readRange(play, run.reads, spanOf(shelf));
      await run.pause(somePauseMs(play));
    }
  };
  await together(play, [
    () => calls.transact(play.host(), "audit", body),
    () => move(play),
    () => move(play),
  ]);
}

/** Transactions of one member end at once, so they may share an operation. Each reads one key of a shelf and writes one. */
export async function exchange(play: Play): Promise<void> {
  const [host, keys] = [play.host(), keysOn(oneOf(play, play.room.shelves))];
  const endMs = wallMsIn(play, 1 + play.spreadMs);
  const body = async (run: RecordedTransaction): Promise<void> => {
    const key = oneOf(play, keys);
    await run.reads.get(key);
    run.put(play.random.chance(0.7) ? key : oneOf(play, keys));
    await run.pause(msUntil(play, endMs));
  };
  await Promise.all(Array.from({ length: SEATS }, () => play.calls.transact(host, "exchange", body)));
}

/** Plain writes, with which members get their range served and then split. A conflict or the reaper at the server would cross the parts. */
export async function keepApart(play: Play): Promise<void> {
  const shelves = play.room.shelves.slice(0, 2);
  for (let count = 0; count < APART_MOVES; count++) {
    await play.calls.write(play.host(), [{ key: oneOf(play, shelves.flatMap(keysOn)), lease: {} }]);
    await play.world.sleep(play.random.range(0, APART_GAP_MS_MAX));
  }
}

/** One batch changes the first and the last shelf of the room's span. */
export async function move(play: Play): Promise<void> {
  const host = play.host();
  const writes = play.room.shelves.slice(0, 2).map((shelf) => ({
    key: oneOf(play, keysOn(shelf)),
    lease: play.random.chance(0.3) ? undefined : someLease(play, host),
  }));
  await play.calls.write(host, writes);
}

/** Reads a range in any of the ways, and resolves with the number of items that it has seen. */
export async function readRange(play: Play, reads: RecordedReads, span: KeySpan): Promise<number> {
  const { random } = play;
  if (random.chance(0.3)) return await reads.count(span);
  const some = random.between(1, SEATS);
  const reach = oneOf(play, [{}, {}, { limit: some }, { takenMax: some }]);
  return (await reads.scan(span, { ...reach, isReverse: random.chance(0.3) })).length;
}

async function bookOn(play: Play, run: RecordedTransaction, shelf: string): Promise<void> {
  const { random, room } = play;
  const isWide = random.chance(0.05);
  const count = await readRange(play, run.reads, isWide ? room.span : spanOf(shelf));
  await run.pause(somePauseMs(play));
  const key = oneOf(play, keysOn(shelf));
  if (count < SEATS) run.put(key, random.chance(0.2) ? "kept" : {});
  else if (random.chance(0.5)) run.delete(key);
  else await run.deleteRange(random.chance(0.5) ? spanOf(shelf) : { ...spanOf(shelf), first: key });
  if (random.chance(0.25)) await run.increment(counterOn(oneOf(play, room.shelves)), random.between(1, 1000));
  // It must see its own writes.
  if (random.chance(0.25)) await readRange(play, run.reads, spanOf(shelf));
}
