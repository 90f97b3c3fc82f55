/*
 * Decides what one dataset's receiver needs, from what both sides have: a pure function, which asks and changes nothing.
 *
 *   1. Versions are the same if their guids are, whatever their names. Orders of the two sides are never compared.
 *   2. A stream is built on a base that both have. Where the receiver can only go on from its newest snapshot, that one is the base, or
 *      there is none.
 *   3. Nothing of the receiver's is ever rolled back or destroyed, but the beginning of a stream that can't go on. Where a transfer would
 *      need more than that, the plan names the conflict and its versions, and people decide.
 *   4. Doing a plan, or a part of it, and planning again leads to "in-sync".
 */
import type { DatasetVersion, OptionChecks, PartialReceive, TransferStep } from "@holdfast/environment";
import { checkBoolean, checkFields, checkFunction, checkOptions, oneOf } from "@holdfast/environment/stable";
import { checkPartial, sortVersions } from "./check-versions.ts";
import { chainSteps } from "./transfer-steps.ts";

/** The versions of one dataset on both sides, and the replication policy. */
export interface PlanInput {
  /** All versions of the sender, in any order. */
  readonly sender: readonly DatasetVersion[];
  /** All versions of the receiver, in any order; undefined if it has no such dataset, or only a placeholder. */
  readonly receiver: readonly DatasetVersion[] | undefined;
  /** The beginning of a stream that the receiver has kept. */
  readonly partial?: PartialReceive | undefined;
  /** The snapshots of a first transfer: the newest chosen snapshot, or all chosen snapshots. "none" refuses a first transfer. */
  readonly initial: "newest" | "all" | "none";
  /** Whether `all` chosen snapshots are transferred, or only the newest (`none`). `none` also applies to first transfers. */
  readonly intermediate: "all" | "none";
  /** Chooses the snapshots to transfer; by default all. A snapshot that is not chosen may still be the base of a stream. */
  readonly isChosen?: ((version: DatasetVersion) => boolean) | undefined;
  /** True if a stream can only be built on the newest snapshot that the receiver has. */
  readonly baseIsNewest: boolean;
  /** True if both sides can take several versions in one stream: see {@link TransferStep.through}. */
  readonly ranges: boolean;
}

/** The replication plan for one dataset. Lists of versions go from older to newer. */
export type DatasetPlan =
  | {
      /** There is something to transfer: `steps`, in this order. */
      readonly state: "steps";
      /** At least one. */
      readonly steps: readonly TransferStep[];
      /** The sender's version that the first step is built on; undefined for a first transfer. */
      readonly base?: DatasetVersion | undefined;
      /** True if the receiver's partial receive cannot be resumed, and must be discarded before the first step. */
      readonly discardsPartial: boolean;
    }
  | {
      /** The receiver has all that it should have. */
      readonly state: "in-sync";
      /** The sender's newest version that the receiver has too: the next transfer will be built on it, so it must be kept. */
      readonly newest: DatasetVersion;
      /** True if the receiver's partial receive cannot be resumed, and is no longer needed. */
      readonly discardsPartial: boolean;
    }
  | {
      /** The receiver has no snapshots, and the sender has none to give. */
      readonly state: "nothing-to-send";
    }
  | {
      /** Both sides have changed independently since `common`. */
      readonly state: "diverged";
      /** The newest version that both have, as the receiver has it. */
      readonly common: DatasetVersion;
      /** The receiver's snapshots after it. */
      readonly receiverOnly: readonly DatasetVersion[];
      /** The sender's versions that would be transferred if the sides had not diverged. */
      readonly senderOnly: readonly DatasetVersion[];
    }
  | {
      /** The receiver has newer snapshots of its own, and the sender has nothing new. */
      readonly state: "receiver-ahead";
      /** The newest version that both have, as the receiver has it. */
      readonly common: DatasetVersion;
      /** The receiver's snapshots after it. */
      readonly receiverOnly: readonly DatasetVersion[];
    }
  | {
      /** Both have a past, but no state in common: these are different datasets, or the common ones were destroyed. */
      readonly state: "no-common";
      /** All snapshots of the receiver. */
      readonly receiverOnly: readonly DatasetVersion[];
      /** The chosen snapshots of the sender. */
      readonly senderOnly: readonly DatasetVersion[];
    }
  | {
      /** The receiver's dataset has no snapshots but may have data: a first transfer would overwrite it. */
      readonly state: "occupied";
    }
  | {
      /** The dataset needs a first transfer, but `initial` is "none". */
      readonly state: "refused";
    };

/**
 * Plans the replication of one dataset.
 *
 * @throws {@link ReplicationError} `ERR_HOLDFAST_REPLICATION_PEER` if a side reports inconsistent versions.
 */
export function planDataset(input: PlanInput): DatasetPlan {
  checkOptions<PlanInput>("input", input, { ...choiceChecks, ...sideChecks });
  checkFields<PlanChoices>("input", input, choiceChecks);
  const sender = sortVersions("the sender's versions", input.sender);
  const receiver =
    input.receiver === undefined ? [] : sortVersions("the receiver's versions", input.receiver);
  checkPartial("the receiver's partial receive", input.partial);

  const sides = compareSides(input, sender, receiver);
  return sides.received.length === 0 ? planFirst(sides) : planNext(sides);
}

type PlanChoices = Pick<PlanInput, "initial" | "intermediate" | "baseIsNewest" | "ranges">;

const choiceChecks: OptionChecks<PlanChoices> = {
  initial: oneOf("newest", "all", "none"),
  intermediate: oneOf("all", "none"),
  baseIsNewest: checkBoolean,
  ranges: checkBoolean,
};

