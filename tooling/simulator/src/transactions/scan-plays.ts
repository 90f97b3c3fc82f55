/*
 * Scans over several lock ranges, outside transactions.
 */
import { sleep } from "@holdfast/environment";
import { MUCH_BULK_COUNT } from "../plan/transactions-config.ts";
import { oneOf, type Play, together } from "./play.ts";
import { move, readRange } from "./range-plays.ts";
import { keysOn, spanOf } from "./rooms.ts";

/** Three such values fill more than a page. */
const BULK_BYTES = 90_000;

const BULK_GAP_MS_MAX = 50;

const LINGER_MS_MAX = 800;

/** Beside much bulk: long enough for a fail-over, and for merges under the next server. */
const LONG_LINGER_MS_MAX = 3000;

/** Scans of a whole dataset take spans, and meet the writers of all rooms. */
const WHOLE_SHARE = 0.2;

/** A scan gathers its locks while items move between its ranges. */
export async function scanAmongMoves(play: Play): Promise<void> {
  const { calls, room } = play;
  const scan = (): Promise<void> =>
    calls.read(play.reader(), "wide scan", (reads) => readRange(play, reads, room.span));
  await together(play, [scan, () => move(play), () => move(play)]);
}

/** Writes some of the room's bulk, each item in a commit of its own. */
export async function writeBulk(play: Play, keys: readonly string[]): Promise<void> {
  for (const key of keys) await play.calls.write(play.host(), [{ key, lease: {}, paddingBytes: BULK_BYTES }]);
}

/** The consumer of a scan stands still after its first item. Meanwhile an owner ends, and what the scan has still to read is replaced. */
export async function scanSlowly(play: Play): Promise<void> {
  const { calls, random, room, world } = play;
  const writer = play.host();
  const { process } = writer;
  const lease = calls.leaseOfScope(writer);
  await calls.write(
    writer,
    room.shelves.slice(0, 2).map((shelf) => ({ key: oneOf(play, keysOn(shelf)), lease })),
  );
  const lingerMs = random.range(0, room.bulk.length >= MUCH_BULK_COUNT ? LONG_LINGER_MS_MAX : LINGER_MS_MAX);
  const close = async (): Promise<void> => {
    await world.sleep(random.range(0, lingerMs));
    if (writer.process === process) await calls.close(writer, lease);
  };
  await Promise.all([linger(play, lingerMs), close(), replaceBulk(play, world.nowMs + lingerMs), move(play)]);
}

async function linger(play: Play, lingerMs: number): Promise<void> {
  const { calls, counters, random, room } = play;
  const host = play.host();
  const clock = host.member?.datasets?.clock;
  const span = random.chance(WHOLE_SHARE) ? spanOf("0/") : room.span;
  await calls.read(host, "slow scan", async (reads) => {
    let hasNewServer = false;
    const afterFirst = async (): Promise<void> => {
      const termCount = counters.count("term won");
      if (clock !== undefined) await sleep(clock, lingerMs);
      hasNewServer = counters.count("term won") > termCount;
    };
    const keys = await reads.scan(span, { isReverse: random.chance(0.3), afterFirst });
    if (room.bulk.length === 0 || !room.bulk.every((key) => keys.includes(key))) return;
    counters.add("scan-of-pages");
    if (room.bulk.length >= MUCH_BULK_COUNT) counters.add("scan-beside-merges");
    if (hasNewServer) counters.add("scan-across-servers");
  });
}

/** With much bulk it goes on, so that merges free segments and their space is wanted again. */
async function replaceBulk(play: Play, untilMs: number): Promise<void> {
  const { random, room, world } = play;
  do {
    await world.sleep(random.range(0, BULK_GAP_MS_MAX));
    await writeBulk(play, random.shuffle(room.bulk).slice(0, 1));
  } while (room.bulk.length >= MUCH_BULK_COUNT && world.nowMs < untilMs);
}
