/*
 * Safety rules that a run can break on purpose. Runs with one of them broken must find a violation, or the checks
 * prove nothing.
 */
import type { Sweep } from "../objects/crash-sweep.ts";

/** A rule that can be broken. */
export interface BreakableRule {
  /** Its name in `@holdfast/mutants`. */
  readonly name: string;
  /** Arguments of `simulate` that aim the faults at this rule, if the default faults rarely reach it. */
  readonly aim?: readonly string[];
  /** The crashes that show it, if seeds rarely do. */
  readonly sweep?: Sweep;
}

/** The rules whose absence the simulator notices. */
export const BREAKABLE_RULES: readonly BreakableRule[] = [
  { name: "commit-check" },
  { name: "check-next-term-only", aim: ["--faults", "stumbling-election"] },
  { name: "splitter" },
  { name: "page-cache-verified" },
  { name: "answer-before-commit" },
  { name: "one-record-half", aim: ["--faults", "power-loss-at-write,crash-at-write"] },
  { name: "metadata-outside-grant" },
  { name: "evidence-before-release" },
  { name: "retain-reached-nodes" },
  { name: "journal-check", aim: ["--faults", "hold-member"] },
  { name: "superseded-term-waits", aim: ["--faults", "hold-member", "--chaos", "8000"] },
  { name: "check-after-write", aim: ["--faults", "hold-member"] },
  { name: "tails-in-memtables" },
  { name: "tails-in-merges" },
  { name: "session-dedupe" },
  { name: "invalidate-before-commit" },
  { name: "claim-read-back" },
  { name: "announcement-read-back", aim: ["--faults", "lost-write,cut-off-server"] },
  { name: "adopt-from-the-top" },
  { name: "adopt-from-both-copies", aim: ["--faults", "crash-at-write,power-loss-at-write"] },
  { name: "lease-ends", aim: ["--faults", "outlast-lease", "--chaos", "8000"] },
  { name: "eviction-waits-for-lease", aim: ["--faults", "outlast-lease", "--chaos", "8000"] },
  { name: "own-lease-is-short", aim: ["--faults", "outlast-lease", "--chaos", "8000"] },
  { name: "slot-in-entry", aim: ["--faults", "stop-server-at-entry"] },
  { name: "one-term-per-operation", aim: ["--faults", "stop-server-at-entry"] },
  { name: "served-under-lock", aim: ["--faults", "wall-jump"] },
  { name: "shipped-reads-validated", aim: ["--faults", "wall-jump"] },
  { name: "writes-keep-order", aim: ["--faults", "wall-jump"] },
  { name: "conflict-ends-courtesy", aim: ["--chaos", "500"] },
  { name: "no-courtesy-when-wanted", aim: ["--faults", "ghost-writes,crash"] },
  { name: "parts-exclude-whole", aim: ["--faults", "wall-jump"] },
  { name: "part-bounds", aim: ["--faults", "wall-jump"] },
  { name: "part-is-flushed", aim: ["--faults", "wall-jump"] },
  { name: "names-exclude" },
  { name: "name-tokens-rise", aim: ["--faults", "cut-off-server", "--chaos", "8000"] },
  { name: "name-lease-lapses", aim: ["--faults", "outlast-lease", "--chaos", "8000"] },
  { name: "late-name-grant", aim: ["--faults", "pause", "--chaos", "8000"] },
  { name: "names-wait-for-reports", aim: ["--faults", "cut-off-server", "--chaos", "8000"] },
  { name: "name-lease-outlives-eviction", aim: ["--faults", "outlast-lease", "--chaos", "8000"] },
  { name: "name-deadlocks" },
  { name: "mark-before-replay" },
  { name: "replay-every-epoch" },
  { name: "quarantine" },
  { name: "destroy-shuts-gate" },
  { name: "read-confirms-dataset" },
  { name: "destroy-leaves-mark" },
  { name: "freed-nodes-wait" },
  { name: "locks-wait-for-recovery" },
  { name: "object-is-durable", aim: ["--objects", "store", "--faults", "wall-jump"] },
  { name: "record-awaits-writes", aim: ["--objects", "store", "--faults", "hold-writes"] },
  { name: "publish-awaits-writes", aim: ["--objects", "store", "--faults", "hold-writes"] },
  { name: "failed-put-awaits-writes", aim: ["--objects", "store", "--faults", "hold-writes"] },
  { name: "pieces-are-verified", aim: ["--objects", "store", "--faults", "wall-jump"] },
  { name: "record-revokes-grant", aim: ["--objects", "store", "--faults", "wall-jump"] },
  { name: "unnamed-is-marked", aim: ["--objects", "store", "--faults", "crash-server"] },
  { name: "put-tests-version", aim: ["--objects", "store", "--faults", "wall-jump"] },
  { name: "put-tests-absence", aim: ["--objects", "store", "--faults", "wall-jump"] },
  { name: "pins-keep-objects", aim: ["--objects", "store", "--faults", "wall-jump"] },
  { name: "freeing-awaits-pins", aim: ["--objects", "store", "--faults", "crash-server"] },
  { name: "pins-are-reported", aim: ["--objects", "store", "--faults", "crash-server"] },
  { name: "pins-end-with-member", aim: ["--objects", "store", "--faults", "crash"] },
  { name: "drafts-end-with-member", aim: ["--objects", "store", "--faults", "crash"] },
  { name: "failed-put-drops-draft", aim: ["--objects", "store", "--faults", "wall-jump"] },
  { name: "refused-blocks-return", aim: ["--objects", "store", "--faults", "wall-jump"] },
  { name: "dropping-is-resumed", aim: ["--objects", "store", "--faults", "crash-server"] },
  { name: "object-change-once", sweep: { seed: 1n, operation: "create", victim: "server", moment: "after" } },
  { name: "names-are-committed", aim: ["--objects", "store", "--faults", "cut-off-server,hold-server"] },
  { name: "fetches-are-shared", aim: ["--objects", "cache", "--faults", "wall-jump"] },
  { name: "claims-end", aim: ["--objects", "cache", "--faults", "crash"] },
  { name: "attempts-end", aim: ["--objects", "cache", "--faults", "wall-jump"] },
  { name: "loss-fails-nobody", aim: ["--objects", "cache", "--faults", "crash"] },
  { name: "passing-errors-pass", aim: ["--objects", "cache", "--faults", "wall-jump"] },
  { name: "versions-never-mix", aim: ["--objects", "cache", "--faults", "wall-jump"] },
  { name: "ranges-recorded-once", aim: ["--objects", "cache", "--faults", "pause,isolate-server"] },
  { name: "late-fetcher-returns-blocks", aim: ["--objects", "cache", "--faults", "pause,isolate-server"] },
  { name: "piece-matches-digest", aim: ["--objects", "cache", "--faults", "wall-jump"] },
  { name: "object-matches-digest", aim: ["--objects", "cache", "--faults", "wall-jump"] },
  { name: "eviction-frees", aim: ["--objects", "cache", "--faults", "wall-jump"] },
  { name: "caches-keep-limit", aim: ["--objects", "cache", "--faults", "wall-jump"] },
  { name: "damage-is-fetched-again", aim: ["--objects", "cache", "--faults", "wall-jump"] },
];
