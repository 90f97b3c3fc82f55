/*
 * A short run that is mainly about snapshots and copies, among dying members and servers. It leaves out what costs much and shows little
 * about them: damage may end the service, and a scan of live items takes the locks of all writers.
 */
import type { RandomStream } from "../world/random-stream.ts";
import { drawFaults, type Fault } from "./draw-faults.ts";
import { drawableKinds, type FaultKind } from "./fault-kinds.ts";
import { drawObjects, type ObjectLoadKind } from "./objects-config.ts";
import type { ConfigWishes, RunConfig } from "./run-config.ts";
import { drawSnapshots } from "./snapshots-config.ts";

interface Wishes extends ConfigWishes {
  readonly faults?: readonly FaultKind[] | undefined;
  readonly objects?: ObjectLoadKind | undefined;
}

/** Each strikes once in every run, beside the faults of so many drawn kinds. */
const DEATHS: readonly FaultKind[] = ["crash", "crash-server"];
const DRAWN_KINDS_COUNT = 3;

const DOWN_MS_MAX = 300;
const CHAOS_MS_MIN = 1500;
const CHAOS_MS_MAX = 3000;
const CONTENDED_SHARE = 0.1;

/** Reshapes the run that a seed has drawn. */
export function aroundSnapshots(
  drawn: RunConfig,
  random: RandomStream,
  wishes: Wishes,
): { readonly config: RunConfig; readonly faults: readonly Fault[] } {
  const chaosMs = wishes.chaosMs ?? random.fork("chaos").between(CHAOS_MS_MIN, CHAOS_MS_MAX);
  const config: RunConfig = {
    ...drawn,
    contenderCount: random.fork("contenders").chance(CONTENDED_SHARE) ? 2 : 0,
    lockerCount: 0,
    isWatched: false,
    load: { ...drawn.load, clientCount: 1, visitorCount: 0, scanShare: 0 },
    sessions: { ...drawn.sessions, callerCount: 0 },
    objects: drawObjects(random.fork("objects"), wishes.objects ?? "none"),
    snapshots: drawSnapshots(random.fork("snapshots"), "mainly"),
    damage: "none",
    chaosMs,
  };
  const kinds =
    wishes.faults ?? random.fork("kinds").shuffle(drawableKinds("none")).slice(0, DRAWN_KINDS_COUNT);
  const faults = drawFaults(random.fork("faults"), { chaosMs, damage: "none", kinds });
  if (wishes.faults !== undefined) return { config, faults };
  // The datasets get a past first: under faults little is written.
  const calmMs = chaosMs / 3;
  const deaths = DEATHS.map((kind) => {
    const own = random.fork(kind);
    return {
      id: kind,
      kind,
      atMs: Math.floor(own.range(calmMs, chaosMs)),
      lastsMs: own.between(1, DOWN_MS_MAX),
      choice: own.u32(),
    };
  });
  return {
    config,
    faults: [...faults.filter(({ atMs }) => atMs >= calmMs), ...deaths].sort((a, b) => a.atMs - b.atMs),
  };
}
