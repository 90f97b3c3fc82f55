/*
 * A resting sender watches the server while the backup lacks a change (Y19).
 *
 * Only the server has the timer of the backup, and a write under a cached lock does not wait for the server. So the sender keeps asking for
 * unsent changes. The server holds the question while there are none, which needs no timer. A paused server does not acknowledge the next
 * question, and is replaced (Y18).
 */
import type { Cancel, Clock } from "@holdfast/environment";
import { BackupCommand, EMPTY_BODY } from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";

/** Asks again `pauseMs` after each answer, until it is cancelled. */
export function watchUnsent(
  server: Pick<ServerLink, "call" | "failure">,
  clock: Clock,
  pauseMs: number,
): Cancel {
  let isOver = false;
  let cancelTimer: Cancel | undefined;
  const ask = (): void => {
    // A refusal shows a running server too.
    server.call(BackupCommand.awaitUnsent, EMPTY_BODY, () => {
      if (!isOver && server.failure === undefined) cancelTimer = clock.at(clock.now() + pauseMs, ask);
    });
  };
  ask();
  return () => {
    isOver = true;
    cancelTimer?.();
  };
}
