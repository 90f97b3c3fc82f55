/* `holdfast repair`: repairs a volume and prints the data that was lost. */
import type { Finding } from "@holdfast/check";
import { hexId, pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import { isCollection } from "@holdfast/item-store/internal";
import type { JournalLoss } from "@holdfast/member/internal";
import { counted } from "@holdfast/monitoring";
import { isMemberAddress, needsDisk } from "@holdfast/remote";
import type { DatasetLoss } from "@holdfast/volume";
import {
  findUnseenUser,
  hasEarlierFormat,
  InUseError,
  type RepairReport,
  repairVolume,
  type Volume,
} from "@holdfast/volume-node";
import { ExitCode } from "../exit-codes.ts";
import { withByteProgress } from "../output/byte-progress.ts";
import {
  holdersOf,
  journalDocument,
  journalLines,
  lostItemLines,
  lostItemsDocument,
  objectText,
  reindexCommand,
} from "../output/loss-text.ts";
import { print, printWarning } from "../output/output.ts";
import { withJournalsGivenUp } from "../reach/give-up-journals.ts";
import { type ReachOptions, withOwnVolume } from "../reach/reach.ts";
import { isWithoutRoom, readsAloneText } from "../reach/read-alone.ts";
import { journalsToGiveUp, withSalvage } from "../reach/salvage.ts";
import { withDevice } from "../reach/with-device.ts";
import { findingDocument, findingLines } from "./check.ts";

/** What to repair. */
export interface RepairCommand extends ReachOptions {
  readonly url: string;
  readonly isDry: boolean;
  /** The operator says that the processes which this host cannot see have ended. */
  readonly isForced: boolean;
  readonly isQuiet: boolean;
}

/** A report that includes the discarded journals. */
interface WholeReport extends RepairReport {
  readonly journals: readonly JournalLoss[];
}

/** Repairs a volume, and returns the exit code. */
export async function runRepair(command: RepairCommand): Promise<number> {
  const { url, isDry, isJson } = command;
  if (isMemberAddress(url)) throw needsDisk("a repair");
  const journals = await journalsToGiveUp(url);
  if (!isDry) await checkWritersEnded(command, journals);
  if (journals.length > 0)
    return await (isDry ? listAlone(command, journals) : repairJournals(command, journals));
  if (isDry && (await hasEarlierFormat(url))) return await listAlone(command, journals);
  const begun = { hasJoined: false };
  try {
    return await withOwnVolume(url, command, async (volume, signal) => {
      begun.hasJoined = true;
      // Print before the member leaves, because leaving may fail.
      return await printReport(command, volume, { ...(await repairOpen(command, volume, signal)), journals });
    });
  } catch (error) {
    if (!isDry || begun.hasJoined || !isWithoutRoom(error)) throw error;
    printWarning(isJson, readsAloneText(error));
    return await listAlone(command, journals);
  }
}

/**
 * Refuses to give up the journal of a process that may still run. A member that is only paused has the writes of its
 * damaged journal in memory, and saves them when it continues.
 */
async function checkWritersEnded(
  { url, isForced }: RepairCommand,
  journals: readonly JournalLoss[],
): Promise<void> {
  const pid = journals.find(({ livingPid }) => livingPid !== undefined)?.livingPid;
  if (pid !== undefined)
    throw new InUseError(url, {
      user: `process ${pid}`,
      remedy:
        "its journal is damaged, but it still has those writes; let it go on and close the volume, or kill it to give them up, and repair again",
    });
  const rids = new Set(journals.filter(({ isEvicted }) => !isEvicted).map(({ rid }) => rid));
  if (isForced || rids.size === 0) return;
  const user = await withDevice(url, { readOnly: true }, (device) => findUnseenUser(device, rids));
  if (user !== undefined)
    throw new InUseError(url, {
      user,
      remedy: `its journal is damaged, and this command cannot see whether it has ended. If it is only paused, it still has those writes: let it go on and close the volume. If it has ended, run ${suggestedCommand(["holdfast", "repair", pathOperand(url), "--force"])}`,
    });
}

async function repairOpen(
  command: RepairCommand,
  volume: Volume,
  signal: AbortSignal,
): Promise<RepairReport> {
  const [report] = await withByteProgress("check", command, (onProgress) =>
    volume.repair({ dryRun: command.isDry, onProgress, signal }),
  );
  return report;
}

async function repairJournals(command: RepairCommand, listed: readonly JournalLoss[]): Promise<number> {
  const told = { isListed: false };
  try {
    return await withJournalsGivenUp({ ...command, journals: listed }, async (volume, signal, journals) => {
      const code = await printReport(command, volume, {
        ...(await repairOpen(command, volume, signal)),
        journals,
      });
      told.isListed = true;
      return code;
    });
  } catch (error) {
    if (told.isListed) throw error;
    // The repair has failed before its report. It may already have discarded the damaged journals, which no later run
    // could then list, so they are listed now.
    printWarning(command.isJson, "the repair has not ended, but may have given up the following");
    for (const line of listed.flatMap((loss) => journalLines("lost", loss)))
      printWarning(command.isJson, line);
    throw error;
  }
}

/** A dry run of `holdfast repair` that reads the device directly, without joining the volume. */
function listAlone(command: RepairCommand, journals: readonly JournalLoss[]): Promise<number> {
  return withSalvage(command.url, async ({ volume, member }, signal) => {
    const [report] = await withByteProgress("check", command, (onProgress) =>
      repairVolume(
        { member, check: (options) => volume.check(options) },
        { dryRun: true, onProgress, signal },
      ),
    );
    const isListed = ({ part, message }: Finding): boolean =>
      part === "journal" && journals.some(({ rid }) => message.includes(hexId(rid)));
    const remaining = report.remaining.filter((finding) => !isListed(finding));
    return await printReport(command, volume, { ...report, remaining, journals });
  });
}

async function printReport(command: RepairCommand, volume: Volume, report: WholeReport): Promise<number> {
  const { url, isDry, isJson } = command;
  const { items, objects, journals, remaining } = report;
  const collections = await collectionsWithLoss(volume, report);
  const document = {
    ...(collections.length > 0 && { collections }),
    items: items.map(lostItemsDocument),
    journals: journals.map(journalDocument),
    remaining: remaining.map(findingDocument),
  };
  await print(isJson, { url, isDryRun: isDry, ...report, ...document }, [
    ...journals.flatMap((loss) => journalLines("lost", loss)),
    ...items.flatMap((loss) => lostItemLines("lost", holdersOf(loss), loss)),
    ...objects.map(
      (object) =>
        `lost      object ${objectText(object)}; the whole object ${isDry ? "would be" : "is"} removed`,
    ),
    ...notesOn(items),
    ...collections.map(
      (name) =>
        `to do     after the repair, make the indexes agree with the records: ${reindexCommand(url, name)}`,
    ),
    ...remaining.flatMap(findingLines),
    `result    ${verdict(command, report)}`,
  ]);
  return report.isSound ? ExitCode.ok : ExitCode.damaged;
}

async function collectionsWithLoss(
  volume: Volume,
  { items, journals }: WholeReport,
): Promise<readonly string[]> {
  const losses = [...items, ...journals.flatMap((journal) => journal.items)].filter(({ isLive }) => isLive);
  const names = new Set([
    ...losses.map(({ dataset }) => dataset),
    ...journals.flatMap(({ uncertain }) => uncertain),
  ]);
  const infos = names.size === 0 ? [] : await volume.datasetInfos();
  return infos.filter((info) => isCollection(info) && names.has(info.name)).map(({ name }) => name);
}

function notesOn(items: readonly DatasetLoss[]): readonly string[] {
  const isUntold = items.some(({ unknownCount, snapshots }) => unknownCount > 0 || snapshots.length > 0);
  return isUntold
    ? [
        "note      a replica may have other values of these keys, also older ones: compare it, or send the dataset again",
      ]
    : [];
}

function verdict(
  { url, isDry }: RepairCommand,
  { segmentsCount, items, objects, journals, remaining }: WholeReport,
): string {
  const left = remaining.length === 0 ? "" : `; damage stays in ${counted(remaining.length, "place")}`;
  if (segmentsCount + objects.length + journals.length === 0) return `${url} has nothing to repair${left}`;
  const hasEntries = journals.some(({ entryCount }) => entryCount > 0);
  const loss =
    items.length + objects.length === 0 && !hasEntries ? "nothing is lost" : "what is listed above is lost";
  const work = `${journals.length === 0 ? "" : `${counted(journals.length, "journal")}, `}${counted(segmentsCount, "segment")} and ${counted(objects.length, "object")}`;
  return isDry
    ? `nothing was changed; ${suggestedCommand(["holdfast", "repair", pathOperand(url)])} would repair ${work}, and ${loss}${left}`
    : `repaired ${work} of ${url}; ${loss}${left}`;
}
