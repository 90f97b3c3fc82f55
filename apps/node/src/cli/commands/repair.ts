/* `holdfast repair`: prints what it has given up. */
import { pathOperand, suggestedCommand } from "@holdfast/environment";
import type { DatasetLoss } from "@holdfast/member";
import { counted } from "../../monitoring/figures.ts";
import { isMemberAddress } from "../../remote/address.ts";
import { needsDisk } from "../../remote/errors.ts";
import type { RepairReport } from "../../repairing/repair-types.ts";
import { withByteProgress } from "../byte-progress.ts";
import { ExitCode } from "../exit-codes.ts";
import { lostItemLines, lostItemsDocument, objectText } from "../loss-text.ts";
import { print } from "../output.ts";
import { type ReachOptions, withOwnVolume } from "../reach.ts";
import { findingDocument, findingLines } from "./check.ts";

/** What to repair. */
export interface RepairCommand extends ReachOptions {
  readonly url: string;
  readonly isDry: boolean;
  readonly isQuiet: boolean;
}

/** Repairs a volume, and returns the exit code. */
export async function runRepair(command: RepairCommand): Promise<number> {
  const { url, isDry, isJson } = command;
  if (isMemberAddress(url)) throw needsDisk("a repair");
  return await withOwnVolume(url, command, async (volume, signal) => {
    const [report] = await withByteProgress("check", command, (onProgress) =>
      volume.repair({ dryRun: isDry, onProgress, signal }),
    );
    const { items, objects, remaining } = report;
    const document = { items: items.map(lostItemsDocument), remaining: remaining.map(findingDocument) };
    // Before the member leaves, which may fail.
    await print(isJson, { url, isDryRun: isDry, ...report, ...document }, [
      ...items.flatMap((loss) => lostItemLines("lost", holdersOf(loss), loss)),
      ...objects.map(
        (object) =>
          `lost      object ${objectText(object)}; the whole object ${isDry ? "would be" : "is"} removed`,
      ),
      ...notesOn(items),
      ...remaining.flatMap(findingLines),
      `result    ${verdict(command, report)}`,
    ]);
    return report.isSound ? ExitCode.ok : ExitCode.damaged;
  });
}

function holdersOf({ dataset, isLive, snapshots }: DatasetLoss): string {
  return [...(isLive ? [dataset] : []), ...snapshots.map((name) => `${dataset}@${name}`)].join(", ");
}

function notesOn(items: readonly DatasetLoss[]): readonly string[] {
  const isUntold = items.some(({ unknownCount, snapshots }) => unknownCount > 0 || snapshots.length > 0);
  return isUntold
    ? [
        "note      a replica may have other values of these keys, also older ones: compare it, or send the dataset anew",
      ]
    : [];
}

function verdict(
  { url, isDry }: RepairCommand,
  { segmentsCount, items, objects, remaining }: RepairReport,
): string {
  const left = remaining.length === 0 ? "" : `; damage stays in ${counted(remaining.length, "place")}`;
  if (segmentsCount + objects.length === 0) return `${url} has nothing to repair${left}`;
  const loss = items.length + objects.length === 0 ? "nothing is lost" : "what is listed above is lost";
  const work = `${counted(segmentsCount, "segment")} and ${counted(objects.length, "object")}`;
  return isDry
    ? `nothing was changed; ${suggestedCommand(["holdfast", "repair", pathOperand(url)])} would repair ${work}, and ${loss}${left}`
    : `repaired ${work} of ${url}; ${loss}${left}`;
}
