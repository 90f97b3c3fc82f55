/*
 * A run of members that rest: short spells of single calls, and between them long silences in which the faults strike.
 */
import type { RandomStream } from "../world/random-stream.ts";
import type { Fault } from "./draw-faults.ts";
import type { FaultKind } from "./fault-kinds.ts";
import { type RunConfig, USUAL_MIB } from "./run-config.ts";

/** The time between two silences. */
export const SPELL_MS = 4000;

const SILENCES_COUNT = 2;
const SILENCE_MS_MIN = 10_000;
const SILENCE_MS_MAX = 60_000;

/** Members rest so long after an election. */
const SETTLED_MS = 8000;

/** Half of the faults outlast their silence by up to this time, so that calls meet them. */
const OUTLASTING_MS_MAX = 15_000;
const SHORT_MS_MAX = 4000;

const KINDS: readonly FaultKind[] = [
  "pause",
  "pause",
  "pause-server",
  "pause-server",
  "crash",
  "crash-server",
  "leave",
];

/** This bit of a fault's choice hides a crash from its peers, which one kernel never does. */
const SILENT_CRASH = 0x100;

/** Reshapes the run that a seed has drawn. */
export function aroundRest(
  drawn: RunConfig,
  random: RandomStream,
  wishes: { readonly faults?: readonly FaultKind[] | undefined; readonly chaosMs?: number | undefined },
): { readonly config: RunConfig; readonly faults: readonly Fault[] } {
  const silenceMs = random.fork("silence").between(SILENCE_MS_MIN, SILENCE_MS_MAX);
  const cycleMs = SPELL_MS + silenceMs;
  const { faults: kinds = KINDS, chaosMs = SILENCES_COUNT * cycleMs + SPELL_MS } = wishes;
  const config: RunConfig = {
    ...drawn,
    silenceMs,
    chaosMs,
    isOneHost: true,
    cache: "strict",
    hasLane: random.fork("lane").chance(0.5),
    voterCount: drawn.hostCount,
    // A fence agent would kill an evicted member before it could read anything stale.
    volume: {
      ...drawn.volume,
      sizeMiB: USUAL_MIB,
      termsMax: 256,
      votes: 1,
      isAged: false,
      isRenewed: false,
      isFenced: false,
    },
    device: { ...drawn.device, isCacheVolatile: true },
    load: { ...drawn.load, clientCount: 2, visitorCount: 0, thinkMaxMs: SPELL_MS / 2 },
    sessions: { ...drawn.sessions, callerCount: 0 },
    hasMixedTimes: false,
    contenderCount: 0,
    lockerCount: Math.min(drawn.lockerCount, 1),
    isWatched: random.fork("watchers").chance(0.3),
    damage: "none",
  };
  const faults: Fault[] = [];
  for (let endMs = cycleMs; endMs < chaosMs; endMs += cycleMs) {
    const own = random.fork(`faults-${endMs}`);
    for (const kind of own.shuffle(kinds).slice(0, own.pick([0, 1, 1, 1, 2]))) {
      const atMs = own.between(endMs - silenceMs + SETTLED_MS, endMs);
      const lastsMs = own.chance(0.5)
        ? own.between(1, SHORT_MS_MAX)
        : endMs - atMs + own.between(1, OUTLASTING_MS_MAX);
      faults.push({
        id: `${kind}-${faults.length + 1}`,
        kind,
        atMs,
        lastsMs,
        choice: (own.u32() & ~SILENT_CRASH) >>> 0,
      });
    }
  }
  return { config, faults: faults.sort((a, b) => a.atMs - b.atMs) };
}

/** A client's pause from `nowMs` on. Time in a silence does not count, so the pause ends in a spell. */
export function pauseMsOf(
  { silenceMs, chaosMs }: Pick<RunConfig, "silenceMs" | "chaosMs">,
  nowMs: number,
  thinkMs: number,
): number {
  if (silenceMs === undefined || nowMs + thinkMs >= chaosMs) return thinkMs;
  const intoCycleMs = nowMs % (SPELL_MS + silenceMs);
  if (intoCycleMs + thinkMs < SPELL_MS) return thinkMs;
  return thinkMs + Math.min(silenceMs, SPELL_MS + silenceMs - intoCycleMs, chaosMs - nowMs);
}
