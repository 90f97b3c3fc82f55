/* The membership of a side. It begins with the first call, and ends when it is idle or lost. */
import { defer } from "@holdfast/environment/internal";
import { NoRestError, openNewestCommit } from "@holdfast/member/internal";
import { type VolumeEndpoint, VolumeEndpointError } from "@holdfast/volume-endpoint";
import {
  hasEarlierFormat,
  LastingVolume,
  type Membership,
  noticeLog,
  openByPlan,
  type OpenVolumeOptions,
} from "@holdfast/volume-node";
import { openGrowing } from "@holdfast/database";
import type { VolumeSide } from "./side-address.ts";

/** A volume that is idle for this long is closed, so that its disk can be removed. */
const IDLE_MS = 60_000;

/** The longest wait for the volume's server. */
const OPEN_MS = 60_000;

/** How this process is a member of a side. */
export interface MembershipOptions {
  /** Where it listens. */
  readonly listen?: string | undefined;
  /** Receives notices for the user. By default they become warnings of the process. */
  readonly warn?: ((message: string) => void) | undefined;
}

/** Runs calls on the endpoint of a volume. The runner repeats a call that failed with its membership. */
export interface SideCalls {
  use<T>(call: (endpoint: VolumeEndpoint) => Promise<T>): Promise<T>;
  /** Like `use`, for a call that changes nothing. It does not join a volume that joining would upgrade. */
  read<T>(call: (endpoint: VolumeEndpoint) => Promise<T>): Promise<T>;
  iterate<T>(call: (endpoint: VolumeEndpoint) => AsyncIterable<T>): AsyncGenerator<T>;
  /** Has the server commit a larger size. Uses a separate membership, because a full volume admits no member until it has grown. */
  commitSize(blockCount: bigint, signal: AbortSignal | undefined): Promise<void>;
  close(): Promise<void>;
}

/**
 * The first call opens the volume.
 *
 * @param isTarget - True once the side receives, so that any file grows. Without it, not even a folder grows.
 */
export function sideCalls(
  { url, root, stores }: VolumeSide,
  options: MembershipOptions,
  isTarget?: () => boolean,
): SideCalls {
  const { listen, warn = (message: string): void => process.emitWarning(message, "HoldfastWarning") } =
    options;
  // All that was received is committed, so the run has not failed.
  const onError = (error: unknown): void => warn(`cannot close ${url} cleanly: ${String(error)}`);
  const opened = new WeakMap<Membership, VolumeEndpoint>();
  let loss: Error | undefined;
  const opening = (): OpenVolumeOptions => ({
    ...(listen === undefined ? {} : { listen }),
    log: noticeLog(url, warn),
    openTimeoutMs: OPEN_MS,
    // A target of the source's size then takes every value that `open` has written there.
    longValues: true,
    // A copy from or to an unsafe mount is better than none. The log has the warning.
    unsafeMount: true,
  });
  const volume = new LastingVolume({
    // Another disk may be plugged in by the next opening.
    open: ({ onLost, signal }) =>
      isTarget === undefined
        ? openByPlan(url, { ...opening(), signal, onLost })
        : openGrowing(
            url,
            { ...opening(), signal, onLost },
            { tell: (warning) => warn(`${url}: ${warning}`), growsAnyFile: isTarget },
          ),
    async close(membership) {
      try {
        await opened.get(membership)?.close();
      } finally {
        await membership.volume.close();
      }
    },
    idle: { afterMs: IDLE_MS, onError },
    onLost: (error) => (loss = error),
  });
  const place = { url, dataset: root || undefined, stores };
  const endpoints = volume.derive(async (current, membership) => {
    const endpoint = await current.member.endpoint(place);
    opened.set(membership, endpoint);
    return endpoint;
  });
  const explained = (error: unknown, membership: Membership | undefined): unknown => {
    if (membership?.isLost !== true) return error;
    const message = `this process is no longer a member of ${url}: ${String(loss)}`;
    return new VolumeEndpointError("ERR_HOLDFAST_REPLICA_INTERRUPTED", message, { cause: error });
  };
  const use: SideCalls["use"] = (call) =>
    endpoints.once(async (endpoint, membership) => {
      try {
        return await call(endpoint);
      } catch (error) {
        throw explained(error, membership);
      }
    }, undefined);
  return {
    use,
    async read(call) {
      if (!(await hasEarlierFormat(url))) return await use(call);
      try {
        const reader = await openByPlan(url, { readOnly: true }, { read: openNewestCommit });
        try {
          return await call(await reader.member.endpoint(place));
        } finally {
          await reader.close();
        }
      } catch (error) {
        // Another call may have joined meanwhile, in order to write.
        if (!(error instanceof NoRestError) || (await hasEarlierFormat(url))) throw error;
        return await use(call);
      }
    },
    async *iterate(call) {
      using _ = defer(endpoints.hold());
      let membership: Membership | undefined;
      try {
        const bound = await endpoints.current(undefined);
        membership = bound.membership;
        yield* call(bound.value);
      } catch (error) {
        throw explained(error, membership);
      }
    },
    async commitSize(blockCount, signal) {
      const grown = await openByPlan(
        url,
        { ...opening(), ...(signal && { signal }) },
        { growsToBlocks: blockCount },
      );
      await grown.close().catch(onError);
    },
    close: () => volume.close().catch(onError),
  };
}
