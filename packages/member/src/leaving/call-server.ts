/*
 * One request to the server from a process that is no member. Its session has a rid of its own, because servers refuse an evicted one.
 */
import { type BlockDevice, defer, type MemberSockets, type Transport } from "@holdfast/environment/internal";
import { type SessionPorts, startClientSession } from "@holdfast/net-reliable";
import {
  type CommitRecord,
  findBeacon,
  type QuorumRegion,
  readNewestRecord,
} from "@holdfast/quorum/internal";
import {
  ClosedError,
  type MemberTiming,
  sessionIdentityOf,
  type SuperBlock,
} from "@holdfast/volume/internal";
import { nearTransport } from "../link/near-transport.ts";

/** Options of {@link callServer}. */
export interface ServerCallOptions extends Required<SessionPorts> {
  readonly device: BlockDevice;
  readonly sockets?: MemberSockets;
  readonly superBlock: SuperBlock;
  readonly region: QuorumRegion;
  readonly timing: MemberTiming;
  /** The caller's member, if one has ended. A record that names it as the server is out of date. */
  readonly rid?: bigint;
  readonly signal: AbortSignal;
}

/**
 * Sends a request to the server that the volume records, and waits for the answer.
 *
 * @throws {@link ClosedError} when the volume records no server; the error of the session or of the device otherwise.
 */
export async function callServer(
  options: ServerCallOptions,
  command: number,
  body: Uint8Array,
): Promise<void> {
  const { device, clock, random, sockets, superBlock, region, timing, rid, signal } = options;
  const noServer = Promise.withResolvers<never>();
  let found: CommitRecord | undefined;
  const findServer = async (): Promise<string | undefined> => {
    found = await readNewestRecord(region, { device, clock }, found?.term ?? 0n);
    if (found !== undefined && found.address !== "" && found.writer !== rid) return found.address;
    throw new ClosedError();
  };
  const transport: Transport =
    sockets === undefined
      ? options.transport
      : nearTransport(options.transport, sockets, () => found?.writer);
  const session = startClientSession(
    {
      identity: sessionIdentityOf(superBlock),
      rid: random.u64() | 1n,
      timing: timing.session,
      findServer: () =>
        findServer().catch((error: unknown) => {
          noServer.reject(error);
          return undefined;
        }),
      findBeacon: (id) => findBeacon(region, device, id),
    },
    { clock, random, transport, cryptography: options.cryptography, log: options.log },
  );
  using _ = defer(() => session.close());
  await Promise.race([session.request(command, body, signal), noServer.promise]);
}
