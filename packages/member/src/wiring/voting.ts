/* A member as a voter: it starts its reign, and leaves if it can never be elected and no other server appears. */
import { type Cancel, isError } from "@holdfast/environment/internal";
import { isUnreadableJournal } from "@holdfast/item-store/internal";
import { CorruptionError, type Peer } from "@holdfast/quorum/internal";
import { DEFAULT_COMPACTOR_LIMITS } from "@holdfast/server/internal";
import { ownProcess, type VolumeLayout } from "@holdfast/volume/internal";
import type { ErrorMemory } from "../status/error-memory.ts";
import { nearTransport } from "../link/near-transport.ts";
import type { OperationLink } from "../items/operation-link.ts";
import { Reign } from "../voter/reign.ts";
import { awaitTurnAt, knockAt, probeAnswerOf, probeVoter } from "../voter/voter-probe.ts";
import { probeEnd } from "../voter/end-probe.ts";
import type { PartsContext } from "./context.ts";
import { rescueOf, SMALL_RESCUE } from "./rescue.ts";
import type { ServerSearch } from "./server-search.ts";

/** The parts of a member that its server role uses. */
export interface ServingParts {
  readonly operationHost: OperationLink;
  readonly recentErrors: () => ErrorMemory["recent"];
  /** Called when this member begins to serve. */
  readonly onServing: () => void;
}

/** One member's participation in elections. */
export class Voting {
  /** The last term that this member has won. */
  wonTerm = 0n;
  /** The message of the last unreadable journal that has stopped this server. */
  #unreadJournal: string | undefined;
  #cancelCheck: Cancel = () => {};
  readonly #parts: PartsContext;
  readonly #search: ServerSearch;

  constructor(parts: PartsContext, search: ServerSearch) {
    this.#parts = parts;
    this.#search = search;
  }

  close(): void {
    this.#cancelCheck();
  }

