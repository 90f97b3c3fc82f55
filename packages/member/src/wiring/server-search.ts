/* Finds the server in the newest record of the volume, and judges whether it uses this device and whether its process lives. */
import {
  type ByteStream,
  defer,
  DeviceError,
  type Transport,
  unlessError,
} from "@holdfast/environment/internal";
import { type CommitRecord, readNewestRecord, type Suspect } from "@holdfast/quorum/internal";
import { ProcessWatch } from "@holdfast/server/internal";
import {
  FORMAT_VERSION,
  grownLayout,
  livingVoters,
  type MemberProcess,
  newerFormatError,
  ownProcess,
  readNewestHints,
  sizesFor,
  SPARES_ENOUGH,
  truncationOf,
  VolumeState,
} from "@holdfast/volume/internal";
import { nearTransport } from "../link/near-transport.ts";
import { RecordedServer } from "../guards/recorded-server.ts";
import { foreignVolume } from "../guards/same-volume.ts";
import { UnsharedDevice } from "../guards/unshared-device.ts";
import { spareHoldMs } from "../voter/spare-hold.ts";
import type { PartsContext } from "./context.ts";

/**
 * To find out whether a server uses this device, the member watches it for as long as a live server takes to write this
 * many heartbeats (hints).
 */
const HINTS_WATCHED = 3;

/** The round trips of a greeting: the challenge, writing the beacon, reading it, and the welcome. */
const GREETING_EXCHANGES = 4;

/** The warning for a copy that is opened while its original is in use. */
const COPY_MESSAGE = "this is a copy of a volume that is in use; it goes on as a volume of its own";

/** Finds the current server for one member. */
export class ServerSearch {
  readonly #parts: PartsContext;
  readonly #recordedServer: RecordedServer = new RecordedServer();
  /** The process of the newest server found, keyed by its term. There is at most one entry. */
  readonly #servers: Map<bigint, MemberProcess> = new Map();
  /** The last server found. */
  serverAt: (Suspect & { readonly address: string; readonly term: bigint }) | undefined;
  /** Votes that a campaign needs, as far as this member knows. */
  votes: number;
  /**
   * The extra delay before this member campaigns, in milliseconds. It keeps elections from using up the spare extents
   * when servers have repeatedly died before their second commit.
   */
  spareHoldMs = 0;
  serverRelease: string | undefined;
  /** Whether to treat the device as a copy if the last server found turns out not to share it. */
  #mayBeCopy = false;
  #hasWarnedOfCopy = false;
  #areCachesFilled = false;
  #isLookingForSuccessor = false;
  readonly #serverWatch: ProcessWatch;
  readonly #unshared: UnsharedDevice;

