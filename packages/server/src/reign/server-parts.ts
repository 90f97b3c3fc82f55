/*
 * Builds the parts of one server, from the bottom up: roster, commits, compactor, lock table, objects, services, membership, router.
 *
 * A part calls only parts that were built before it. The exceptions are all in this file: the callbacks to `membership` and `objects`, the
 * hooks of services, the watchdog's query, and the notice of lifetimes to the own member.
 */
import type { BlockExtent } from "@holdfast/environment";
import type { ServerSessions } from "@holdfast/net-reliable";
import { Beacons, isLastTerm, type Leadership, Patience, type QuorumRegion } from "@holdfast/quorum/internal";
import { LockServerDriver } from "../locks/lock-server-driver.ts";
import { Command, quorumRegionOf, VolumeGeometry, VolumeState } from "@holdfast/volume/internal";
import { Membership } from "../membership/membership.ts";
import { Roster } from "../membership/roster.ts";
import { Committer } from "../commits/committer.ts";
import { Datasets } from "../datasets/datasets.ts";
import { Compactor } from "../manifest/compactor.ts";
import { Objects } from "../objects/objects.ts";
import { DeviceWatch } from "./device-watch.ts";
import { openingState } from "./opening.ts";
import { RequestRouter } from "./request-router.ts";
import { Operations } from "../commits/operations.ts";
import type { ServiceContext, Services } from "../service.ts";
import { createServices } from "../service-list.ts";
import { RollCall } from "../stalls/roll-call.ts";
import type { ServerRoleOptions } from "./server-role-options.ts";
import { TermSupply } from "./term-supply.ts";
import { VolumeTrees } from "../commits/volume-trees.ts";
import { Watchdog } from "./watchdog.ts";

/** Options of {@link ServerParts}. */
export interface ServerPartsOptions extends Omit<ServerRoleOptions, "onEnded"> {
  readonly leadership: Leadership;
  readonly sessions: ServerSessions;
  /** Blocks for the opening commit, if there is no spare. */
  readonly loan?: readonly BlockExtent[] | undefined;
  /** Answers `status`. */
  readonly status: () => Promise<Uint8Array>;
  /** Ends the reign after a failure. */
  readonly onFatal: (error: unknown) => void;
}

/** The parts of one server. */
export class ServerParts {
  readonly geometry: VolumeGeometry;
  readonly roster: Roster;
  readonly rollCall: RollCall;
  readonly committer: Committer;
  readonly compactor: Compactor;
  readonly objects: Objects;
  readonly services: Services;
  readonly locks: LockServerDriver;
  readonly membership: Membership;
  readonly router: RequestRouter;
  /** The region of the device that elections use. */
  readonly region: QuorumRegion;
  readonly terms: TermSupply;
  readonly watchdog: Watchdog;
  /** Proves to connecting members that they share the device. */
  readonly beacons: Beacons;
  readonly #options: ServerPartsOptions;
  readonly #call: ServerSessions["call"];

