/* What the long faults must have reached, and how volumes came back. */
import type { CoveragePoint } from "./coverage-point.ts";

/** Points of liveness. */
export const LIVENESS_POINTS: readonly CoveragePoint[] = [
  rare("long-partition-full", "hosts fell into sides for longer than every time-out"),
  rare("long-partition-one-way", "links worked in one direction only for as long"),
  rare("long-partition-partial", "some hosts reached each other only through others for as long"),
  rare("server-stayed", "a voter left a server in place that it could not reach"),
  rare("slow-disk", "a disk was slow for a long time", ["fault slow-disk"]),
  rare("slow-disk-told", "a member warned of a slow disk"),
  rare("crashed-in-loop", "a member died again and again soon after it had opened the volume"),
  rare("election-held", "an election waited, since one server after the other had died at once"),
  rare("spares-used-up", "no spare was left for a server", ["open ERR_HOLDFAST_NO_SPARE"]),
  rare("quarantine-filled-volume", "unconfirmed deaths left no room for a member", [
    "open ERR_HOLDFAST_SPACE_QUARANTINED",
  ]),
  rare("fenced-by-operator", "an operator confirmed the end of all absent members", ["command fence-absent"]),
  rare("served-by-itself", "after long faults every member wrote and read, and no command was run"),
  rare("served-after-command", "every member wrote and read after the commands that errors had printed"),
];

function rare(name: string, what: string, counters: readonly string[] = [name]): CoveragePoint {
  return { name, frequency: "rare", what, counters };
}
