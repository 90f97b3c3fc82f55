/*
 * The safety rules that tests break, and the change of the source that breaks each.
 */
import { BACKUP_MUTATIONS } from "./backup-mutations.ts";
import { CACHE_MUTATIONS } from "./cache-mutations.ts";
import { ITEM_MUTATIONS } from "./item-mutations.ts";
import { LANE_MUTATIONS } from "./lane-mutations.ts";
import { LEVEL_MUTATIONS } from "./level-mutations.ts";
import { DAMAGE_MUTATIONS } from "./damage-mutations.ts";
import { DATASET_MUTATIONS } from "./dataset-mutations.ts";
import { DURABILITY_MUTATIONS } from "./durability-mutations.ts";
import { FENCE_MUTATIONS } from "./fence-mutations.ts";
import { FOLLOWING_MUTATIONS } from "./following-mutations.ts";
import { COLLECTION_MUTATIONS } from "./collection-mutations.ts";
import { QUERY_MUTATIONS } from "./query-mutations.ts";
import { COURTESY_MUTATIONS } from "./courtesy-mutations.ts";
import { DRAIN_MUTATIONS } from "./drain-mutations.ts";
import { LIVENESS_MUTATIONS } from "./liveness-mutations.ts";
import type { Mutation } from "./mutation.ts";
import { OBJECT_MUTATIONS } from "./object-mutations.ts";
import { ORDER_MUTATIONS } from "./order-mutations.ts";
import { OUTCOME_MUTATIONS } from "./outcome-mutations.ts";
import { PATIENCE_MUTATIONS } from "./patience-mutations.ts";
import { PRUNING_MUTATIONS } from "./pruning-mutations.ts";
import { RELEASE_MUTATIONS } from "./release-mutations.ts";
import { REMOTE_MUTATIONS } from "./remote-mutations.ts";
import { SCAN_MUTATIONS } from "./scan-mutations.ts";
import { SEGMENT_MUTATIONS } from "./segment-mutations.ts";
import { TRANSACTION_MUTATIONS } from "./transaction-mutations.ts";
import { UPKEEP_MUTATIONS } from "./upkeep-mutations.ts";
import { SERVED_MUTATIONS } from "./served-mutations.ts";
import { SNAPSHOT_MUTATIONS } from "./snapshot-mutations.ts";
import { LIFETIME_MUTATIONS } from "./lifetime-mutations.ts";
import { NAMED_LOCK_MUTATIONS } from "./named-lock-mutations.ts";
import { READ_CHECK_MUTATIONS } from "./read-check-mutations.ts";
import { TIME_MUTATIONS } from "./time-mutations.ts";
import { QUEUE_MUTATIONS } from "./queue-mutations.ts";
import { WATCH_MUTATIONS } from "./watch-mutations.ts";