  constructor(options: ServerPartsOptions) {
    const { sessions, layout, clock, timing, leadership, log, onFatal } = options;
    this.#options = options;
    this.geometry = new VolumeGeometry(layout);
    const { patience = new Patience({ clock, heartbeatMs: timing.quorum.heartbeatMs }) } = options;
    this.roster = new Roster({
      clock,
      own: options.rid,
      former: leadership.adopted.writer,
      timing,
      log,
      patience,
    });
    this.rollCall = new RollCall({ clock, roster: this.roster, sessions, leadership });
    this.#call = (member, ...request) => {
      // A member that is away would never answer.
      this.roster.want(member);
      return sessions.call(member, ...request);
    };
    const watch = new DeviceWatch(options.device);
    this.watchdog = new Watchdog({
      clock,
      stillness: options.stillness,
      timing,
      watch,
      devicePace: options.devicePace,
      onStalling: () => this.rollCall.stalling(),
      leadership,
      get address() {
        return sessions.address;
      },
      // The address is published only with the opening record.
      isOwnMissing: () => this.router.isOpen && this.membership.isOwnMissing,
      onEnd: onFatal,
    });
    this.region = quorumRegionOf(options.superBlock, layout);
    this.beacons = new Beacons(this.region, {
      device: watch.device,
      random: options.random,
      clock: options.clock,
    });
    this.committer = this.#makeCommitter(watch);
    this.compactor = this.#makeCompactor();
    this.locks = this.#makeLocks();
    const common = {
      ...options,
      device: watch.device,
      fsid: options.superBlock.fsid,
      geometry: this.geometry,
      sizes: this.geometry.sizes,
      committer: this.committer,
      operations: new Operations({ committer: this.committer, leadership, log }),
      compactor: this.compactor,
      roster: this.roster,
      rollCall: this.rollCall,
      locks: this.locks,
      hooks: () => this.services,
      datasets: new Datasets(this.locks),
    };
    this.objects = new Objects({ ...common, nodeSweep: () => this.membership.fencing.sweeping });
    const context: ServiceContext = { ...common, objects: this.objects };
    this.services = createServices(context);
    this.membership = this.#makeMembership(context);
    this.router = this.#makeRequestRouter();
    this.terms = new TermSupply({
      ...options,
      region: this.region,
      committer: this.committer,
      device: watch.device,
    });
  }

  #makeCommitter({ device }: DeviceWatch): Committer {
    const { superBlock, layout, rid, log, leadership, sessions, process, onFatal } = this.#options;
    const { term, adopted } = leadership;
    const former = VolumeState.decode(adopted.payload);
    const opening = openingState(former, adopted, {
      term,
      process,
      fenceTag: this.#options.fenceAgent?.tag,
      loan: this.#options.loan,
      url: device.url,
    });
    const { fsid } = superBlock;
    const data = { start: layout.dataBlock, lengthBlocks: Number(layout.dataCount) };
    const { sizes } = this.geometry;
    const isQuarantineOfLiving = (): boolean => this.membership.fencing.isQuarantineOfLiving;
    const trees = new VolumeTrees({ device, fsid, rid, term, data, sizes, isQuarantineOfLiving }, opening);
    trees.manifest.onLifetimes = () => this.#options.operationHost?.onLifetimes?.(term);
    const onRecorded = (written: VolumeTrees): void => this.membership.fencing.recorded(written);
    return new Committer(
      {
        trees,
        leadership,
        get address() {
          return sessions.address;
        },
        log,
        onFatal,
        onRecorded,
      },
      opening,
    );
  }

  #makeCompactor(): Compactor {
    const { clock, compactorLimits, onFatal, log } = this.#options;
    const { geometry } = this;
    return new Compactor({
      sizes: geometry.sizes,
      get dataBlocks() {
        return Number(geometry.layout.dataCount);
      },
      committer: this.committer,
      clock,
      call: this.#call,
      workers: () => this.roster.workers(),
      limits: compactorLimits,
      onSpaceWanted: () => this.roster.wantSpace(),
      isSpaceComing: () => this.membership.isSpaceComing || this.objects.isSpaceComing,
      shrinkCaches: () => this.objects.space.shrinkCaches(),
      onFatal,
      log,
    });
  }

  #makeLocks(): LockServerDriver {
    const { leadership, clock, log, heapBytes } = this.#options;
    return new LockServerDriver({
      term: leadership.term,
      heapBytes,
      commandInvalidate: Command.invalidate,
      call: this.#call,
      gate: () => leadership.check(),
      manifestVersion: () => this.committer.committed.manifestVersion,
      onBadPeer: (member, reason) => this.roster.expel(member, reason),
      onAwaited: () => this.roster.requestWaits(),
      isBanned: (dataset) => this.committer.isBanned(dataset),
      clock,
      log,
    });
  }

  #makeMembership(context: ServiceContext): Membership {
    const { rid, leadership, fenceAgent } = this.#options;
    return new Membership({
      ...this.#options,
      ...context,
      own: rid,
      region: this.region,
      former: leadership.adopted.writer,
      isLastTerm: () => isLastTerm(this.region, leadership),
      agent: fenceAgent,
      services: this.services,
    });
  }

  #makeRequestRouter(): RequestRouter {
    const { status, sessions, onFatal, log } = this.#options;
    return new RequestRouter({
      membership: this.membership,
      services: this.services,
      status,
      forgetSession: (member) => sessions.forget(member),
      onFatal,
      log,
    });
  }
}
