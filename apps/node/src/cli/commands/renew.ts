/*
 * `holdfast renew`: resets the term slots. This is also the remedy when they are used up.
 */
import { type FenceScope, hexId } from "@holdfast/environment/internal";
import { openFenceAgent } from "@holdfast/fences";
import { renewTerms } from "@holdfast/volume-node";
import { print, printWarning } from "../output/output.ts";

/** The input of `renew`. */
export interface RenewCommand {
  readonly url: string;
  /** Members that the operator promises can never write again. */
  readonly fenced: ReadonlySet<bigint>;
  /** The fence by name. */
  readonly fence: string | undefined;
  /** Executable that fences the other members. */
  readonly fenceAgent: string | undefined;
  readonly fenceScope: FenceScope | undefined;
  readonly isJson: boolean;
}

/** Renews the term slots. */
export async function runRenew(command: RenewCommand): Promise<void> {
  const { url, fenced, fence, fenceAgent, fenceScope, isJson } = command;
  const agent = fenceAgent === undefined ? undefined : await openFenceAgent(fenceAgent, fenceScope);
  const { fsid, generation, firstTerm, lastTerm, wasResumed, strangers } = await renewTerms(url, {
    fenced,
    ...(fence === undefined ? {} : { fence }),
    ...(agent === undefined ? {} : { fenceAgent: agent }),
  });
  if (strangers.length > 0)
    printWarning(isJson, `given as fenced, but unknown to the volume: ${strangers.map(hexId).join(", ")}`);
  const resumed = wasResumed ? ", resuming an interrupted renewal" : "";
  await print(
    isJson,
    {
      url,
      fsid,
      generation,
      firstTerm: Number(firstTerm),
      lastTerm: Number(lastTerm),
      wasResumed,
      strangers,
    },
    [
      `renewed the terms of volume ${hexId(fsid)} for the ${ordinal(generation)} time${resumed}: ${firstTerm} to ${lastTerm}`,
    ],
  );
}

function ordinal(count: number): string {
  const suffixes = ["th", "st", "nd", "rd"];
  const isTeen = count % 100 > 10 && count % 100 < 14;
  return `${count}${(isTeen ? undefined : suffixes[count % 10]) ?? "th"}`;
}