/** What the sides say is checked apart: if it is wrong, that is no misuse of this call. */
const sideChecks: OptionChecks<Omit<PlanInput, keyof PlanChoices>> = {
  sender: () => {},
  receiver: () => {},
  partial: () => {},
  isChosen: checkFunction,
};

interface Sides {
  readonly input: PlanInput;
  /** Each state that the sender has, once, from older to newer. */
  readonly states: readonly DatasetVersion[];
  /** Where a guid is in `states`. */
  readonly positions: ReadonlyMap<string, number>;
  /** The receiver's snapshots, from older to newer. */
  readonly received: readonly DatasetVersion[];
  /** For each of `states`, whether the receiver has it as a snapshot. */
  readonly isReceived: readonly boolean[];
}

/** A position in `states` before the first. */
const NOWHERE = -1;

/** The receiver has no snapshots. */
function planFirst(sides: Sides): DatasetPlan {
  const { initial, partial, receiver } = sides.input;
  const resumed = planResumed(sides, NOWHERE);
  if (resumed !== undefined) return resumed;

  const targets = targetsAfter(sides, NOWHERE);
  if (targets.length === 0) return { state: "nothing-to-send" };
  // A dataset that only has the beginning of a first stream is what that stream made: it must not be in the way of the next.
  const isAbsent = receiver === undefined || (partial !== undefined && partial.fromGuid === undefined);
  if (!isAbsent) return { state: "occupied" };
  if (initial === "none") return { state: "refused" };
  return planSteps(sides, NOWHERE, initial === "newest" ? targets.slice(-1) : targets);
}

/** The receiver has snapshots. */
function planNext(sides: Sides): DatasetPlan {
  const { positions, received, isReceived } = sides;
  const commonAt = received.findLastIndex(({ guid }) => positions.has(guid));
  const common = received[commonAt];
  if (common === undefined)
    return { state: "no-common", receiverOnly: received, senderOnly: targetsAfter(sides, NOWHERE) };

  if (!sides.input.baseIsNewest) return planOn(sides, isReceived.lastIndexOf(true));
  const base = positions.get(common.guid) ?? NOWHERE;
  const receiverOnly = received.slice(commonAt + 1);
  if (receiverOnly.length === 0) return planOn(sides, base);
  const senderOnly = targetsAfter(sides, base);
  return senderOnly.length === 0
    ? { state: "receiver-ahead", common, receiverOnly }
    : { state: "diverged", common, receiverOnly, senderOnly };
}

/** The receiver can go on from the state at `base`. */
function planOn(sides: Sides, base: number): DatasetPlan {
  const resumed = planResumed(sides, base);
  if (resumed !== undefined) return resumed;
  const targets = targetsAfter(sides, base);
  if (targets.length > 0) return planSteps(sides, base, targets);
  return {
    state: "in-sync",
    newest: sides.states[base] as DatasetVersion,
    discardsPartial: sides.input.partial !== undefined,
  };
}

/** Goes on with the stream whose beginning the receiver has, and from there; undefined if there is none, or it can't go on. */
function planResumed(sides: Sides, base: number): DatasetPlan | undefined {
  const { states, positions, isReceived, input } = sides;
  const { partial } = input;
  if (partial === undefined || partial.fromGuid !== states[base]?.guid) return undefined;
  const position = positions.get(partial.toGuid) ?? NOWHERE;
  const to = states[position];
  if (to?.kind !== "snapshot" || position <= base || isReceived[position]) return undefined;

  const from = states[base];
  const first: TransferStep = { ...(from && { from }), through: [], to, partial };
  const next = chainSteps({
    base: to,
    later: states.slice(position + 1),
    targets: targetsAfter(sides, position),
    ranges: input.ranges,
  });
  return { state: "steps", steps: [first, ...next], base: from, discardsPartial: false };
}

function planSteps(sides: Sides, base: number, targets: readonly DatasetVersion[]): DatasetPlan {
  const { states, input } = sides;
  const steps = chainSteps({
    base: states[base],
    later: states.slice(base + 1),
    targets,
    ranges: input.ranges,
  });
  return { state: "steps", steps, base: states[base], discardsPartial: input.partial !== undefined };
}

/** The snapshots after the one at `base` that the receiver should get. */
function targetsAfter({ states, isReceived, input }: Sides, base: number): readonly DatasetVersion[] {
  const { isChosen = () => true, intermediate } = input;
  const chosen = states.filter(
    (version, position) =>
      position > base && isSnapshot(version) && !isReceived[position] && isChosen(version),
  );
  return intermediate === "none" ? chosen.slice(-1) : chosen;
}

/** Finds out who has what. Both lists are sorted. */
function compareSides(
  input: PlanInput,
  sender: readonly DatasetVersion[],
  receiver: readonly DatasetVersion[],
): Sides {
  const { isChosen = () => true } = input;
  const states: DatasetVersion[] = [];
  const positions = new Map<string, number>();
  for (const version of sender) {
    const position = positions.get(version.guid);
    const known = position === undefined ? undefined : states[position];
    if (position === undefined || known === undefined) {
      positions.set(version.guid, states.length);
      states.push(version);
      continue;
    }
    // A state belongs where it was first seen. A snapshot of it is worth more than a bookmark, and a chosen copy more than another.
    if (isSnapshot(version) && (!isSnapshot(known) || (!isChosen(known) && isChosen(version))))
      states[position] = version;
  }

  // What the receiver only has a bookmark of is gone there: nothing can be built on it.
  const received = receiver.filter(isSnapshot);
  const isReceived = states.map(() => false);
  for (const { guid } of received) {
    const position = positions.get(guid);
    if (position !== undefined) isReceived[position] = true;
  }
  return { input, states, positions, received, isReceived };
}

function isSnapshot({ kind }: DatasetVersion): boolean {
  return kind === "snapshot";
}
