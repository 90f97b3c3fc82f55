/*
 * Opens a side of a replication, wherever it is.
 */
import { cancellable, type DatasetReceiver, type DatasetSender, defer } from "@holdfast/environment/internal";
import type { ClientSession } from "@holdfast/net-reliable";
import { connectEndpoint, endpointBelow } from "@holdfast/replication";
import { UsageError } from "@holdfast/text";
import { openLocalSide } from "./open-local-side.ts";
import type { SideAddress } from "./side-address.ts";
import type { SideSettings } from "./side-settings.ts";
import { startSshSession } from "./ssh-side.ts";
import { startTlsSession } from "./tls-side.ts";

/** What may be needed to reach a side. */
export interface SideOptions {
  /** The key of a `tls://` side. */
  readonly key?: Uint8Array;
  /** The program that is called in place of `ssh`. */
  readonly sshProgram?: string;
  /** How `holdfast` is called on the other host of an `ssh://` side; words of a shell. */
  readonly remoteCommand?: string;
  /** Where this process listens as a member of a volume. */
  readonly listen?: string;
  /** How a side of ZFS or btrfs is set up. */
  readonly settings?: SideSettings;
  /** Receives notices about a side, such as the upgrade of a volume. */
  readonly warn?: (message: string) => void;
  /** Ends the opening. */
  readonly signal?: AbortSignal;
}

/** How long the end of a session waits for the other host, in milliseconds. */
const FAREWELL_MS = 3000;

/**
 * Opens a side. The caller closes it.
 *
 * @throws UsageError, SshError, TransportError, or the error of the other host.
 */
export async function openSide(
  address: SideAddress,
  options: SideOptions = {},
): Promise<DatasetSender & DatasetReceiver> {
  const { key, sshProgram = "ssh", remoteCommand = "holdfast", listen, settings, warn, signal } = options;
  switch (address.type) {
    case "zfs":
    case "btrfs":
    case "volume":
      return openLocalSide(address, "owner", { listen, settings, warn });
    case "ssh": {
      const { session, failure } = startSshSession({
        ...address,
        program: sshProgram,
        remoteCommand,
        settings,
        warn,
      });
      return connected(session, failure, signal);
    }
    case "tls": {
      if (key === undefined)
        throw new UsageError(
          `a side of another host needs the key of ${address.client}: give it by --key-file`,
        );
      const session = await startTlsSession({ ...address, key }, signal);
      return endpointBelow(await connected(session, undefined, signal), address.path);
    }
  }
}

/** The side behind a session, unless a connection fails first. */
async function connected(
  session: ClientSession,
  failure: Promise<never> | undefined,
  signal: AbortSignal | undefined,
): Promise<DatasetSender & DatasetReceiver> {
  const greeting = connectEndpoint({
    request: (...args) => session.request(...args),
    requestStream: (...args) => session.requestStream(...args),
    close: () => sayFarewell(session),
  });
  try {
    return await cancellable(
      failure === undefined ? greeting : Promise.race([greeting, failure]),
      signal,
      "the connection",
    );
  } catch (error) {
    session.close();
    // The greeting fails with the session, and has no other handler.
    greeting.catch(() => undefined);
    throw error;
  }
}

/** Announces the end of the session, so that the other host does not wait for a reconnection. */
async function sayFarewell(session: ClientSession): Promise<void> {
  using _ = defer(() => session.close());
  try {
    await session.farewell(new Uint8Array(), AbortSignal.timeout(FAREWELL_MS));
  } catch {
    // The other host detects the end by its timeout.
  }
}
