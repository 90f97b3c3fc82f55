/* Warnings for an operator. They contain no figure that keeps changing, since a screen reader speaks each change. */
import { describeCycle, type LockList } from "@holdfast/lock-protocol/internal";
import { pathOperand, suggestedCommand, withoutSecrets } from "@holdfast/environment/internal";
import type { StatusReply } from "@holdfast/volume";
import { fullnessWarnings } from "./fullness.ts";

/** The warnings of one overview. */
export function warningsOf(status: StatusReply, { cycles, recoveryMs }: LockList): readonly string[] {
  return [
    ...problemsOf(status),
    ...(recoveryMs > 0
      ? ["The new server grants no named lock until the earlier holders have reported."]
      : []),
    ...cycles.map(({ steps }) => `Possible deadlock: ${describeCycle(steps)}.`),
  ];
}

/** The warnings that a status alone shows. Members and terms cause none while no process has the volume open. */
export function problemsOf(status: StatusReply, url?: string): readonly string[] {
  const isServed = status.server !== 0n;
  const { members, votes, freeBlocks, reservedBlocks, totalBlocks, termsUsed, termsMax } = status;
  const missing = members.filter(({ isConnected }) => !isConnected).length;
  const voters = members.filter(({ isVoter, isConnected }) => isVoter && isConnected).length;
  const isQuarantineLarge =
    status.quarantinedBlocks > 0n && 9n * status.quarantinedBlocks >= freeBlocks - reservedBlocks;
  const rules: readonly (readonly [applies: boolean, text: string])[] = [
    [
      isServed && missing > 0,
      `${missing === 1 ? "1 member is" : `${missing} members are`} not connected. Such a member is evicted when it is in the way; "holdfast fence" removes a dead one at once.`,
    ],
    [
      isServed && voters < votes,
      "Too few voters are connected to elect the next server: start more members.",
    ],
    [
      // The volume of a folder keeps a quarter free by growing, and most of that may be reserved while it is small.
      10n * (freeBlocks - reservedBlocks) < totalBlocks && 4n * freeBlocks < totalBlocks,
      "Less than a tenth of the volume is left for new data.",
    ],
    [status.isQuarantineAlarming || isQuarantineLarge, 'Much space is in quarantine: see "holdfast fence".'],
    [
      isServed && 100 * termsUsed >= 95 * termsMax,
      "The terms are nearly used up: fence the servers that died.",
    ],
    [status.longWait !== undefined, 'Locks wait for the lease of a silent member: see "holdfast status".'],
    [status.slowDeviceMs !== undefined, "The device is slow: calls take longer, and so does a fail-over."],
  ];
  return [
    ...new Set(status.damage?.summaries),
    ...fullnessWarnings(status, url),
    ...fenceWarnings(status, url),
    ...hungWarnings(status),
    ...rules.filter(([applies]) => applies).map(([, text]) => text),
  ];
}

/** A warning for each member whose device does not answer. */
export function hungWarnings({ hungMembers = [], members }: StatusReply): readonly string[] {
  return members
    .filter(({ rid }) => hungMembers.includes(rid))
    .map(
      ({ name }) =>
        `The device does not answer the member ${name}, which is evicted when it is in the way: check the path from its host to the disk.`,
    );
}

function fenceWarnings({ fenceFailure }: StatusReply, url = "URL"): readonly string[] {
  if (fenceFailure === undefined) return [];
  const list = suggestedCommand(["holdfast", "fence", pathOperand(withoutSecrets(url))]);
  return [
    `The fence fails, so the space of dead members stays in quarantine (${fenceFailure}). Repair it on the server's host, which tries again by itself, or confirm the deaths by hand: see "${list}".`,
  ];
}
