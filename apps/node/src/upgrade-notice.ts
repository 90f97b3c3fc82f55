/*
 * The upgrade of a volume's format cannot be undone. So it is told also where the other log lines of a member are dropped.
 */
import { type Logger, SILENT_LOGGER } from "@holdfast/environment";

/** What to tell people if these are the facts of an upgrade's log line. */
export function upgradeNoticeOf(url: string, facts: object): string | undefined {
  const { event, from, to } = facts as Readonly<Record<string, unknown>>;
  if (event !== "volume.upgraded") return undefined;
  return `${url} was upgraded from format ${String(from)} to ${String(to)}: earlier releases cannot open it any more`;
}

/** A log that tells an upgrade, and drops all else. */
export function upgradeLog(url: string, tell: (message: string) => void): Logger {
  return {
    ...SILENT_LOGGER,
    warn(facts) {
      const notice = upgradeNoticeOf(url, facts);
      if (notice !== undefined) tell(notice);
    },
  };
}
