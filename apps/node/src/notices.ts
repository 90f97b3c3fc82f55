/*
 * The upgrade of a volume's format cannot be undone, and a quarantine that lasts fills the volume. So both are told also where the other log lines of a member are dropped.
 */
import {
  BLOCK_BYTES,
  type Logger,
  MIB,
  pathOperand,
  SILENT_LOGGER,
  suggestedCommand,
  withoutSecrets,
} from "@holdfast/environment";

/** What to tell people if these are the facts of such a log line. */
export function noticeOf(url: string, facts: object): string | undefined {
  const { event, from, to, blocks, roomBlocks } = facts as Readonly<Record<string, unknown>>;
  if (event === "quarantine.lasts")
    return (
      `${mibOf(blocks)} MiB of ${withoutSecrets(url)} are kept for members whose end is not confirmed, and ${mibOf(roomBlocks)} MiB are left for data: ` +
      `see ${suggestedCommand(["holdfast", "fence", pathOperand(withoutSecrets(url))])}, and docs/operations/fencing.md for ways that need no operator`
    );
  if (event !== "volume.upgraded") return undefined;
  return `${url} was upgraded from format ${String(from)} to ${String(to)}: earlier releases cannot open it any more`;
}

/** A log that tells these events, and drops all else. */
export function noticeLog(url: string, tell: (message: string, event: string) => void): Logger {
  return {
    ...SILENT_LOGGER,
    warn(facts) {
      const notice = noticeOf(url, facts);
      if (notice !== undefined && "event" in facts) tell(notice, String(facts.event));
    },
  };
}

function mibOf(blocks: unknown): string {
  return ((Number(blocks) * BLOCK_BYTES) / MIB).toFixed(1);
}
