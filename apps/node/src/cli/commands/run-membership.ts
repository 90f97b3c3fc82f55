/* The membership of `holdfast run`. It survives a failure of the device. An eviction ends it. */
import { openGrowing } from "@holdfast/database";
import type { Logger } from "@holdfast/environment";
import { nodeClock } from "@holdfast/platform-node";
import { DirectCaller, type Hosting } from "@holdfast/remote";
import { CommandAccess, LastingVolume, type OpenVolumeOptions, Volume } from "@holdfast/volume-node";

/** A caller gets `ReopeningError` after this time, well before a command gives up by itself. */
const PATIENCE_MS = 5000;

/** The membership of `holdfast run`, which is renewed after a failure of the device. */
export interface RunMembership {
  /** Between two memberships, this is the volume of the one that has ended. */
  readonly volume: Volume;
  /** The disk's error, if the disk is failing requests. */
  readonly diskFailure: Error | undefined;
  /** Runs each call once, without retries, through the current membership. */
  readonly hosting: Hosting;
  readonly access: CommandAccess;
  /** Rejects with the reason when this process cannot be a member any more. */
  readonly ended: Promise<never>;
  /** Leaves cleanly. @throws the error that ended the last membership, unless this call ended it. */
  close(): Promise<void>;
}

/** Resolves when this process is a member. @throws the errors of `openVolume`. */
export async function joinToRun(
  url: string,
  options: OpenVolumeOptions & { readonly log: Logger },
): Promise<RunMembership> {
  let latest: Volume;
  const lasting = new LastingVolume({
    open: ({ onLost, signal, fsid }, plan) =>
      openGrowing(url, { ...options, onLost, ...(fsid === undefined ? {} : { signal }) }, { plan }),
    rejoining: { role: "service", outlastsEvictions: false, log: options.log },
    patienceMs: PATIENCE_MS,
    onJoined: ({ volume }) => (latest = new Volume(volume)),
  });
  await lasting.current(undefined);
  const hosting: Hosting = (work) => lasting.once(() => work(latest), undefined);
  const direct = new DirectCaller(hosting, nodeClock);
  return {
    get volume() {
      return latest;
    },
    get diskFailure() {
      return lasting.waits?.failure;
    },
    hosting,
    access: new CommandAccess({
      via: "own membership",
      call: (call, request, options) => direct.call(call, request, options),
      close: () => lasting.close(),
    }),
    ended: lasting.ended,
    close: () => lasting.close().then(() => latest.close()),
  };
}