  constructor(parts: PartsContext) {
    const { device, clock, processes } = parts.options;
    const { heartbeatMs } = parts.timing.quorum;
    this.#parts = parts;
    this.votes = parts.superBlock.votes;
    this.#serverWatch = new ProcessWatch({
      clock,
      processes,
      own: ownProcess(processes, device),
      memberOf: (term) => Promise.resolve(this.#servers.get(term)),
      isAwaited: (term) => this.#servers.has(term) && !parts.link.isConnected,
      onGone: (term) => parts.reign?.vacated(term),
    });
    this.#unshared = new UnsharedDevice({
      device,
      clock,
      region: parts.region,
      heartbeatMs,
      slackMs: () => parts.patience.slackMs,
      postponeCampaign: (term) => parts.reign?.heard(term),
      leave: (error) => parts.link.close(error),
    });
  }

  /** The votes that a campaign of this member needs. */
  get neededVotes(): number {
    return this.#parts.options.votes ?? this.votes;
  }

  /** True if the server's silence may be that of a process that waits for a processor. */
  isServerExcused(overdueMs: number, isGreeting: boolean): boolean {
    if (this.serverAt === undefined) return false;
    const exchanges = isGreeting ? GREETING_EXCHANGES : 1;
    return this.#parts.patience.extensionMs(this.serverAt, overdueMs, exchanges) > 0;
  }

  /**
   * Forgets the evidence so far that this member's device is not the server's. Call it when a server has accepted this
   * member, or the membership has ended.
   */
  settle(): void {
    this.#unshared.reset();
  }

  close(): void {
    this.#serverWatch.close();
  }

  /** Reaches this process's own server in memory, and any other server by its socket or its address. */
  transportToServers(): Transport {
    const { options, listener, rid } = this.#parts;
    const { clock, transport, sockets, rests = false } = options;
    const ridAt = (address: string): bigint | undefined =>
      this.serverAt?.address === address ? this.serverAt.rid : undefined;
    const remote = sockets === undefined ? transport : nearTransport(transport, sockets, ridAt);
    if (listener === undefined) return remote;
    return {
      // This process's own server is reached in memory. It is recognized by its rid, because servers in two containers
      // may have the same address.
      dial: (address, signal) =>
        ridAt(address) === rid
          ? listener.connectInMemory(clock, signal, { needsNoHeartbeat: rests })
          : remote.dial(address, signal),
      listen: (address, accept) => remote.listen(address, accept),
    };
  }

  /** Connects to the socket of the last server found; undefined if that server has none on this host. */
  async dialNear(signal: AbortSignal): Promise<ByteStream | undefined> {
    const { transport, sockets } = this.#parts.options;
    const address = this.serverAt && (await sockets?.addressOf(this.serverAt.rid));
    return address === undefined ? undefined : await transport.dial(address, signal);
  }

  /** Reads the server's address from the newest record, and notes how many votes replace that server. */
  async findServer(term: bigint): Promise<string | undefined> {
    // `link` and `reign` are not destructured here, because the first search for a server may begin before they exist.
    const { options, ownDevice, region, superBlock, geometry, rid } = this.#parts;
    const { device, clock, openTimeoutMs = Infinity, grower } = options;
    // Checks that the volume's file was not truncated or replaced, which may be why there is no server.
    await ownDevice.checkName?.();
    const record = await readNewestRecord(region, { device, clock }, term);
    if (record === undefined) {
      const error = await foreignVolume(device, superBlock);
      if (error !== undefined) this.#parts.link.close(error);
      return undefined;
    }
    const state = VolumeState.decode(record.payload);
    const unusable =
      state.formatVersion > FORMAT_VERSION
        ? newerFormatError(state, device.url)
        : await truncationOf(device, grownLayout(geometry.layout, state.addedBlocks));
    if (unusable !== undefined) {
      this.#parts.link.close(unusable);
      return undefined;
    }
    const { votes, server, release } = state;
    this.votes = votes;
    this.serverRelease = release;
    const limitMs = this.#parts.link.hasJoined ? Infinity : openTimeoutMs;
    // Voters may delay elections to save spare extents, which new servers use up. That is not needed if the volume is
    // still small and its growth will add more.
    const { sparesCount } = sizesFor(grownLayout(geometry.layout, state.addedBlocks).dataCount);
    const isSaving = sparesCount >= SPARES_ENOUGH || grower?.mayGainSpares() !== true;
    this.spareHoldMs = isSaving ? spareHoldMs(state, limitMs) : 0;
    if (record.address === "") {
      await this.#foundVacant(record);
      return undefined;
    }
    const mayBeCopy = options.isCopyOf?.(server) ?? (device.isLocal && server.isDeviceLocal);
    if (!mayBeCopy && record.writer !== rid) await this.#fillCaches();
    this.#mayBeCopy = mayBeCopy;
    this.#recordedServer.found(record);
    if (this.#recordedServer.isElsewhere) return undefined;
    this.#watchServer(record.term, { rid: record.writer, process: server });
    this.serverAt = { address: record.address, rid: record.writer, term: record.term, process: server };
    return record.address;
  }

  /**
   * Checks the volume for a newer server after a knock, which is a connection to this member's socket (Y21). A new
   * server knocks because this member may still be connected to a paused server.
   */
  async lookForSuccessor(): Promise<void> {
    const { link, reign, region, options } = this.#parts;
    if (this.#isLookingForSuccessor || !link.isCountedIn || reign?.isServing === true) return;
    this.#isLookingForSuccessor = true;
    using _ = defer(() => (this.#isLookingForSuccessor = false));
    try {
      const record = await readNewestRecord(region, options, link.term);
      if (record !== undefined) link.supersede(record.term);
    } catch (error) {
      // A failed search for a newer server is only logged. The knock that prompted it has also started the time-out for
      // the current server, and the search after that time-out warns if the error persists.
      options.log.debug({ event: "session.find-failed", err: error }, "the search for the server failed");
    }
  }

  /**
   * Called when the beacon of the server at `address` does not show on this device. If the device is a copy of that
   * server's volume, it has no server, so a voter campaigns without waiting for a time-out.
   */
  foundOtherDevice(address: string): void {
    const { record } = this.#recordedServer;
    if (address !== record.address) return;
    if (!this.#mayBeCopy) return this.#unshared.refused(record);
    if (!this.#recordedServer.refused(address)) return;
    this.#warnOfCopy(address);
    this.#parts.reign?.vacated(record.term);
  }

  /**
   * True if the recorded server uses this device, which shows in its changing heartbeats (hints) there. Its beacon is
   * not used, because that of another release may be unreadable.
   */
  async isServerHere(): Promise<boolean> {
    const { options, timing, patience, region } = this.#parts;
    const { device, clock } = options;
    const { writer, address } = this.#recordedServer.record;
    const watchMs = HINTS_WATCHED * timing.quorum.heartbeatMs + patience.slackMs;
    if (!this.#mayBeCopy) this.#unshared.refused(this.#recordedServer.record);
    const voters = await livingVoters(region, { device, clock }, watchMs);
    const isHere = voters.some(({ rid }) => rid === writer);
    if (!isHere && this.#mayBeCopy) this.#warnOfCopy(address);
    return isHere;
  }

  /**
   * True if the server's missing heartbeats should not yet start an election, because it may only be delayed. While the
   * server has ordered slower heartbeats and is still connected, the session's time-out decides instead.
   */
  isServerHeldUp(term: bigint): boolean {
    const server = this.serverAt;
    if (server === undefined || server.term < term) return false;
    const { link, patience } = this.#parts;
    return (link.idleMs > 0 && link.isConnected) || patience.isHeldUp(server);
  }

  /**
   * Reads the blocks of the voters' heartbeats once, to fill any cache between this member and the disk. A cache that
   * hides other hosts' writes then also hides the server's beacon, and is detected. An empty one would pass that test
   * (B10).
   */
  async #fillCaches(): Promise<void> {
    if (this.#areCachesFilled) return;
    this.#areCachesFilled = true;
    // A device error is ignored: one bad sector among the voters' heartbeats (hints) must not keep a member from
    // joining.
    await unlessError(readNewestHints(this.#parts.region, this.#parts.options.device), DeviceError);
  }

  /**
   * Called when the newest record names no server. A member that has not joined yet campaigns at once, but only if one
   * vote is enough. With more votes, it takes time to tell live voters from departed ones.
   */
  async #foundVacant({ term, writer }: CommitRecord): Promise<void> {
    const { link, reign, options, rid } = this.#parts;
    if (link.term !== 0n || this.neededVotes > 1) return;
    reign?.vacant(term, writer, options.isAlone !== undefined && (await options.isAlone(rid)));
  }

  #warnOfCopy(address: string): void {
    if (this.#hasWarnedOfCopy) return;
    this.#hasWarnedOfCopy = true;
    const { log, device } = this.#parts.options;
    log.warn({ event: "volume.is-copy", device: device.url, address }, COPY_MESSAGE);
  }

  /** Watches the process of a missing server. If it has ended on this host, the election need not wait for a timeout. */
  #watchServer(term: bigint, server: MemberProcess): void {
    if (this.#parts.reign === undefined) return;
    const { log } = this.#parts.options;
    this.#servers.clear();
    this.#servers.set(term, server);
    this.#serverWatch.watch(term).catch((error: unknown) => {
      log.warn(
        { event: "server.watch-failed", term, err: error },
        "the server's process cannot be looked at",
      );
    });
  }
}
