import type { Mutation } from "./mutation.ts";

const READ_CHECK = "packages/member/src/link/read-check.ts";

/** The rule that a read without a lease checks the volume (W27), broken. */
export const READ_CHECK_MUTATIONS: readonly Mutation[] = [
  {
    rule: "rare-read-checks",
    omission: "a read without a lease does not look at the volume",
    edits: [{ file: READ_CHECK, text: "this.#volume.run()", replacement: "DONE" }],
  },
  {
    rule: "read-check-ends-first",
    omission: "a read counts while its check still waits",
    edits: [
      {
        file: READ_CHECK,
        text: "if (this.#isWaiting || !this.#volume.isCheap()) return false;",
        replacement: "if (this.#isWaiting || !this.#volume.isCheap()) return this.#isWaiting;",
      },
    ],
  },
  {
    rule: "check-sees-evictions",
    omission: "a check passes although the record counts evictions that the member does not know",
    edits: [
      {
        file: "packages/member/src/guards/commit-check.ts",
        text: "generation === link.evictGeneration",
        replacement: "true",
      },
    ],
  },
  {
    rule: "shared-check-follows",
    omission: "reads that share one check count without it",
    edits: [
      {
        file: "packages/member/src/link/lease.ts",
        text: "result !== undefined && this.isValid",
        replacement: "true",
      },
    ],
  },
];
