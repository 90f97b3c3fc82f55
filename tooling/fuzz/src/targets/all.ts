import { RelayedReply, RelayedRequest } from "@holdfast/lock-protocol";
import type { FuzzTarget } from "../target.ts";
import { backupTargets } from "./backups.ts";
import { blockTargets } from "./blocks.ts";
import { clientTargets } from "./client-calls.ts";
import { continuousBackupTargets } from "./continuous-backups.ts";
import { datasetTargets } from "./datasets.ts";
import { family } from "./family.ts";
import { journalTargets } from "./journals.ts";
import { laneTargets } from "./lane.ts";
import { nbdTargets } from "./nbd.ts";
import { extentTargets } from "./object-extents.ts";
import { objectTargets } from "./objects.ts";
import { replicaStreamTargets } from "./replica-streams.ts";
import { segmentTargets } from "./segments.ts";
import { sessionTargets } from "./sessions.ts";
import { streamTargets } from "./streams.ts";
import { structTargets } from "./structs.ts";

/** All targets. The README lists the parsers that have none. */
export async function makeTargets(): Promise<readonly FuzzTarget[]> {
  return [
    ...(await blockTargets()),
    ...structTargets(),
    ...sessionTargets(),
    ...laneTargets(),
    family("relayed named locks", [RelayedRequest, RelayedReply]),
    ...(await streamTargets()),
    ...nbdTargets(),
    ...journalTargets(),
    ...(await segmentTargets()),
    ...datasetTargets(),
    ...replicaStreamTargets(),
    ...backupTargets(),
    ...(await continuousBackupTargets()),
    ...objectTargets(),
    ...(await extentTargets()),
    ...(await clientTargets()),
  ];
}
