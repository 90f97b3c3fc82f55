/*
 * Checks what a side says of its datasets, before anything is decided by it.
 *
 * The other side may be a program of another version, or a broken one. A list that contradicts itself must not become a plan: each
 * check throws a ReplicationError with code ERR_HOLDFAST_REPLICATION_PEER, and nothing else, whatever it is given.
 */
import type { DatasetVersion, PartialReceive } from "@holdfast/environment";
import { described } from "@holdfast/environment/stable";
import { ReplicationError } from "./replication-error.ts";

/**
 * Checks that a value is a list of versions in which no two states have the same order number.
 * A guid may occur several times: a bookmark has the guid of its snapshot, and a copy of a snapshot has the guid of the original.
 *
 * @param name - What is checked, for the message: "the versions of tank/home".
 * @throws {@link ReplicationError} `ERR_HOLDFAST_REPLICATION_PEER`
 */
export function checkVersions(name: string, value: unknown): asserts value is readonly DatasetVersion[] {
  sortVersions(name, value);
}

/**
 * Checks that a value describes a partially received stream. Undefined means that there is none.
 *
 * @param name - What is checked, for the message.
 * @throws {@link ReplicationError} `ERR_HOLDFAST_REPLICATION_PEER`
 */
export function checkPartial(name: string, value: unknown): asserts value is PartialReceive | undefined {
  if (value === undefined) return;
  const fault = faultOf(value, partialFields);
  if (fault !== undefined) throw contradiction(name, fault);
}

/** The versions from older to newer, in a list of their own, after all checks of {@link checkVersions}. */
export function sortVersions(name: string, value: unknown): readonly DatasetVersion[] {
  if (!Array.isArray(value)) throw contradiction(name, { member: "", expected: "a list", value });
  const versions: DatasetVersion[] = [];
  // Not `map` or `forEach`: they pass over the gaps of a list.
  for (const version of value as readonly unknown[]) {
    const fault = faultOf(version, versionFields);
    if (fault !== undefined) throw contradiction(`${name}[${versions.length}]`, fault);
    versions.push(version as DatasetVersion);
  }
  versions.sort((a, b) => (a.order < b.order ? -1 : a.order > b.order ? 1 : 0));
  let previous: DatasetVersion | undefined;
  for (const version of versions) {
    if (previous?.order === version.order && previous.guid !== version.guid)
      throw new ReplicationError(
        "ERR_HOLDFAST_REPLICATION_PEER",
        `${name} has two states with order ${version.order}: ${described(previous.name)} and ${described(version.name)}`,
        { order: version.order },
      );
    previous = version;
  }
  return versions;
}

/** What is wrong with a value, or with one of its members. */
interface Fault {
  /** ".guid", or "" for the value itself. */
  readonly member: string;
  readonly expected: string;
  readonly value: unknown;
}

interface Field {
  readonly member: string;
  readonly expected: string;
  readonly isRight: (value: unknown) => boolean;
}

const nameField: Pick<Field, "expected" | "isRight"> = {
  expected: "text that is not empty",
  isRight: (value) => typeof value === "string" && value !== "",
};

const versionFields: readonly Field[] = [
  {
    member: "kind",
    expected: '"snapshot" or "bookmark"',
    isRight: (value) => value === "snapshot" || value === "bookmark",
  },
  { member: "guid", ...nameField },
  { member: "order", expected: "a bigint", isRight: (value) => typeof value === "bigint" },
  { member: "name", ...nameField },
  { member: "createdMs", expected: "a number", isRight: Number.isFinite },
  {
    member: "isHeld",
    expected: "true or false",
    isRight: (value) => value === undefined || typeof value === "boolean",
  },
];

const partialFields: readonly Field[] = [
  { member: "toGuid", ...nameField },
  {
    member: "fromGuid",
    expected: nameField.expected,
    isRight: (value) => value === undefined || nameField.isRight(value),
  },
  { member: "position", expected: "a string", isRight: (value) => typeof value === "string" },
];

/** The first fault, without a name yet: that would take longer to write than all the checks of a good version. */
function faultOf(value: unknown, fields: readonly Field[]): Fault | undefined {
  if (typeof value !== "object" || value === null || Array.isArray(value))
    return { member: "", expected: "an object", value };
  const members = value as Readonly<Record<string, unknown>>;
  for (const { member, expected, isRight } of fields)
    if (!isRight(members[member])) return { member: `.${member}`, expected, value: members[member] };
  return undefined;
}

function contradiction(name: string, { member, expected, value }: Fault): ReplicationError {
  return new ReplicationError(
    "ERR_HOLDFAST_REPLICATION_PEER",
    `${name}${member} must be ${expected}, not ${described(value)}`,
  );
}
