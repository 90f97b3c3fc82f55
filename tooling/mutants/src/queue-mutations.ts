/* The safety rules of procedures and queues (docs/internals/protocols/queues.md), and the change that breaks each. */
import type { Mutation } from "./mutation.ts";

const QUEUE = "packages/job-queue/src";
const SHARING = "packages/sharing/src";
const EXECUTOR = `${SHARING}/served/procedure-executor.ts`;

/** The mutations of queues. */
export const QUEUE_MUTATIONS: readonly Mutation[] = [
  {
    rule: "procedure-has-slot",
    omission: "a request that must take effect once leaves no trace of its execution",
    edits: [
      { file: EXECUTOR, text: "slot !== undefined && result.isRepeatable !== true", replacement: "false" },
    ],
  },
  {
    rule: "procedure-validated",
    omission: "a round commits the writes of a procedure whatever has become of its reads",
    edits: [
      {
        file: EXECUTOR,
        text: "admit({ caller, reads, writes,",
        replacement: "admit({ caller, reads: [], writes,",
      },
    ],
  },
  {
    rule: "enclosed-in-commit",
    omission: "the server commits a transaction without the writes of its enclosed requests",
    edits: [
      { file: `${SHARING}/served/executor.ts`, text: "writes.concat(more.writes)", replacement: "writes" },
    ],
  },
  {
    rule: "enclosed-validated",
    omission: "a round commits the writes of enclosed requests whatever has become of their reads",
    edits: [
      { file: `${SHARING}/served/executor.ts`, text: "reads.concat(more.reads)", replacement: "reads" },
    ],
  },
  {
    rule: "enclosed-not-skipped",
    omission: "nothing stops a server that does not know enclosed requests",
    edits: [
      { file: `${SHARING}/routing/shipping.ts`, text: "enclosed?.[0] === undefined", replacement: "true" },
    ],
  },
  {
    rule: "cancel-ends-active",
    omission: "a cancel leaves a running job with its worker",
    edits: [
      {
        file: `${QUEUE}/changes.ts`,
        text: "await this.#delete(job, state);\n    const event",
        replacement: 'if (state !== "active") await this.#delete(job, state);\n    const event',
      },
    ],
  },
  {
    rule: "writes-wake",
    omission: "the server wakes no member, whatever is written",
    edits: [
      {
        file: `${SHARING}/served/sleepers.ts`,
        text: "sleeper.woken.add(datasetOf(key));",
        replacement: "",
      },
    ],
  },
  {
    rule: "queue-concurrency",
    omission: "workers take jobs however many are active",
    edits: [{ file: `${QUEUE}/limits.ts`, text: "concurrency - activeCount", replacement: "Infinity" }],
  },
  {
    rule: "queue-rate",
    omission: "workers take jobs however many have begun in the window",
    edits: [{ file: `${QUEUE}/limits.ts`, text: "rate.max - usedCountOf(rate)", replacement: "Infinity" }],
  },
  {
    rule: "rate-counts-from-start",
    omission: "a job's window in the rate limit starts before its handler",
    edits: [{ file: `${QUEUE}/step.ts`, text: "Math.min(unbegunCount, kept.length)", replacement: "0" }],
  },
  {
    rule: "rate-counts-reclaimed",
    omission: "the jobs of a dead worker hold their places in the rate limit for ever",
    edits: [{ file: `${QUEUE}/step.ts`, text: "work.throttle.begun(request.worker, 0);", replacement: "" }],
  },
  {
    rule: "handler-holds-queue",
    omission: "workers take jobs although a handler has asked the queue to wait",
    edits: [{ file: `${QUEUE}/limits.ts`, text: "if (hold !== undefined) return 0;", replacement: "" }],
  },
  {
    rule: "kept-leave-by-count",
    omission: "later jobs displace no kept job",
    edits: [{ file: `${QUEUE}/retention.ts`, text: "if (count !== undefined)", replacement: "if (false)" }],
  },
  {
    rule: "kept-leave-when-idle",
    omission: "no worker learns when the next kept job must leave",
    edits: [
      { file: `${QUEUE}/retention.ts`, text: "numberIn(kept.from.time) - nowMs", replacement: "undefined" },
    ],
  },
  {
    rule: "result-leaves-with-job",
    omission: "the result of a job stays when the job leaves",
    edits: [
      { file: `${QUEUE}/retention.ts`, text: "this.#items.delete(resultKey(id))", replacement: "undefined" },
    ],
  },
  {
    rule: "outcome-outlasts-job",
    omission: "a job that leaves at once takes its outcome along",
    edits: [{ file: `${QUEUE}/retention.ts`, text: "if (leftMs > 0)", replacement: "if (false)" }],
  },
  {
    rule: "follower-sees-ended",
    omission: "a waiter is not told that its job has ended already",
    edits: [{ file: `${QUEUE}/follow.ts`, text: "if (job.ending !== undefined)", replacement: "if (false)" }],
  },
  {
    rule: "follow-begins-events",
    omission: "steps write no events although the queue is followed",
    edits: [
      {
        file: `${QUEUE}/follow.ts`,
        text: "head.isFollowed = true",
        replacement: "head.isFollowed = undefined",
      },
    ],
  },
  {
    rule: "progress-needs-claim",
    omission: "progress counts although its worker has lost the job",
    edits: [{ file: `${QUEUE}/step.ts`, text: "held.has(key)) ?? []", replacement: "true) ?? []" }],
  },
  {
    rule: "progress-counts-once",
    omission: "a repeated step reports its progress again",
    edits: [
      {
        file: `${QUEUE}/step.ts`,
        text: "const progress = isRepeated",
        replacement: "const progress = false",
      },
    ],
  },
  {
    rule: "data-needs-claim",
    omission: "a handler changes the data of a job that it has lost",
    edits: [
      { file: `${QUEUE}/changes.ts`, text: "roster?.keys.includes(key) === true", replacement: "true" },
    ],
  },
  {
    rule: "tick-skips-unfinished",
    omission: "a schedule adds a job although it should wait for the last one",
    edits: [{ file: `${QUEUE}/schedules.ts`, text: "last.ending === undefined", replacement: "false" }],
  },
];
