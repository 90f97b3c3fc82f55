/*
 * How a one-shot command reaches objects. If it may write the disk, it becomes a member, also beside a running one: the bytes then pass straight between
 * this process and the device, and what it leaves unfinished ends with it.
 */
import { defer, signalWithin, unlessAborted } from "@holdfast/environment/internal";
import { ReadOnlyError } from "@holdfast/member";
import type { CacheWait, FetchOptions, ObjectStore } from "@holdfast/object-store";
import { isMemberAddress } from "@holdfast/remote";
import { isNotableWait, openLastingObjects, Volume, VolumePort } from "@holdfast/volume-node";
import { openGrowing } from "@holdfast/database";
import { withEnding } from "../ending.ts";
import { UnavailableError } from "../exit-codes.ts";
import { printWarning } from "../output/output.ts";
import { probeServer } from "./probe-server.ts";
import {
  joinWith,
  type ReachOptions,
  reachRemote,
  superForCommand,
  unlessStuck,
  useAndLeave,
} from "./reach.ts";
import { readsAloneText } from "./read-alone.ts";
import type { StoresVolume } from "./stores-volume.ts";

/** What every command on objects is given. */
export interface StoresCommand extends ReachOptions {
  readonly url: string;
  /** Longest single wait for an origin. */
  readonly originWaitMs: number;
  readonly isQuiet: boolean;
}

/** The same for a command on one store. */
export interface StoreCommand extends StoresCommand {
  readonly store: string;
}

/** The options for each call of a command. */
export interface CallOptions extends FetchOptions {
  readonly signal: AbortSignal;
}

/** The minimum interval between two warnings with the same reason. */
const REMIND_EVERY_MS = 30_000;

/** Runs `use` as a member, and closes the volume cleanly. The signal aborts on SIGINT, on SIGTERM, and when a wait takes too long. */
export function withStores<T>(
  command: StoresCommand,
  use: (volume: StoresVolume, options: CallOptions) => Promise<T>,
): Promise<T> {
  const { url, waitMs, isJson } = command;
  return withEnding(async (ending) => {
    let shortage: Error | undefined;
    const onNoRoom = (error: Error): void => void (shortage = error);
    const tell = (warning: string): void => printWarning(isJson, warning);
    const reached = isMemberAddress(url)
      ? await reachRemote(url, command, ending)
      : await joinWith(
          (path, options) => openLastingObjects(path, options, (...call) => openGrowing(...call, { tell })),
          { ...command, found: await superForCommand(url, command), purpose: "objects", onNoRoom },
          ending,
        );
    const volume: StoresVolume = reached instanceof VolumePort ? new Volume(reached) : reached;
    const stopping = new AbortController();
    const stop = (reason: unknown): void => stopping.abort(reason);
    const signal = AbortSignal.any([ending, stopping.signal]);
    probeServer(() => askServer(volume, waitMs, signal), signal).catch(stop);
    const close = (): Promise<void> =>
      unlessAborted(volume.close(), signalWithin(waitMs), () => new UnavailableError(waitMs));
    return useAndLeave({ close }, isJson, async () => {
      using _ = defer(() => stopping.abort());
      try {
        const result = await unlessStuck(
          use(volume, { signal, onWait: waitReporter(command, stop) }),
          signal,
        );
        if (shortage !== undefined) printWarning(isJson, readsAloneText(shortage));
        return result;
      } catch (error) {
        // The command came to write, and the lack of room is why it cannot.
        if (shortage !== undefined && error instanceof ReadOnlyError) throw shortage;
        throw signal.aborted ? signal.reason : error;
      }
    });
  });
}

/** The same with a store that must exist. */
export function withStore<T>(
  command: StoreCommand,
  use: (store: ObjectStore, options: CallOptions) => Promise<T>,
): Promise<T> {
  return withStores(command, async (volume, options) =>
    use(await volume.objects(command.store, { create: false, signal: options.signal }), options),
  );
}

async function askServer(volume: StoresVolume, waitMs: number, ending: AbortSignal): Promise<void> {
  const signal = signalWithin(waitMs, ending);
  await volume.objectStores({ signal }).catch((error: unknown) => {
    throw signal.aborted ? new UnavailableError(waitMs) : error;
  });
}

function waitReporter(
  { originWaitMs, isJson }: StoresCommand,
  stop: (reason: Error) => void,
): (wait: CacheWait) => void {
  const toldMs = new Map<string, number>();
  return ({ reason, message, waitedMs }) => {
    if (waitedMs >= originWaitMs) return stop(new UnavailableError(originWaitMs, message, "origin"));
    if (!isNotableWait({ reason, message, waitedMs })) return;
    if (performance.now() - (toldMs.get(reason) ?? -Infinity) < REMIND_EVERY_MS) return;
    toldMs.set(reason, performance.now());
    printWarning(isJson, `still waiting: ${message}`);
  };
}
