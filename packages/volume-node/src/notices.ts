/*
 * Events that are reported even when the other log lines of a member are dropped: an upgrade of the format, which cannot be undone, a
 * write that is left out, an unsafe mount, and states that may need an operator.
 */
import { isThreadDeath } from "@holdfast/monitoring";
import { longWaitText } from "@holdfast/volume/internal";
import {
  BLOCK_BYTES,
  hexId,
  type Logger,
  messageOf,
  MIB,
  pathOperand,
  SILENT_LOGGER,
  suggestedCommand,
  withoutSecrets,
} from "@holdfast/environment/internal";

/** The notice for the facts of a log line. Undefined for other events. */
export function noticeOf(url: string, facts: object): string | undefined {
  const { event, from, to, blocks, roomBlocks, err, detail, awaited, rid } = facts as Readonly<
    Record<string, unknown>
  >;
  if (event === "quarantine.lasts")
    return (
      `${mibOf(blocks)} MiB of ${withoutSecrets(url)} are kept for members whose end is not confirmed, and ${mibOf(roomBlocks)} MiB are left for data: ` +
      `see ${suggestedCommand(["holdfast", "fence", pathOperand(withoutSecrets(url))])}, and docs/hosts/fencing.md for ways that need no operator`
    );
  if (isThreadDeath(facts))
    return `a thread of Holdfast for ${withoutSecrets(url)} has died, and calls may be slower until a new one runs: ${messageOf(err)}`;
  if (event === "address.lost" && "ip" in facts)
    return `this host no longer has the address ${String(facts.ip)}, so this process cannot be the server, and its calls wait if no other can: ${messageOf(err)}`;
  if (event === "address.name-moved" && "named" in facts)
    return `the name of this host now leads to ${String(facts.named)}, so this process cannot be the server, and its calls wait if no other can: ${messageOf(err)}`;
  if (event === "calls.wait")
    return `calls on ${withoutSecrets(url)} have waited for 10 s, and go on waiting, for ${String(awaited)}`;
  if (event === "calls.fail")
    return `calls on ${withoutSecrets(url)} fail until its disk works again: ${messageOf(err)}`;
  if (event === "member.awaited") return awaitedText(url, facts);
  if (event === "member.left-journal")
    return `all acknowledged writes are durable, but some stay in a journal, and others may have to wait for them until there is room: ${messageOf(err)}`;
  if (event === "journal.cut-off")
    return `the last write of a dead member of ${withoutSecrets(url)} is incomplete, and is left out. If a crash cut it off, it was never acknowledged, or was relaxed; if the device damaged it, older values are back. It had ${String(detail)}`;
  if (event === "upgrade.unconfirmed")
    return `${withoutSecrets(url)} keeps its format while ${String(awaited)} of an earlier release may still run; if the first of these is dead and none of its writes is in flight, run ${suggestedCommand(["holdfast", "fence", pathOperand(withoutSecrets(url)), hexId(BigInt(String(rid))), "--yes"])}`;
  if (event !== "volume.upgraded") return undefined;
  return `${url} was upgraded from format ${String(from)} to ${String(to)}: earlier releases cannot open it any more`;
}

/** A log that reports these events, and drops all others. */
export function noticeLog(url: string, tell: (message: string, event: string) => void): Logger {
  let lastDeath: string | undefined;
  return {
    ...SILENT_LOGGER,
    warn(facts) {
      const notice = mountNoticeOf(url, facts) ?? noticeOf(url, facts);
      if (notice === lastDeath) return;
      if (isThreadDeath(facts)) lastDeath = notice;
      if (notice !== undefined && "event" in facts) tell(notice, String(facts.event));
    },
  };
}

/** The notice of an unsafe mount. It is separate from {@link noticeOf}, because commands already report the mount before they join. */
function mountNoticeOf(url: string, facts: object): string | undefined {
  const { event, mount, option, danger, advice } = facts as Readonly<Record<string, unknown>>;
  if (event !== "device.unsafe-mount") return undefined;
  return `${url} can lose data, because ${String(mount)} is mounted with "${String(option)}": ${String(danger)}; ${String(advice)} (docs/hosts/nfs.md)`;
}

function awaitedText(url: string, facts: object): string {
  const { rid, member, remainingMs, othersCount, livesHere } = facts as Readonly<Record<string, unknown>>;
  const numbers = { remainingMs: Number(remainingMs), othersCount: Number(othersCount) };
  return longWaitText(
    { rid: BigInt(String(rid)), name: String(member), ...numbers, livesHere: livesHere === true },
    url,
  );
}

function mibOf(blocks: unknown): string {
  return ((Number(blocks) * BLOCK_BYTES) / MIB).toFixed(1);
}
