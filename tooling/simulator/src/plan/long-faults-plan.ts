/*
 * A run that is about liveness: long faults, one after the other, on a small volume. Its load is light, since its time is long.
 */
import type { RandomStream } from "../world/random-stream.ts";
import { drawFaults, type Fault } from "./draw-faults.ts";
import { type FaultKind, isLong, type LongFault } from "./fault-kinds.ts";
import { type ConfigWishes, type RunConfig, SMALL_MIB } from "./run-config.ts";

interface Wishes extends ConfigWishes {
  readonly faults?: readonly FaultKind[] | undefined;
}

/** Partitions have the most variants. */
const KINDS: readonly LongFault[] = [
  "long-partition",
  "long-partition",
  "long-partition",
  "slow-disk",
  "crash-loop",
  "server-crash-loop",
];

/** How long a fault lasts at least, in milliseconds; at most half as long again. */
const LASTS_MS: Readonly<Record<LongFault, number>> = {
  // Longer than a server remembers a session.
  "long-partition": 32_000,
  "slow-disk": 20_000,
  // Enough deaths to fill the volume.
  "crash-loop": 16_000,
  // Longer than elections are held for the last spares.
  "server-crash-loop": 45_000,
};

const SECOND_FAULT_SHARE = 0.25;

/** In the other runs an agent confirms each end. */
const UNCONFIRMED_SHARE = 0.7;

/** Before each fault: the members open the volume and write. */
const CALM_MS = 1500;

const THINK_MS_MAX = 600;

/** Reshapes the run that a seed has drawn. */
export function aroundLongFaults(
  drawn: RunConfig,
  random: RandomStream,
  wishes: Wishes,
): { readonly config: RunConfig; readonly faults: readonly Fault[] } {
  const long = inSequence(wishes.faults?.filter(isLong) ?? drawKinds(random.fork("kinds")), random, wishes);
  const chaosMs = Math.max(...long.map(({ atMs, lastsMs }) => atMs + lastsMs));
  const isUnconfirmed = random.fork("unconfirmed").chance(UNCONFIRMED_SHARE);
  const config: RunConfig = {
    ...drawn,
    volume: { ...drawn.volume, sizeMiB: SMALL_MIB, isAged: false, isFenced: !isUnconfirmed },
    device: { ...drawn.device, isLocal: !isUnconfirmed },
    contenderCount: 0,
    lockerCount: 0,
    isWatched: false,
    load: { ...drawn.load, clientCount: 3, visitorCount: 0, scanShare: 0, thinkMaxMs: THINK_MS_MAX },
    sessions: { ...drawn.sessions, callerCount: 0 },
    damage: "none",
    chaosMs,
  };
  const kinds = wishes.faults?.filter((kind) => !isLong(kind)) ?? [];
  const short = drawFaults(random.fork("short"), { chaosMs, damage: "none", kinds });
  return { config, faults: [...long, ...short].sort((a, b) => a.atMs - b.atMs) };
}

function drawKinds(random: RandomStream): readonly LongFault[] {
  return random.shuffle(KINDS).slice(0, random.chance(SECOND_FAULT_SHARE) ? 2 : 1);
}

function inSequence(kinds: readonly LongFault[], random: RandomStream, { chaosMs }: Wishes): Fault[] {
  let endMs = 0;
  return kinds.map((kind, index) => {
    const id = `${kind}-${index + 1}`;
    const own = random.fork(id);
    const atMs = endMs + CALM_MS;
    const lastsMs = chaosMs ?? own.between(LASTS_MS[kind], 1.5 * LASTS_MS[kind]);
    endMs = atMs + lastsMs;
    return { id, kind, atMs, lastsMs, choice: own.u32() };
  });
}
