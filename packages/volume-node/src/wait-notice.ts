/*
 * A process that cannot reach its server may wait for ever. So the reason is reported even when the other log lines of a member are
 * dropped.
 */
import type { Logger } from "@holdfast/environment";

/** Passes all lines on to `log`, and reports each lasting reason to wait once. */
export function withWaitNotices(log: Logger, tell: (message: string, event: string) => void): Logger {
  const told = new Set<string>();
  return {
    ...log,
    warn(facts, message) {
      log.warn(facts, message);
      const { event, leftOutCount } = facts as Readonly<Record<string, unknown>>;
      // A partition may heal by itself, so it is reported only when its warning is repeated. A wrong address is reported at once.
      const isLasting =
        event === "election.host-only" || (event === "election.server-stays" && leftOutCount !== undefined);
      if (!isLasting || told.has(event)) return;
      told.add(event);
      tell(message, event);
    },
  };
}
