/* `holdfast moments` and `holdfast verify`. */
import {
  type HistoryMoments,
  isoTime,
  listMoments,
  newestRestorableMs,
  verifyMoments,
} from "@holdfast/backup";
import { pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import { counted } from "@holdfast/monitoring";
import { interruptible } from "../ending.ts";
import { ExitCode } from "../exit-codes.ts";
import { byteCounter, type ProgressStyle, transferText, withByteProgress } from "../output/byte-progress.ts";
import { print } from "../output/output.ts";
import { noBackupIn, withBucket } from "../reach/with-bucket.ts";

/** How the moments are shown. */
export interface MomentsStyle {
  readonly isJson: boolean;
  /** Each moment, and not only their ranges. */
  readonly showsAll?: boolean;
}

const ROLE_TEXTS: Readonly<Record<HistoryMoments["role"], string>> = {
  main: "restored by default",
  ancestor: "restored when --at names an earlier time",
  other: "restored only with --history",
};

/** Lists the moments by the names of their files. */
export function runMoments(address: string, style: MomentsStyle): Promise<void> {
  return withBucket({ address }, async (bucket) => {
    const histories = await interruptible((signal) => listMoments({ bucket, signal }));
    if (histories.length === 0) throw noBackupIn(bucket);
    await print(
      style.isJson,
      { address: bucket.address, ...documentOf(histories, style) },
      linesOf(histories, style),
    );
  });
}

/** Reads all files, and returns the exit code. */
export function runVerifyMoments(address: string, style: ProgressStyle): Promise<number> {
  return withBucket({ address }, async (bucket) => {
    const [histories, transfer] = await interruptible((signal) =>
      withByteProgress("verify", style, (report) =>
        verifyMoments({ bucket, signal, onBytes: byteCounter(report) }),
      ),
    );
    if (histories.length === 0) throw noBackupIn(bucket);
    const isWhole =
      histories.every(({ problems }) => problems.length === 0) && newestRestorableMs(histories) !== undefined;
    await print(
      style.isJson,
      { address: bucket.address, isWhole, ...documentOf(histories, style), ...transfer },
      [
        ...linesOf(histories, style),
        ...(isWhole ? [] : [adviceOf(histories, bucket.address)]),
        `the backup is ${isWhole ? "whole" : "damaged"}: read ${transferText(transfer)}`,
      ],
    );
    return isWhole ? ExitCode.ok : ExitCode.damaged;
  });
}

/** The advice after a check has found damage. The check reads only the backup, so no database knows of the damage yet. */
function adviceOf(histories: readonly HistoryMoments[], address: string): string {
  const main = histories.find(({ role }) => role === "main");
  return main?.problems.length === 0 && newestRestorableMs(histories) !== undefined
    ? 'the history that is restored by default is whole; to give up a damaged one, delete the folder below "histories" that has its id'
    : `to send a new full copy, run ${suggestedCommand(["holdfast", "backup", "DATABASE", pathOperand(address), "--take-over"])}`;
}

function documentOf(histories: readonly HistoryMoments[], { showsAll = false }: MomentsStyle): object {
  return {
    newestMs: newestRestorableMs(histories),
    histories: histories.map(({ id, role, link, ranges, problems }) => ({
      id,
      role,
      parent: link?.parent,
      ranges: ranges.map(({ isRestorable, timesMs }) => ({
        isRestorable,
        firstMs: timesMs[0],
        lastMs: timesMs.at(-1),
        momentsCount: timesMs.length,
        ...(showsAll && { timesMs }),
      })),
      problems,
    })),
  };
}

function linesOf(
  histories: readonly HistoryMoments[],
  { showsAll = false }: MomentsStyle,
): readonly string[] {
  const newestMs = newestRestorableMs(histories);
  return [
    ...histories.flatMap(({ id, role, link, ranges, problems }) => [
      `history ${id}${link === undefined ? "" : `, which ${link.kind} ${link.parent}`}: ${ROLE_TEXTS[role]}`,
      ...ranges.flatMap(({ isRestorable, timesMs }) =>
        (showsAll ? timesMs.map(isoTime) : [rangeText(timesMs)]).map(
          (text) => `  ${text}${isRestorable ? "" : "  cannot be restored"}`,
        ),
      ),
      ...problems.map((problem) => `  ${problem}`),
    ]),
    newestMs === undefined
      ? "no moment of the main history can be restored"
      : `the newest moment that can be restored: --at ${isoTime(newestMs)}`,
  ];
}

function rangeText(timesMs: readonly number[]): string {
  return `${[...timesMs.slice(0, 1), ...timesMs.slice(-1)].map(isoTime).join(" to ")}  ${counted(timesMs.length, "moment")}`;
}