/** All mutations, grouped by package. */
export const MUTATIONS: readonly Mutation[] = [
  ...NAMED_LOCK_MUTATIONS,
  ...SNAPSHOT_MUTATIONS,
  ...COLLECTION_MUTATIONS,
  ...RELEASE_MUTATIONS,
  ...QUERY_MUTATIONS,
  ...DRAIN_MUTATIONS,
  ...ORDER_MUTATIONS,
  ...OUTCOME_MUTATIONS,
  ...PRUNING_MUTATIONS,
  {
    rule: "splitter",
    omission: "a candidate does not back off from a term that another one announced",
    edits: [
      {
        file: "packages/quorum/src/election.ts",
        text: "if (isSet) return this.#lose();",
        replacement: "",
      },
    ],
  },
  {
    rule: "claim-read-back",
    omission: "a candidate does not check that its bid for a term still stands",
    edits: [
      {
        file: "packages/quorum/src/election.ts",
        text: "if (!isMine) return this.#lose();",
        replacement: "",
      },
    ],
  },
  {
    rule: "announcement-read-back",
    omission: "a candidate does not check that its announcement is on the device",
    edits: [
      {
        file: "packages/quorum/src/election.ts",
        text: 'if (yState.state === "pristine") return this.#swallowed();',
        replacement: "",
      },
      {
        file: "packages/quorum/src/election.ts",
        text: 'if (yState.state !== "mark") return this.#lose();',
        replacement: "",
      },
    ],
  },
  {
    rule: "adopt-from-the-top",
    omission: "a winner does not read the records of the term just below",
    edits: [
      {
        file: "packages/quorum/src/election.ts",
        text: "this.#nextId, this.#term - 1n)",
        replacement:
          "this.#nextId, this.#term - (this.#term - 1n > firstTerm(this.#config.region) ? 2n : 1n))",
      },
    ],
  },
  {
    rule: "adopt-from-both-copies",
    omission: "a winner reads only one copy of each record",
    edits: [
      {
        file: "packages/quorum/src/commit-record-search.ts",
        text: "{ top: this.#top, bottom: this.#bottom }",
        replacement: "{ top: this.#top, bottom: this.#bottom, copies: [0] }",
      },
    ],
  },
  {
    rule: "commit-check",
    omission: "a server does not look for a successor after it wrote its record",
    edits: [
      {
        file: "packages/quorum/src/commit.ts",
        text: "const isNamed = this.#seq > 1n;",
        replacement: "const isNamed = true;",
      },
      {
        file: "packages/quorum/src/commit.ts",
        text: 'this.#step = { type: "check", check };',
        replacement:
          'this.#step = { type: "check", check }; return this.#afterCheck([{ type: "confirmed" }]);',
      },
    ],
  },
  {
    rule: "one-record-half",
    omission: "records overwrite one place instead of alternating between two",
    edits: [
      {
        file: "packages/quorum/src/commit.ts",
        text: "[recordBlock(this.#use, term, 0) + half, recordBlock(this.#use, term, 1) + half]",
        replacement: "[recordBlock(this.#use, term, 0)]",
      },
    ],
  },
  {
    rule: "check-next-term-only",
    omission: "the check for a successor stops at a term that was only bid for",
    edits: [
      {
        file: "packages/quorum/src/check.ts",
        text: 'if (x.state === "pristine") return',
        replacement: "return",
      },
    ],
  },
  {
    rule: "seam-check",
    omission: "the check for a successor ends with the bank",
    edits: [
      {
        file: "packages/quorum/src/check.ts",
        text: "terms?.ready ?? lastTerm(region)",
        replacement: "lastTerm(useOf(withExtents(region, terms), term))",
      },
    ],
  },
  {
    rule: "slots-wait-for-winners",
    omission: "slots begin another lap although their winners may come back",
    edits: [
      {
        file: "packages/quorum/src/preparation.ts",
        text: ".filter(({ verdict }) => isFree(verdict))",
        replacement: "",
      },
    ],
  },
  {
    rule: "preparer-is-awaited",
    omission: "two servers prepare the same slots",
    edits: [
      {
        file: "packages/quorum/src/term-keeping.ts",
        text: "over.has(preparer)",
        replacement: "true",
      },
      {
        file: "packages/quorum/src/term-keeping.ts",
        text: "over.has(holder)",
        replacement: "true",
      },
    ],
  },
  {
    rule: "check-enters-extent",
    omission: "the check for a successor ends with the bank once an extent is ready",
    edits: [
      {
        file: "packages/quorum/src/check.ts",
        text: "terms?.ready ?? lastTerm(region)",
        replacement:
          "withExtents(region, terms) === region ? (terms?.ready ?? lastTerm(region)) : lastTerm(useOf(withExtents(region, terms), term))",
      },
    ],
  },
  {
    rule: "extent-is-written",
    omission: "an extent is ready although its slots were never written",
    edits: [
      {
        file: "packages/quorum/src/term-move.ts",
        text: "runs: pristineRuns(area, start),",
        replacement: "runs: [],",
      },
    ],
  },
  {
    rule: "session-dedupe",
    omission: "after a reconnect a server takes requests again that it did not acknowledge",
    edits: [
      {
        file: "packages/net-reliable/src/session.ts",
        text: "connected(peerReceivedSeq: number): void {",
        replacement:
          "connected(peerReceivedSeq: number): void { if (peerReceivedSeq === undefined) { this.#receivedSeq = this.#acknowledgingSeq; return; }",
      },
      {
        file: "packages/net-reliable/src/server-machine.ts",
        text: "peer.session.connected(",
        replacement: "if (isResumed) peer.session.connected(); peer.session.connected(",
      },
    ],
  },
  {
    rule: "invalidate-before-commit",
    omission: "a lock is given back before its dirty items are recorded",
    edits: [
      {
        file: "packages/lock-client/src/lock-client.ts",
        text: "lock.flushingTo = to;",
        replacement: "this.#lower(lock, to); this.#answerDemands(lock, effects); lock.flushingTo = to;",
      },
    ],
  },
  {
    rule: "metadata-outside-grant",
    omission: "a server reuses metadata blocks it was not granted",
    edits: [
      {
        file: "packages/alloc-extent/src/metadata-grant.ts",
        text: "this.#grants.add(extent);",
        replacement: "this.#grants.add(extent); return this.#available.add(extent);",
      },
    ],
  },
  {
    rule: "freed-nodes-wait",
    omission: "a node's block is used again before the commit that drops the node is recorded",
    edits: [
      {
        file: "packages/alloc-extent/src/metadata-grant.ts",
        text: '"is freed twice");',
        replacement: '"is freed twice"); this.#available.add(extent); return true;',
      },
    ],
  },
  ...ITEM_MUTATIONS,
  ...LEVEL_MUTATIONS,
  ...SEGMENT_MUTATIONS,
  ...DURABILITY_MUTATIONS,
  ...LANE_MUTATIONS,
  ...UPKEEP_MUTATIONS,
  {
    rule: "journal-check",
    omission: "a member acknowledges without looking whether it was evicted",
    edits: [
      {
        file: "packages/item-store/src/writing/group-commit.ts",
        text: "handled(this.#check(checkBefore()))",
        replacement: "DONE",
      },
    ],
  },
  ...SERVED_MUTATIONS,
  ...FOLLOWING_MUTATIONS,
  ...WATCH_MUTATIONS,
  ...QUEUE_MUTATIONS,
  {
    rule: "answer-before-commit",
    omission: "the server answers before the record of the effect is committed",
    edits: [
      {
        file: "packages/server/src/commits/committer.ts",
        text: "await this.#nextCommit();\n    return value;",
        replacement: "this.#nextCommit().catch(() => {}); return value;",
      },
    ],
  },
  {
    rule: "quarantine",
    omission: "the blocks of members that are gone without farewell are free at once",
    edits: [
      {
        file: "packages/server/src/commits/volume-trees.ts",
        text: "await this.#trees.quarantine.put(",
        replacement: "if (owner !== NOBODY) return this.free.add(extent); await this.#trees.quarantine.put(",
      },
    ],
  },
  {
    rule: "retain-reached-nodes",
    omission: "a dead server's nodes are released although trees still reach them",
    edits: [
      {
        file: "packages/server/src/commits/volume-trees.ts",
        text: "const blocks: bigint[] = [];",
        replacement: "const blocks: bigint[] = []; return blocks;",
      },
    ],
  },
  {
    rule: "locks-wait-for-recovery",
    omission: "a new server grants locks before the members have reported theirs",
    edits: [
      {
        file: "packages/server/src/membership/membership.ts",
        text: "opened([...members.keys()])",
        replacement: "opened([])",
      },
    ],
  },
  {
    rule: "eviction-waits-for-lease",
    omission: "a silent member is evicted at once, while its lease runs",
    edits: [
      {
        file: "packages/server/src/membership/roster.ts",
        text: "(rid, this.#timeoutMsOf(rid))",
        replacement: "(rid, 1)",
      },
      {
        file: "packages/server/src/membership/grace-period.ts",
        text: "this.#ownEndMs(rid) <= dueMs",
        replacement: "true",
      },
      {
        file: "packages/server/src/membership/grace-period.ts",
        text: "clock.now() + timing.recoveryMs",
        replacement: "clock.now() + 1",
      },
      {
        file: "packages/server/src/membership/grace-period.ts",
        text: "this.#endMs > dueMs",
        replacement: "false",
      },
    ],
  },
  ...READ_CHECK_MUTATIONS,
  ...TIME_MUTATIONS,
  ...COURTESY_MUTATIONS,
  ...LIFETIME_MUTATIONS,
  ...TRANSACTION_MUTATIONS,
  ...SCAN_MUTATIONS,
  ...REMOTE_MUTATIONS,
  ...DAMAGE_MUTATIONS,
  {
    rule: "mark-before-replay",
    omission: "a journal is replayed before its member is marked as evicted",
    edits: [
      {
        file: "packages/server/src/membership/evictions.ts",
        text: "if (record === undefined || record.isEvicted) return false;",
        replacement: "return record !== undefined && !record.isEvicted;",
      },
    ],
  },
  {
    rule: "replay-every-epoch",
    omission: "the oldest epoch of a dead member's journal is not replayed",
    edits: [
      {
        file: "packages/server/src/membership/evictions.ts",
        text: "sinceEpoch: record.journalEpoch",
        replacement: "sinceEpoch: record.journalEpoch + 1n",
      },
    ],
  },
  {
    rule: "evidence-before-release",
    omission: "the blocks of a dead member are free at once, whatever it may still write",
    edits: [
      {
        file: "packages/server/src/membership/fencing/fencing.ts",
        text: "await isProvenGone(processes, process, { rid, process: owner.process })",
        replacement: "true",
      },
    ],
  },
  {
    rule: "superseded-term-waits",
    omission: "a member acknowledges although a later term was announced than the one that counts it in",
    edits: [
      {
        file: "packages/member/src/guards/commit-check.ts",
        text: "if (isSuperseded)",
        replacement: "if (false)",
      },
    ],
  },
  {
    rule: "lease-ends",
    omission: "a member trusts its cached locks for ever",
    edits: [
      {
        file: "packages/member/src/link/lease.ts",
        text: "return now < this.#untilMs;",
        replacement: "return this.#untilMs > Number.NEGATIVE_INFINITY;",
      },
    ],
  },
  {
    rule: "own-lease-is-short",
    omission: "the server's own member trusts its locks as long as others do",
    edits: [
      {
        file: "packages/member/src/link/server-link.ts",
        text: "options.timing.ownLeaseMs",
        replacement: "options.timing.leaseMs",
      },
    ],
  },
  {
    rule: "shared-device",
    omission: "a member joins a server without proof that both use the same device",
    edits: [
      {
        file: "packages/member/src/link/server-link.ts",
        text: "findBeacon: options.findBeacon,",
        replacement: "",
      },
      {
        file: "packages/server/src/reign/server-role.ts",
        text: "leaveBeacon: () =>",
        replacement: "leaveBeacon: true ? undefined : () =>",
      },
    ],
  },
  ...BACKUP_MUTATIONS,
  ...DATASET_MUTATIONS,
  ...FENCE_MUTATIONS,
  ...LIVENESS_MUTATIONS,
  ...PATIENCE_MUTATIONS,
  ...OBJECT_MUTATIONS,
  ...CACHE_MUTATIONS,
];

/**
 * Returns the mutation that breaks a rule.
 *
 * @throws RangeError if there is none.
 */
export function mutationOf(rule: string): Mutation {
  const mutation = MUTATIONS.find((candidate) => candidate.rule === rule);
  if (mutation === undefined) throw new RangeError(`no mutation breaks a rule "${rule}"`);
  return mutation;
}
