/* What runs with `--rest` must have reached. */
import type { CoveragePoint } from "./coverage-point.ts";

/** They replace the usual points. */
export const REST_POINTS: readonly CoveragePoint[] = [
  common("second-at-rest", "several running members sent and wrote nothing for a second"),
  common("server-paused-at-rest", "the server was paused after such a second"),
  common("member-paused-at-rest", "another member was paused after such a second"),
  common("server-dead-at-rest", "the server ended after such a second"),
  common("member-dead-at-rest", "another member ended after such a second"),
  common("read-checked", "a read without a lease passed the check of the volume"),
  common("read-leased", "a read had a lease, and needed no check"),
  common("rest-evicted", "a paused member learnt of its eviction", ["error ERR_HOLDFAST_EVICTED"]),
  common("rest-locked", "a named lock was held and released", ["named lock released"]),
  common("rest-watched", "a watcher got a change", ["watch change seen"]),
];

function common(name: string, what: string, counters: readonly string[] = [name]): CoveragePoint {
  return { name, frequency: "common", what, counters };
}