  /** Starts to vote; undefined if this member does not. */
  start(layout: VolumeLayout, { operationHost, recentErrors, onServing }: ServingParts): Reign | undefined {
    const { options, listener, link, superBlock, rid, timing, region, patience } = this.#parts;
    if (listener === undefined) return undefined;
    const { device, clock, random, cryptography, log, processes, fenceAgent, sockets } = options;
    const { compactorLimits = DEFAULT_COMPACTOR_LIMITS, name = "", grower, onStanding } = options;
    const { transport } = listener;
    const own = ownProcess(processes, device);
    const rescue = rescueOf(options);
    // Containers on one host have different host names, but the same boot id.
    const host = own.bootId === "" ? own.hostName : own.bootId;
    listener.answerWith(() => (this.#parts.reign?.isProbing === true ? probeAnswerOf(rid) : undefined));
    listener.watchArrivals(() => {
      this.#parts.reign?.wake();
      if (options.rests === true) void this.#search.lookForSuccessor();
    });
    listener.watchAddress(() => this.#listensAt(listener.address));
    const knock = async (other: bigint): Promise<boolean> =>
      knockAt(options.transport, await sockets?.addressOf(other));
    return Reign.start({
      mayRest: options.rests === true ? () => this.#mayRest() : undefined,
      watchWrites: options.watchWrites,
      knock: (server) => knock(server.rid),
      isServerHeldUp: (term) => this.#search.isServerHeldUp(term),
      hasDeputy: () => link.lease.deputy !== undefined,
      network: { host, isHostOnly: listener.isHostOnly, probe: (peer, signal) => this.#probe(peer, signal) },
      // An operator who repairs the volume is not kept waiting.
      holdMs: () => (rescue === undefined ? this.#search.spareHoldMs : 0),
      server: {
        onlyHost: listener.isHostOnly ? host : undefined,
        device,
        clock,
        random,
        transport,
        cryptography,
        log,
        superBlock,
        layout,
        rid,
        get listenAddress() {
          return listener.address;
        },
        checkAddress: (signal) => listener.checkAddress(signal),
        timing,
        compactorLimits,
        operationHost,
        inTurn: options.replayInTurn,
        onShortage: grower?.onShortage,
        enlarge: options.enlarge,
        onCompany: onStanding && ((hasCompany) => onStanding(hasCompany ? "needed" : "alone")),
        servesDatasets: options.servesDatasets,
        onLeases: options.onLeases,
        heapBytes: options.heapBytes,
        patience,
        knock,
        awaitTurn: async (other, signal) =>
          awaitTurnAt(options.transport, await sockets?.addressOf(other), signal),
        probeEnd: (member, signal) => probeEnd(options, member, signal),
        recentErrors,
        name,
        process: own,
        processes,
        fenceAgent,
        sockets,
        rescue: rescue ?? (grower?.mayGainSpares() === true ? SMALL_RESCUE : undefined),
      },
      region,
      votes: () => this.#search.neededVotes,
      slowWritesCount: () => this.#parts.stalls.slowWritesCount,
      onServing: () => {
        link.seek();
        onServing();
      },
      onEnded: () => onStanding?.("member"),
      onWon: (term) => {
        this.wonTerm = term;
        link.lease.won(term);
      },
      onHalted: (error, isForGood) => this.#halted(error, isForGood),
    });
  }

  #listensAt(address: string): void {
    const { reign, link, options } = this.#parts;
    reign?.addressChanged();
    link.restateAddress(address).catch((error: unknown) => {
      // Elections take the address from hints, and each commit has the server's. So the member can go on with an outdated record.
      if (link.failure === undefined)
        options.log.warn(
          { event: "address.unrecorded", address, err: error },
          "the volume keeps this member's former address",
        );
    });
  }

  /** A member that a new server still waits for must go on writing hints (Y9). */
  async #mayRest(): Promise<boolean> {
    const { sockets } = this.#parts.options;
    const server = this.#search.serverAt?.rid;
    if (server === undefined || !this.#parts.link.isCountedIn) return false;
    if (sockets === undefined) return true;
    const addresses = await Promise.all(
      [...new Set([this.#parts.rid, server])].map((rid) => sockets.addressOf(rid)),
    );
    return !addresses.includes(undefined);
  }

  /** Dials a voter as this member would if that voter served. */
  #probe(peer: Peer, signal: AbortSignal): Promise<boolean> {
    const { transport, sockets } = this.#parts.options;
    const way = sockets === undefined ? transport : nearTransport(transport, sockets, () => peer.rid);
    return probeVoter(way, peer, signal);
  }

  /** This process cannot be elected. If no other server appears, the opening fails with the reason, or the member leaves. */
  #halted(error: unknown, isForGood: boolean): void {
    const { link } = this.#parts;
    if (!isError(error)) return;
    // The volume is gone, so no server will ever appear.
    if (error instanceof CorruptionError && error.code === "ERR_HOLDFAST_TERMS_FOREIGN") link.close(error);
    if (isUnreadableJournal(error)) {
      // No server could replay this journal during the pause. Further attempts would only use up terms while calls wait.
      if (this.#unreadJournal === error.message) link.close(error);
      this.#unreadJournal = error.message;
    }
    if (isForGood) this.#leaveIfAlone(error, false);
    else
      this.#afterRecovery(() => {
        if (link.term === 0n && !link.isConnected) link.close(error);
      });
  }

  /** @param wasAlone - The previous check found no server either. A member that has joined waits twice, to leave time for an election. */
  #leaveIfAlone(error: Error, wasAlone: boolean): void {
    const { link } = this.#parts;
    this.#afterRecovery(() => {
      const isAlone = !link.isConnected;
      if (isAlone && (wasAlone || link.term === 0n)) link.close(error);
      else this.#leaveIfAlone(error, isAlone);
    });
  }

  #afterRecovery(check: () => void): void {
    const { options, timing, link } = this.#parts;
    const { clock } = options;
    this.#cancelCheck = clock.at(clock.now() + timing.recoveryMs, () => {
      if (link.failure === undefined) check();
    });
  }
}
