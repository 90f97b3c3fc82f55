/*
 * Says why a dataset was left as it is, and what people can do about it. Commands are ready to be typed: nothing here carries them
 * out.
 */
import { type DatasetVersion, suggestedCommand } from "@holdfast/environment";
import { pathOperand } from "@holdfast/environment/stable";
import type { DatasetPlan } from "../plan-dataset.ts";
import type { SettledOptions } from "./options.ts";
import type { DatasetPair, Survey } from "./survey.ts";

/** Snapshots that a sentence names; of more it gives the number. */
const NAMED_MAX = 3;

/** Why the plan has no steps; undefined if there is no need for any. */
export function conflictReason(
  { options, survey }: { readonly options: SettledOptions; readonly survey: Survey },
  pair: DatasetPair,
  plan: DatasetPlan,
): string | undefined {
  const source = options.source.nameOf(pair.path);
  const target = options.target.nameOf(pair.targetPath);
  const { remedies } = survey.targetTraits;
  const setAside = told("To keep it and start anew", remedies.setAside, target);
  switch (plan.state) {
    case "steps":
    case "in-sync":
      return undefined;
    case "nothing-to-send":
      return `${source} has no snapshot that is chosen: ${pair.source.isReplica === true ? "it is a replica, so choose among the snapshots that it has received" : options.snapshotRemedy}`;
    case "refused":
      return `${target} does not exist, and first transfers are turned off (initial: none)`;
    case "occupied":
      return `${target} exists already, without snapshots, and may have data: a first transfer would replace it.${setAside}`;
    case "no-common":
      return `${target} has ${listed(plan.receiverOnly)}, none of which ${source} has: they are different datasets, or the common snapshots were destroyed.${setAside}`;
    case "diverged":
    case "receiver-ahead": {
      const rollBack = told(
        "To destroy them and go on",
        remedies.rollBack,
        target,
        `${target}@${plan.common.name}`,
      );
      // With nothing to send, what is newer at the target may be the very data that is to be kept.
      const doubt = plan.state === "diverged" ? "" : " Are source and target swapped?";
      return `${target} has ${listed(plan.receiverOnly)} that ${source} lacks, made after ${described(plan.common)}, the newest common one.${doubt}${rollBack}${setAside}`;
    }
  }
}

function listed(versions: readonly DatasetVersion[]): string {
  if (versions.length > NAMED_MAX) return `${versions.length} snapshots`;
  return `${versions.length === 1 ? "a snapshot" : "snapshots"} (${versions.map(described).join(", ")})`;
}

function described({ name }: DatasetVersion): string {
  return JSON.stringify(name);
}

function told(purpose: string, template: string | undefined, dataset: string, snapshot: string = ""): string {
  if (template === undefined) return "";
  const command = template.replaceAll(/\{(dataset|snapshot)\}([^\s]*)/g, (_, place: string, rest: string) =>
    suggestedCommand([pathOperand((place === "dataset" ? dataset : snapshot) + rest)]),
  );
  return ` ${purpose}: \`${command}\`.`;
}
