import type { Mutation } from "./mutation.ts";

const DATA = "packages/object-store/src/data";
const MEMBER = "packages/member/src/objects";
const SERVER = "packages/server/src/objects";

/** The rules of objects (docs/internals/protocols/objects.md). */
export const OBJECT_MUTATIONS: readonly Mutation[] = [
  {
    rule: "object-is-durable",
    omission: "an extent is recorded while its bytes are in a volatile cache",
    edits: [{ file: `${DATA}/object-writer.ts`, text: "isDurable: true", replacement: "isDurable: false" }],
  },
  {
    rule: "record-awaits-writes",
    omission: "an extent is recorded while its writes are under way",
    edits: [{ file: `${DATA}/object-writer.ts`, text: "await Promise.all(this.#writes);", replacement: "" }],
  },
  {
    rule: "publish-awaits-writes",
    omission: "an object gets its name while its last writes are under way",
    edits: [
      {
        file: `${DATA}/object-writer.ts`,
        text: "await this.#settled();\n      this.#check();",
        replacement: "await this.#recording; this.#check();",
      },
    ],
  },
  {
    rule: "failed-put-awaits-writes",
    omission: "a put that fails returns blocks while its writes are under way",
    edits: [
      {
        file: `${DATA}/object-writer.ts`,
        text: "await this.#settled();\n      if (this.#open",
        replacement: "await this.#recording; if (this.#open",
      },
    ],
  },
  {
    rule: "pieces-are-verified",
    omission: "a reader does not compare checksums",
    edits: [
      {
        file: `${DATA}/piece-reader.ts`,
        text: "checksum !== table",
        replacement: "false && checksum !== table",
      },
    ],
  },
  {
    rule: "record-revokes-grant",
    omission: "a writer keeps the blocks of a recorded extent",
    edits: [
      { file: `${SERVER}/recording.ts`, text: "await trees.members.revoke(rid, extent);", replacement: ";" },
    ],
  },
  {
    rule: "unnamed-is-marked",
    omission: "nothing records that an object without a name still has blocks",
    edits: [
      { file: `${SERVER}/tree/object-tree.ts`, text: "await this.dropped.add(head.id);", replacement: "" },
    ],
  },
  {
    rule: "put-tests-version",
    omission: "a conditional put replaces any version",
    edits: [{ file: `${SERVER}/naming.ts`, text: "checkVersion(old, request.ifVersion);", replacement: "" }],
  },
  {
    rule: "put-tests-absence",
    omission: "a put for an absent name replaces an object",
    edits: [{ file: `${SERVER}/naming.ts`, text: "request.ifAbsent &&", replacement: "false &&" }],
  },
  {
    rule: "pins-keep-objects",
    omission: "an object is freed under its reader",
    edits: [{ file: `${SERVER}/object-commits.ts`, text: "!this.#pins.has(object)", replacement: "true" }],
  },
  {
    rule: "freeing-awaits-pins",
    omission: "a new server frees objects before all members have reported their pins",
    edits: [{ file: `${SERVER}/object-commits.ts`, text: "this.#pins.isComplete", replacement: "true" }],
  },
  {
    rule: "pins-are-reported",
    omission: "a member does not tell a new server which objects it has open",
    edits: [{ file: `${MEMBER}/pins.ts`, text: "Array.from(this.#held,", replacement: "Array.from([]," }],
  },
  {
    rule: "pins-end-with-member",
    omission: "the pins of a dead member stay",
    edits: [
      { file: `${SERVER}/reader-service.ts`, text: "this.#objects.pins.removeMember(rid);", replacement: "" },
    ],
  },
  {
    rule: "drafts-end-with-member",
    omission: "the draft of a dead writer stays",
    edits: [{ file: `${SERVER}/reaper.ts`, text: "this.writers.has(owner)", replacement: "true" }],
  },
  {
    rule: "failed-put-drops-draft",
    omission: "a put that fails leaves its draft",
    edits: [{ file: `${MEMBER}/uploads.ts`, text: "client.abandon(draft)", replacement: "undefined" }],
  },
  {
    rule: "refused-blocks-return",
    omission: "a member forgets the blocks of a refused put",
    edits: [{ file: `${MEMBER}/uploads.ts`, text: "if (isUntaken)", replacement: "if (false)" }],
  },
  {
    rule: "dropping-is-resumed",
    omission: "a new server does not free what its predecessor dropped",
    edits: [{ file: `${SERVER}/reaper.ts`, text: "this.#takeUpDropped(change)", replacement: "false" }],
  },
  {
    rule: "object-change-once",
    omission: "an operation that is repeated at a new server takes effect again",
    edits: [
      {
        file: `${SERVER}/object-commits.ts`,
        text: "operations.once(rid, operation, change)",
        replacement: "committer.mutate(change)",
      },
    ],
  },
  {
    rule: "names-are-committed",
    omission: "a look-up is answered without a commit or a check",
    edits: [
      {
        file: `${SERVER}/objects.ts`,
        text: "readCommitted((trees) => look",
        replacement: "read((trees) => look",
      },
    ],
  },
];
