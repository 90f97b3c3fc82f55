/* Keeps commands from storing a value that a running process of an earlier release cannot read. */
import { olderProcessesIn } from "@holdfast/member/internal";
import { unlessCode } from "@holdfast/platform-node/internal";
import { readFormat } from "@holdfast/remote/internal";
import { checkFormat, copyOf } from "@holdfast/values";
import type { CommandAccess } from "@holdfast/volume-node/light";

/** Checks values against the format of a volume. @throws `UpgradePendingError` */
export type FormatCheck = (value: unknown, where?: string) => void;

/** Asks for the format of the volume. */
export async function formatCheckOf(access: CommandAccess): Promise<FormatCheck> {
  // A member of release 0.7 denies the call, because it does not know it.
  const report = await unlessCode(access.call(readFormat, {}), "ERR_HOLDFAST_CLIENT_DENIED");
  const format = { olderProcesses: olderProcessesIn(report ?? {}) };
  return (value, where) => {
    const what =
      format.olderProcesses === undefined ? undefined : copyOf(value, { isPassing: true }).ofNewFormat;
    checkFormat(format, what && where ? `${where}: ${what}` : what);
  };
}
