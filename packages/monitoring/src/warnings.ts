/* Warnings for an operator. They contain no figure that keeps changing, since a screen reader speaks each change. */
import { describeCycle, type LockList } from "@holdfast/lock-protocol/internal";
import {
  BLOCK_BYTES,
  hexId,
  pathOperand,
  suggestedCommand,
  withoutSecrets,
} from "@holdfast/environment/internal";
import { isShortOfRoom, type StatusReply, unconfirmedBlocks } from "@holdfast/volume/internal";
import { doThreadsKeepDying } from "./thread-deaths.ts";
import { backupWarnings } from "./backup-health.ts";
import { namesText } from "./figures.ts";
import { fullnessWarnings } from "./fullness.ts";
import { quoting, type Warning, withCause } from "./warning.ts";

const DAMAGED = 'The volume has damage: "holdfast status" shows where.';

/** The warnings of one overview. */
export function warningsOf(status: StatusReply, { cycles, recoveryMs }: LockList): readonly Warning[] {
  return [
    ...problemsOf(status),
    ...(recoveryMs > 0
      ? ["The new server grants no named lock until the earlier holders have reported."]
      : []),
    ...cycles.map(({ steps }) =>
      quoting(
        { given: describeCycle(steps), standIn: '"holdfast locks" shows who waits' },
        (cycle) => `Possible deadlock: ${cycle}.`,
      ),
    ),
  ];
}

/**
 * The warnings that a status alone shows. Members and terms cause none while no process has the volume open. A process that is paused or
 * slow on the server's host needs no operator, and neither does a volume that can grow enough by itself.
 */
export function problemsOf(status: StatusReply, url?: string): readonly Warning[] {
  const isServed = status.server !== 0n;
  const {
    members,
    votes,
    freeBlocks,
    reservedBlocks,
    termsUsed,
    termsMax,
    growthBytes = 0,
    longWait,
  } = status;
  const present = members.filter(({ isConnected, livesHere }) => isConnected || livesHere === true);
  const missing = members.filter(({ isConnected, livesHere }) => !isConnected && livesHere !== true);
  const voters = present.filter(({ isVoter }) => isVoter).length;
  const unconfirmed = unconfirmedBlocks(status);
  const roomBlocks = Number(freeBlocks - reservedBlocks) + growthBytes / BLOCK_BYTES;
  const isQuarantineLarge = unconfirmed > 0 && 9 * unconfirmed >= roomBlocks;
  const rules: readonly (readonly [applies: boolean, warning: Warning])[] = [
    [
      isServed && missing.length > 0,
      naming(
        missing,
        (names) =>
          `${missing.length === 1 ? "1 member is" : `${missing.length} members are`} not connected: ${names}. Such a member is evicted when it is in the way; "holdfast fence" removes a dead one at once.`,
      ),
    ],
    [
      isServed && voters < votes,
      "Too few voters are connected to elect the next server: start more members.",
    ],
    [
      status.isFull !== true && isShortOfRoom(status),
      'Less than a tenth of the usable space is left for new data: delete data, or give it more room. "holdfast df" shows what takes the space.',
    ],
    [
      doThreadsKeepDying(status),
      "The threads of this process keep dying: its log or its warnings have the cause.",
    ],
    [status.isQuarantineAlarming || isQuarantineLarge, 'Much space is in quarantine: see "holdfast fence".'],
    [
      isServed && 100 * termsUsed >= 95 * termsMax,
      "The terms are nearly used up: fence the servers that died.",
    ],
    [
      longWait !== undefined && longWait.livesHere !== true,
      'Locks wait for the lease of a silent member: see "holdfast status".',
    ],
    [status.slowDeviceMs !== undefined, "The device is slow: calls take longer, and so does a fail-over."],
  ];
  return [
    ...Array.from(new Set(status.damage?.summaries), (text) => ({ text, openText: DAMAGED })),
    ...fullnessWarnings(status, url),
    ...fenceWarnings(status, url),
    ...backupWarnings(status, url),
    ...hungWarnings(status),
    ...rules.filter(([applies]) => applies).map(([, warning]) => warning),
  ];
}

/** A warning for each member whose device does not answer. */
export function hungWarnings({ hungMembers = [], members }: StatusReply): readonly Warning[] {
  return members
    .filter(({ rid }) => hungMembers.includes(rid))
    .map((member) =>
      naming(
        [member],
        (name) =>
          `The device does not answer the member ${name}, which is evicted when it is in the way: check the path from its host to the disk.`,
      ),
    );
}

function naming(members: StatusReply["members"], sentence: (names: string) => string): Warning {
  const given = namesText(members.map(({ name }) => name));
  return quoting({ given, standIn: namesText(members.map(({ rid }) => hexId(rid))) }, sentence);
}

function fenceWarnings(status: StatusReply, url = "URL"): readonly Warning[] {
  const { fenceFailure } = status;
  if (fenceFailure === undefined) return [];
  const list = suggestedCommand(["holdfast", "fence", pathOperand(withoutSecrets(url))]);
  const byHand = unconfirmedBlocks(status) === 0 ? "" : `, or confirm the deaths by hand: see "${list}"`;
  return [
    withCause(
      fenceFailure,
      (cause) =>
        `The fence fails, so the space of dead members stays in quarantine (${cause}). Repair it on the server's host, which tries again by itself${byHand}.`,
    ),
  ];
}
