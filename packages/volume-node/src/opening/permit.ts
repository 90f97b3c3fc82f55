/*
 * Processes open the volume of a folder a few at a time.
 *
 * A process without a server dials, reads hints and campaigns. Many such processes take the processor from the server that they wait for,
 * and then depose it. A process that waits for a permit only checks a few files. Permits are only an optimisation: no guarantee depends
 * on them.
 */
import { lstat, lutimes, readlink, symlink } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { dirname, join } from "node:path";
import { type Cancel, checkLive, hasCode, sleep, unlessError } from "@holdfast/environment/internal";
import { backgroundClock, nodeClock, nodeRandom } from "@holdfast/platform-node/internal";
import type { OpenVolumeOptions } from "./options.ts";
import { isThere, rm } from "@holdfast/host/internal";

/** A permit is a symbolic link to "PID-TIME", which one system call creates atomically. */
const PERMIT_PREFIX = ".holdfast-turn-";

/** The number of permits. One server admits all processes, so more would not be faster. */
const PERMITS_MAX = 4;

/** The holder refreshes its permit's timestamp at this interval, so that a slow opening on a busy machine keeps the permit. */
const TOUCH_MS = 1000;

/** A permit that was not refreshed for this long is taken over, because its process is paused. */
const SILENCE_MS = 10_000;

/** A permit is refreshed for at most this long, because its holder may need the votes of processes that wait for a permit. */
const TOUCHED_MS_MAX = 60_000;

/** The polling delay is a quarter of the time waited so far, within these bounds, plus up to 100 % of jitter. */
const PAUSE_MS_MIN = 10;
const PAUSE_MS_MAX = 500;

/** A permit to open a folder. A process that continues without one gets a dummy. */
export interface Permit {
  end(): Promise<void>;
}

const NO_PERMIT: Permit = { end: () => Promise.resolve() };

/** Waits for a permit. After `waitMsMax` it resolves with a dummy. */
export async function takePermit(
  volumePath: string,
  { signal, keepsAlive }: OpenVolumeOptions,
  waitMsMax: number,
): Promise<Permit> {
  const permits = Array.from({ length: Math.min(PERMITS_MAX, availableParallelism()) }, (_, index) =>
    join(dirname(volumePath), `${PERMIT_PREFIX}${index}`),
  );
  const clock = keepsAlive === false ? backgroundClock : nodeClock;
  const beganMs = nodeClock.now();
  for (let waitedMs = 0; waitedMs < waitMsMax; waitedMs = Math.floor(nodeClock.now() - beganMs)) {
    checkLive(signal, "opening the volume");
    for (const permit of permits) {
      const mark = `${process.pid}-${Math.floor(nodeClock.wallMs())}`;
      // Permits are skipped if no link can be created, for example on a full disk.
      const isTaken = await take(permit, mark).catch(() => undefined);
      if (isTaken === undefined) return NO_PERMIT;
      if (isTaken) return held(permit, mark);
    }
    const pauseMs = Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, waitedMs / 4));
    await sleep(clock, pauseMs * (1 + nodeRandom.u32() / 2 ** 32), signal);
  }
  return NO_PERMIT;
}

function held(permit: string, mark: string): Permit {
  const stop = keepTouching(permit);
  return {
    async end() {
      stop();
      // A permit that cannot be removed expires by itself.
      await Promise.allSettled([remove(permit, mark)]);
    },
  };
}

/** Tries to take one permit. False if another process holds it. */
async function take(permit: string, mark: string): Promise<boolean> {
  const found = await markAt(permit);
  if (found !== undefined) {
    if (isRunning(found) && (await isTouched(permit))) return false;
    await remove(permit, found);
  }
  try {
    await symlink(mark, permit);
    return true;
  } catch (error) {
    if (hasCode(error, "EEXIST")) return false;
    throw error;
  }
}

function keepTouching(permit: string): Cancel {
  const untilMs = backgroundClock.now() + TOUCHED_MS_MAX;
  const arm = (): Cancel =>
    backgroundClock.at(backgroundClock.now() + TOUCH_MS, () => {
      const seconds = nodeClock.wallMs() / 1000;
      // The permit may have been taken over and removed.
      void Promise.allSettled([lutimes(permit, seconds, seconds)]);
      if (backgroundClock.now() < untilMs) cancel = arm();
    });
  let cancel = arm();
  return () => cancel();
}

async function isTouched(permit: string): Promise<boolean> {
  const nowMs = nodeClock.wallMs();
  const facts = await unlessError(lstat(permit), "ENOENT");
  return facts !== undefined && Math.abs(nowMs - facts.mtimeMs) < SILENCE_MS;
}

async function remove(permit: string, mark: string): Promise<void> {
  if ((await markAt(permit)) === mark) await rm(permit, { force: true });
}

function markAt(permit: string): Promise<string | undefined> {
  return unlessError(readlink(permit), "ENOENT");
}

/** True if the holder's process exists. A holder in another container may look dead, which only allows one more concurrent opening. */
function isRunning(mark: string): boolean {
  const pid = Number.parseInt(mark, 10);
  return pid > 0 && isThere(pid);
}
