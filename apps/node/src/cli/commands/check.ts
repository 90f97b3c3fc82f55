/* `holdfast check`: prints what is damaged, and what to do. */
import { isUtf8 } from "node:buffer";
import type { CheckReport, DamagedItems, Finding } from "@holdfast/check";
import { counted } from "@holdfast/monitoring";
import { isMemberAddress, needsDisk } from "@holdfast/remote";
import { checkVolume } from "@holdfast/volume-node";
import { interruptible } from "../ending.ts";
import { ExitCode } from "../exit-codes.ts";
import { type ProgressStyle, transferText, withByteProgress } from "../output/byte-progress.ts";
import { holdersOf, objectText } from "../output/loss-text.ts";
import { print } from "../output/output.ts";
import type { ReachOptions } from "../reach/reach.ts";
import { checkCollections, problemLines } from "../collection/check-collections.ts";

/** Checks a volume, and returns the exit code. */
export async function runCheck(url: string, style: ProgressStyle & ReachOptions): Promise<number> {
  if (isMemberAddress(url)) throw needsDisk("a check");
  const [blocks, transfer] = await interruptible((signal) =>
    withByteProgress("check", style, (onProgress) => checkVolume(url, { signal, onProgress })),
  );
  // Damaged blocks need a repair first, which changes the records.
  const collections = blocks.isSound ? await checkCollections(url, style) : [];
  const damageCount = collections.reduce((sum, { problemsCount }) => sum + problemsCount, blocks.damageCount);
  const report = { ...blocks, damageCount, isSound: blocks.isSound && damageCount === 0, collections };
  const { treeNodes, segments, journals, objectExtents, replaced } = report.checked;
  const omittedCount = blocks.damageCount + report.warningCount - report.findings.length;
  const lines = [
    ...report.findings.flatMap(findingLines),
    ...(omittedCount > 0 ? [`and ${omittedCount} more`, ""] : []),
    ...collections.flatMap((collection) => problemLines(url, collection)),
    `checked   ${[counted(treeNodes, "tree node"), counted(segments, "segment"), counted(journals, "journal"), counted(objectExtents, "object extent")].join(", ")}; ${transferText(transfer)}`,
    ...(replaced > 0 ? [`skipped   ${replaced} of these, which members replaced meanwhile`] : []),
    ...collections.map(
      ({ name, recordsCount }) =>
        `compared  the indexes of "${name}" with its ${counted(recordsCount, "record")}`,
    ),
    `result    ${url} ${verdict(report)}`,
  ];
  await print(
    style.isJson,
    { url, ...report, findings: report.findings.map(findingDocument), seconds: transfer.seconds },
    lines,
  );
  return report.isSound ? ExitCode.ok : ExitCode.damaged;
}

function verdict({ isSound, isComplete, damageCount, warningCount }: CheckReport): string {
  const warnings = warningCount === 0 ? "" : `, with ${counted(warningCount, "warning")}`;
  if (isSound) return `is sound${warnings}`;
  return `is damaged in ${counted(damageCount, "place")}${warnings}${isComplete ? "" : "; the damage hides parts that could not be checked"}`;
}

/** A finding as lines of text. */
export function findingLines({
  severity,
  message,
  remedy,
  block,
  items = [],
  object,
}: Finding): readonly string[] {
  return [
    `${severity.padEnd(9)} ${message}`,
    ...(block === undefined ? [] : [`  block   ${block}`]),
    ...items.map((item) => `  items   ${itemsText(item)}`),
    ...(object === undefined ? [] : [`  object  ${objectText(object)}`]),
    `  to do   ${remedy}`,
    "",
  ];
}

function itemsText({ from, to, ...holders }: DamagedItems): string {
  return `${holdersOf(holders) || `for ${holders.dataset}`}: keys from ${keyText(from) ?? "the first"} to ${keyText(to) ?? "the last"}`;
}

function keyText(key: Uint8Array | undefined): string | undefined {
  return (
    key &&
    (isUtf8(key) ? JSON.stringify(Buffer.from(key).toString()) : `hex ${Buffer.from(key).toString("hex")}`)
  );
}

/** A finding as JSON. */
export function findingDocument(finding: Finding): object {
  return { ...finding, items: finding.items?.map(itemsDocument) };
}

/** Keys are text, or base64 with a mark, as in an export. */
function itemsDocument({ from, to, ...rest }: DamagedItems): object {
  const encoding = [from, to].every((key) => key === undefined || isUtf8(key)) ? undefined : "base64";
  return {
    ...rest,
    from: from && Buffer.from(from).toString(encoding),
    to: to && Buffer.from(to).toString(encoding),
    encoding,
  };
}
