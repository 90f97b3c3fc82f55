/*
 * Decides when an idle member may go without heartbeats, and how often it pings its server while a request is
 * unanswered (Y17 to Y19 in docs/internals/protocols/election.md).
 */
import { NAMED_LOCK_COMMANDS } from "@holdfast/lock-protocol/internal";
import type { SleepPolicy } from "@holdfast/net-reliable";
import { ClaimCommand } from "@holdfast/on-demand/internal";
import { BackupCommand, Command, WatchCommand } from "@holdfast/volume/internal";
import type { Standby } from "../voter/standby.ts";
import type { PartsContext } from "./context.ts";

/** Requests that the server answers only when it has news. */
const LONG_POLLS: ReadonlySet<number> = new Set([WatchCommand.read, Command.awaitWake, ClaimCommand.offer]);

/** True for a request that may wait for any time in a healthy volume: a long poll, or a wait for a named lock, an origin or a bucket. */
export function waitsByDesign(command: number): boolean {
  const others: readonly number[] = [
    BackupCommand.awaitUnsent,
    BackupCommand.flush,
    BackupCommand.takeTurn,
    NAMED_LOCK_COMMANDS.claimName,
    ClaimCommand.wait,
  ];
  return LONG_POLLS.has(command) || others.includes(command);
}

/**
 * The policy for when a member's connection may go without heartbeats. Undefined if the member does not rest, or has no
 * socket by which a new server could wake it.
 */
export function restingConnection(
  parts: PartsContext,
  standby: Standby,
  votes: () => number,
): SleepPolicy | undefined {
  if (parts.options.rests !== true || parts.options.sockets === undefined) return undefined;
  return {
    // The connection may go without heartbeats only while this voter writes none to the device, since a voter that does
    // must know whether it reaches the server. Nor may it if an election needs several votes: one member that wakes
    // could not then elect a server.
    maySleep: () => parts.reign?.isResting === true && votes() <= 1,
    asleep(wake) {
      parts.reign?.trust(true);
      return parts.reign?.onWake(wake) ?? (() => {});
    },
    watching(isAgreed) {
      parts.reign?.trust(false);
      if (isAgreed) standby.suspend(true);
    },
    pingMsFor(command, hasArrived) {
      // The server leaves this request unanswered only while the backup has all changes, so no ping is needed.
      if (command === BackupCommand.awaitUnsent && hasArrived) return Number.POSITIVE_INFINITY;
      // A request for a named lock that has reached the server waits for the lock's holder, like a long poll.
      const isForNews = LONG_POLLS.has(command) || (command === NAMED_LOCK_COMMANDS.claimName && hasArrived);
      // While a long poll is unanswered, the member pings the server at the member time-out. The awaited event, such as
      // an expiry, may depend on the server alone, so a paused server must be detected as quickly as a paused member.
      return isForNews ? parts.timing.memberTimeoutMs : 0;
    },
  };
}
