/*
 * A run in which something is slow for a long time, and nothing is dead. Its load is light, since its time is long.
 */
import type { RandomStream } from "../world/random-stream.ts";
import { drawFaults, type Fault } from "./draw-faults.ts";
import { type FaultKind, isSlowness, type SlownessFault } from "./fault-kinds.ts";
import { type RunConfig, USUAL_MIB } from "./run-config.ts";

/** The shortest and the longest time of a fault, in milliseconds. */
const LASTS_MS: Readonly<Record<SlownessFault, readonly [number, number]>> = {
  starvation: [20_000, 25_000],
  // docs/hosts/ceph.md promises named locks 20 s.
  "disk-standstill": [3000, 20_000],
  "hung-path": [16_000, 20_000],
  "hung-side": [8000, 35_000],
};

/** Before the first fault, the members open the volume and take their locks. Behind each, late consequences show. */
const CALM_MS = 1500;

const THINK_MS_MAX = 1000;

/** Short faults are sparser than in other runs, by this factor. Otherwise no server would see a long one from its start to its end. */
const SHORT_FAULTS_THINNING = 8;

/** Reshapes the run that a seed has drawn. */
export function aroundSlowness(
  drawn: RunConfig,
  random: RandomStream,
  wishes: { readonly faults: readonly FaultKind[]; readonly chaosMs?: number | undefined },
): { readonly config: RunConfig; readonly faults: readonly Fault[] } {
  let chaosMs = CALM_MS;
  const slow = wishes.faults.filter(isSlowness).map((kind, index): Fault => {
    const id = `${kind}-${index + 1}`;
    const own = random.fork(id);
    const [atMs, lastsMs] = [chaosMs, wishes.chaosMs ?? own.between(...LASTS_MS[kind])];
    chaosMs += lastsMs + CALM_MS;
    return { id, kind, atMs, lastsMs, choice: own.u32() };
  });
  const needsHosts = slow.some(({ kind }) => kind === "hung-path" || kind === "hung-side");
  const isOneHost = !needsHosts && random.fork("one-host").chance(0.5);
  const config: RunConfig = {
    ...drawn,
    isOneHost,
    isCalm: true,
    // Where a host's disk hangs, any other one must be able to serve.
    voterCount: needsHosts ? drawn.hostCount : drawn.voterCount,
    volume: {
      ...drawn.volume,
      sizeMiB: USUAL_MIB,
      termsMax: 256,
      isAged: false,
      isRenewed: false,
      // An agent would end the holders of locks whom the run is about.
      isFenced: false,
      votes: needsHosts ? 1 : drawn.volume.votes,
    },
    hasMixedTimes: false,
    contenderCount: 0,
    lockerCount: 0,
    isWatched: false,
    load: { ...drawn.load, clientCount: 3, scanShare: 0, thinkMaxMs: THINK_MS_MAX },
    sessions: { ...drawn.sessions, callerCount: 0 },
    damage: "none",
    chaosMs,
  };
  const kinds = wishes.faults.filter((kind) => !isSlowness(kind));
  const short = drawFaults(random.fork("short"), { chaosMs, damage: "none", kinds }).filter(
    ({ choice }) => (choice >>> 24) % SHORT_FAULTS_THINNING === 0,
  );
  return { config, faults: [...slow, ...short].sort((a, b) => a.atMs - b.atMs) };
}
