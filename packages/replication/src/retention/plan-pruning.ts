/*
 * Decides which snapshots of a dataset may go. One goes only if every rule lets it go, and nothing else needs it.
 */
import type { DatasetVersion, OptionChecks } from "@holdfast/environment";
import { checkFields, checkFunction, objectWith, wrongType } from "@holdfast/environment/stable";
import { sortVersions } from "../check-versions.ts";
import { checkTextList } from "../text-list.ts";
import type { KeepRule } from "./keep-rules.ts";
import { tellAges } from "./snapshot-ages.ts";

/** The versions of a dataset on one side, and the rules for keeping them. */
export interface PruningInput {
  /** All versions of the dataset on this side, in any order. Bookmarks are left alone. */
  readonly versions: readonly DatasetVersion[];
  /** The rules that keep snapshots. Without any rule, all snapshots are kept. */
  readonly rules: readonly KeepRule[];
  /** Returns true if the pruning job made this snapshot. Other snapshots are kept, and the rules do not count them. */
  readonly isOwn: (snapshot: DatasetVersion) => boolean;
  /** The guids of versions that must be kept: the base of the next transfer, and snapshots that were not transferred yet. */
  readonly protectedGuids: readonly string[];
}

/**
 * Why a snapshot is kept or destroyed:
 *
 * - `foreign`: the pruning job did not make it.
 * - `held`: it is held, so it can't be destroyed.
 * - `protected`: replication needs it.
 * - `future`: its timestamp is later than that of the newest snapshot, so its age is unknown.
 * - `no-rules`: there is no rule, so nothing is destroyed.
 * - `rule`: a rule keeps it.
 * - `newest`: ages are counted from it.
 * - `expired`: it is destroyed.
 */
export type PruningReason =
  | "foreign"
  | "held"
  | "protected"
  | "future"
  | "no-rules"
  | "rule"
  | "newest"
  | "expired";

/** The decision to keep or destroy one snapshot. */
export interface PruningDecision {
  readonly snapshot: DatasetVersion;
  readonly isKept: boolean;
  readonly reason: PruningReason;
  /** The first rule that keeps it, as it was written. */
  readonly rule?: string;
}

const checks: OptionChecks<PruningInput> = {
  // What a side says is checked apart: if it is wrong, that is no misuse of this call.
  versions: () => {},
  rules: (name, value) => {
    if (!Array.isArray(value)) throw wrongType(name, "a list of rules", value);
    value.forEach((rule, index) => objectWith("choose")(`${name}[${index}]`, rule));
  },
  isOwn: checkFunction,
  protectedGuids: checkTextList,
};

/**
 * Decides for each snapshot whether it stays, and why; from older to newer.
 *
 * Time is counted back from the newest snapshot: while none are made, none expire.
 *
 * @throws {@link ReplicationError} `ERR_HOLDFAST_REPLICATION_PEER` if the versions are inconsistent.
 */
export function planPruning(input: PruningInput): readonly PruningDecision[] {
  checkFields<PruningInput>("input", input, checks);
  const { rules, isOwn } = input;
  const snapshots = sortVersions("the versions", input.versions).filter(({ kind }) => kind === "snapshot");
  const protectedGuids = new Set(input.protectedGuids);
  const own = new Set(snapshots.filter((snapshot) => isOwn(snapshot)));
  const aged = tellAges([...own]);
  const withAge = new Set(aged.map(({ version }) => version));
  const newest = aged.at(-1)?.version;

  const ruleOf = new Map<DatasetVersion, string>();
  for (const { text, choose } of rules)
    for (const { version } of choose(aged)) ruleOf.getOrInsert(version, text);

  return snapshots.map((snapshot): PruningDecision => {
    const kept = (reason: PruningReason): PruningDecision => ({ snapshot, isKept: true, reason });
    if (!own.has(snapshot)) return kept("foreign");
    if (snapshot.isHeld === true) return kept("held");
    if (protectedGuids.has(snapshot.guid)) return kept("protected");
    if (!withAge.has(snapshot)) return kept("future");
    if (rules.length === 0) return kept("no-rules");
    const rule = ruleOf.get(snapshot);
    if (rule !== undefined) return { snapshot, isKept: true, reason: "rule", rule };
    if (snapshot === newest) return kept("newest");
    return { snapshot, isKept: false, reason: "expired" };
  });
}
