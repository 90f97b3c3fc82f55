/* The safety rules of following (docs/internals/protocols/served-ranges.md), and the change that breaks each. */
import type { Edit, Mutation } from "./mutation.ts";

const STORE = "packages/item-store/src";
const SHARING = "packages/sharing/src";
const FOLLOWING = `${SHARING}/following`;
const PUBLISH = "if (this.#failure === undefined) this.#options.publish?.(group);";
const NO_TEXT_LOOK: Edit = {
  file: `${FOLLOWING}/following.ts`,
  text: " || !this.readFile() || ",
  replacement: " || ",
};

/** The mutations of following. */
export const FOLLOWING_MUTATIONS: readonly Mutation[] = [
  {
    rule: "feed-after-check",
    omission: "a write enters the feed before its check, so followers read what no replay finds",
    edits: [
      {
        file: `${STORE}/writing/group-commit.ts`,
        text: "return after(this.#options.checkCommitted(),",
        replacement: "this.#options.publish?.(this.#group); return after(this.#options.checkCommitted(),",
      },
    ],
  },
  {
    rule: "feed-before-answer",
    omission: "a write is answered before it is in the feed",
    edits: [
      {
        file: `${STORE}/writing/group-commit.ts`,
        namesFrom: `${STORE}/flushing/memtables.ts`,
        text: PUBLISH,
        replacement:
          "this.#options.clock.at(this.#options.clock.now() + 20, () => this.#options.publish?.(group));",
      },
    ],
  },
  {
    rule: "read-needs-look",
    omission: "a follower reads what an earlier look has found",
    edits: [
      { file: `${FOLLOWING}/following.ts`, text: "if (!this.readFile()) return undefined;", replacement: "" },
      {
        file: `${FOLLOWING}/follower.ts`,
        text: "following?.readFile() === true",
        replacement: "following !== undefined",
      },
      { file: `${FOLLOWING}/following.ts`, text: "await this.look(signal)", replacement: "true" },
      NO_TEXT_LOOK,
    ],
  },
  {
    rule: "text-needs-look",
    omission: "a follower answers a cached text without a look",
    edits: [NO_TEXT_LOOK],
  },
  {
    rule: "text-after-look",
    omission: "a follower answers the value that it had cached before its look",
    edits: [
      { file: `${FOLLOWING}/following.ts`, text: "this.#reader.position === position", replacement: "true" },
    ],
  },
  {
    rule: "followed-read-needs-lease",
    omission: "a follower goes on reading after its lease has ended",
    edits: [
      { file: `${FOLLOWING}/following.ts`, text: " && this.#sources.ports.lease.isValid", replacement: "" },
    ],
  },
  {
    rule: "end-before-lock",
    omission: "the server gives up a lock without telling its followers",
    edits: [
      {
        file: `${SHARING}/store/item-store.ts`,
        text: "this.#parts.publisher.revoked(range);",
        replacement: "",
      },
    ],
  },
  {
    rule: "dataset-ends-with-span",
    omission: "the server lets another member write in a dataset that its followers read whole",
    edits: [
      {
        file: `${SHARING}/store/item-store.ts`,
        text: "this.#parts.publisher.revoked(lock);",
        replacement: "",
      },
    ],
  },
  {
    rule: "dataset-ends-its-ranges",
    omission: "a follower goes on reading a whole dataset after its end in the feed",
    edits: [
      {
        file: `${FOLLOWING}/overlay.ts`,
        text: "this.#endWhole(familyNameOf(spanned.start))",
        replacement: "undefined",
      },
    ],
  },
  {
    rule: "report-ends-following",
    omission: "a member goes on following a server after it has reported to the next",
    edits: [
      { file: `${SHARING}/store/item-store.ts`, text: "this.#parts.follower.stop();", replacement: "" },
    ],
  },
  {
    rule: "file-is-emptied",
    omission: "a file that is not written any more keeps its mark",
    edits: [{ file: `${FOLLOWING}/feed.ts`, text: "file?.discard();", replacement: "" }],
  },
  {
    rule: "start-flushes",
    omission: "a follower begins without the writes that are in no manifest and not in its feed",
    edits: [
      {
        file: `${FOLLOWING}/publisher.ts`,
        text: "this.#sources.memtables.flushRange(range)",
        replacement: "range",
      },
    ],
  },
  {
    rule: "range-awaits-manifest",
    omission: "a range counts again before the manifest has what other members wrote meanwhile",
    edits: [
      {
        file: `${FOLLOWING}/overlay.ts`,
        text: "this.#due.push({ version: this.#version, step });",
        replacement: "step();",
      },
    ],
  },
  {
    rule: "followers-await-overdue",
    omission: "followers do not learn of commits that depend on a lifetime",
    edits: [
      { file: `${STORE}/lifetimes/deadlines.ts`, text: "this.#sources.onDue?.(firstMs);", replacement: "" },
    ],
  },
  {
    rule: "only-the-mark-ends",
    omission: "a follower takes torn or overwritten bytes for the end of the feed",
    edits: [
      {
        file: `${FOLLOWING}/feed-reader.ts`,
        text: 'if (found === "mark")',
        replacement: 'if (found === "mark" || found === "torn")',
      },
    ],
  },
  {
    rule: "moment-without-own-writes",
    omission: "a moment has a write of its own member that came after the look",
    edits: [
      {
        file: `${SHARING}/scans/followed-read-view.ts`,
        text: "return hasWritten ||",
        replacement: "return false ||",
      },
    ],
  },
];
