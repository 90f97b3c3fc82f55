/* Collects from the parts of a member what its calls wait for. */
import type { MemberWaits, Obstacle } from "../status/member-waits.ts";
import type { MemberParts } from "./member-parts.ts";
import { waitsByDesign } from "./resting-connection.ts";

/** The id of the oldest request that a healthy server would answer soon. */
export function awaitedRequest(link: MemberParts["link"]): number | undefined {
  return link.oldestId((command) => !waitsByDesign(command));
}

/** @param awaitedServer - Tells why there is no server. */
export function waitsOf(parts: MemberParts, awaitedServer: () => string): MemberWaits {
  const { link, stalls, longWaits, log, timing } = parts;
  const ofServer = (): Obstacle[] => {
    if (link.failure !== undefined) return [];
    if (!link.isCountedIn) return [{ text: awaitedServer(), mark: `server after ${link.term}` }];
    const id = awaitedRequest(link);
    const text = `an answer of the server${longWaits.text === undefined ? "" : `: ${longWaits.text}`}`;
    return id === undefined ? [] : [{ text, mark: `answer ${id}` }];
  };
  return {
    log,
    closeMs: timing.closeMs,
    slowWritesCount: () => stalls.slowWritesCount,
    hasJoined: () => link.hasJoined,
    isMember: () => link.hasJoined && link.failure === undefined,
    failure: () => (link.failure === undefined ? stalls.failure : undefined),
    obstacles: () => [
      ...stalls.pendingMarks.map((mark) => ({ text: "the disk, which does not answer", mark })),
      ...(stalls.isSlow ? [{ text: "the disk, which is slow", mark: "slow", isMoving: true } as const] : []),
      ...ofServer(),
    ],
    giveUp: (error) => link.fail(error),
  };
}
