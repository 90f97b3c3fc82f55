/* Carries the requests of a member's watchers to the server. */
import { type Clock, doublingPause, sleep } from "@holdfast/environment/internal";
import type { LogAnswer, WatchPorts } from "@holdfast/item-store";
import {
  LogReply,
  LogRequest,
  OperationRefusedError,
  Refusal,
  WatchCommand,
} from "@holdfast/volume/internal";
import type { ManifestFollower } from "../manifest/manifest-follower.ts";
import type { ServerLink } from "../link/server-link.ts";

/** The retries while the server cannot read the log: about 15 s in all. */
const ATTEMPTS_MAX = 20;
const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 1000;

/** The ports of one member's watches. */
export function watchLink(
  link: Pick<ServerLink, "request">,
  manifest: Pick<ManifestFollower, "watched">,
  { clock, rid }: { readonly clock: Clock; readonly rid: bigint },
): WatchPorts {
  return {
    // A rid has 64 bits, and is random.
    countOrigin: rid >> 1n,
    watched: () => manifest.watched,
    open: (dataset, after) => ask(WatchCommand.open, { dataset, after }),
    read: (dataset, after) => ask(WatchCommand.read, { dataset, after }),
  };

  async function ask(command: number, request: LogRequest): Promise<LogAnswer> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return LogReply.decode(await link.request(command, LogRequest.encode(request)));
      } catch (error) {
        const isBusy = error instanceof OperationRefusedError && error.facts.refusal === Refusal.busy;
        if (!isBusy || attempt === ATTEMPTS_MAX) throw error;
      }
      await sleep(clock, doublingPause(attempt, PAUSE_MS_MIN, PAUSE_MS_MAX));
    }
  }
}
