/*
 * The parts of one server and the wires between them. Whoever needs a part that is made later gets it when it asks.
 */
import { type Deferred, deferred } from "@holdfast/environment";
import type { ServerSessions } from "@holdfast/net-reliable";
import { Beacons, isLastTerm, type Leadership, type QuorumRegion } from "@holdfast/quorum";
import { type LockServerDriver, createLockServer } from "../locks/lock-server-driver.ts";
import {
  Command,
  FORMAT_VERSION,
  quorumRegionOf,
  type VolumeSizes,
  sizesFor,
  newerFormatError,
  VolumeState,
} from "@holdfast/volume";
import { Membership } from "../membership/membership.ts";
import { Committer } from "../commits/committer.ts";
import { Compactor } from "../manifest/compactor.ts";
import { DeviceWatch } from "./device-watch.ts";
import { Evictions } from "../membership/evictions.ts";
import { FencingService } from "../membership/fencing/fencing-service.ts";
import { openingState } from "./opening.ts";
import { RequestRouter } from "./request-router.ts";
import { Operations } from "../commits/operations.ts";
import { ManifestService } from "../manifest/manifest-service.ts";
import { MemberService } from "../membership/member-service.ts";
import { Services } from "../service.ts";
import { SpaceService } from "../space/space-service.ts";
import type { ServerRoleOptions } from "./server-role.ts";
import { TermSupply } from "./term-supply.ts";
import { VolumeTrees } from "../commits/volume-trees.ts";
import { Watchdog } from "./watchdog.ts";

/** What the parts stand on. */
export interface ServerPartsOptions extends Omit<ServerRoleOptions, "onEnded"> {
  readonly leadership: Leadership;
  readonly sessions: ServerSessions;
  /** Answers `status`. */
  readonly status: () => Promise<Uint8Array>;
  /** The reign cannot go on. */
  readonly onFatal: (error: unknown) => void;
}

/** The parts of one server. */
export class ServerParts {
  readonly committer: Committer;
  readonly fencing: FencingService;
  readonly compactor: Compactor;
  readonly services: Services;
  readonly evictions: Evictions;
  readonly locks: LockServerDriver;
  readonly membership: Membership;
  readonly router: RequestRouter;
  /** Where elections take place. */
  readonly region: QuorumRegion;
  readonly terms: TermSupply;
  readonly watchdog: Watchdog;
  /** For members that greet. */
  readonly beacons: Beacons;
  /** Resolves when this server's own member is counted in. */
  readonly ownMember: Deferred<void> = deferred();
  readonly #options: ServerPartsOptions;
  readonly #sizes: VolumeSizes;
  readonly #operations: Operations;
  readonly #members: MemberService;
  readonly #call: ServerSessions["call"];
  #isOwnCountedIn = false;
  #isSettled = false;

  constructor(options: ServerPartsOptions) {
    const { sessions, layout, clock, timing, leadership, onFatal } = options;
    this.#options = options;
    this.#sizes = sizesFor(layout.dataCount);
    this.#call = (...args) => sessions.call(...args);
    const watch = new DeviceWatch(options.device);
    this.watchdog = new Watchdog({
      clock,
      timing,
      watch,
      leadership,
      address: sessions.address,
      isOwnMissing: () => this.#isOwnMissing,
      onEnd: onFatal,
    });
    this.region = quorumRegionOf(options.superBlock, layout);
    this.beacons = new Beacons(this.region, {
      device: watch.device,
      random: options.random,
      clock: options.clock,
    });
    this.committer = this.#makeCommitter(watch);
    const { committer } = this;
    this.#operations = new Operations({ committer, leadership, log: options.log });
    this.fencing = this.#makeFencingService();
    this.compactor = this.#makeCompactor();
    this.#members = this.#makeMembers();
    this.services = this.#makeServices();
    this.evictions = this.#makeEvictions(watch);
    this.locks = this.#makeLocks();
    this.membership = this.#makeMembership();
    this.router = this.#makeRequestRouter();
    this.terms = new TermSupply({
      ...options,
      region: this.region,
      committer: this.committer,
      device: watch.device,
    });
    this.ownMember.promise.then(
      () => {
        this.#isOwnCountedIn = true;
      },
      // Nobody may be waiting for it when the reign ends.
      () => {},
    );
  }

  /** What former servers left is dealt with. */
  settled(): void {
    this.#isSettled = true;
    this.compactor.freed();
  }

  /** A member that was killed held blocks, which come back when its journal is replayed and its end confirmed. */
  get #isSpaceComing(): boolean {
    const { roster } = this.membership;
    return !this.#isSettled || roster.hasAwaitedMembers || this.evictions.isRunning || this.fencing.isLooking;
  }

  /** Before the opening is recorded, nobody can find the address. */
  get #isOwnMissing(): boolean {
    const isAwaited = this.router.isOpen && !this.#isOwnCountedIn;
    return isAwaited && !this.membership.roster.isConnected(this.#options.rid);
  }

  #makeCommitter({ device }: DeviceWatch): Committer {
    const { superBlock, layout, rid, log, leadership, sessions, process, onFatal } = this.#options;
    const { term, adopted } = leadership;
    const former = VolumeState.decode(adopted.payload);
    if (former.formatVersion > FORMAT_VERSION) throw newerFormatError(former, device.url);
    const opening = openingState(former, adopted, { term, process });
    const { fsid } = superBlock;
    const data = { start: layout.dataBlock, lengthBlocks: Number(layout.dataCount) };
    const sizes = this.#sizes;
    const trees = new VolumeTrees({ device, fsid, rid, term, data, sizes }, opening);
    const onRecorded = (written: VolumeTrees): void => this.fencing.recorded(written);
    const { address } = sessions;
    return new Committer({ trees, leadership, address, log, onFatal, onRecorded }, opening);
  }

  #makeFencingService(): FencingService {
    const { rid, name, process, processes, fenceAgent, sockets, layout, clock, onFatal, log } = this.#options;
    return new FencingService({
      own: rid,
      name,
      process,
      processes,
      agent: fenceAgent,
      sockets,
      volumeBlocks: Number(layout.dataCount),
      clock,
      committer: this.committer,
      roster: () => this.membership.roster,
      onLooked: () => this.compactor.freed(),
      onGone: (member) => this.membership.gone(member),
      onFatal,
      log,
    });
  }

  #makeCompactor(): Compactor {
    const { clock, compactorLimits, layout, onFatal, log } = this.#options;
    return new Compactor({
      sizes: this.#sizes,
      dataBlocks: Number(layout.dataCount),
      committer: this.committer,
      clock,
      call: this.#call,
      workers: () => this.membership.roster.workers(),
      limits: compactorLimits,
      isSpaceComing: () => this.#isSpaceComing,
      onFatal,
      log,
    });
  }

  #makeMembers(): MemberService {
    const { clock, leadership, log } = this.#options;
    return new MemberService({
      committer: this.committer,
      operations: this.#operations,
      leadership,
      compactor: this.compactor,
      sizes: this.#sizes,
      clock,
      onOwner: (member) => this.fencing.left(member),
      log,
    });
  }

  /** A new service is one line here. */
  #makeServices(): Services {
    const { leadership } = this.#options;
    const common = {
      committer: this.committer,
      operations: this.#operations,
      leadership,
      compactor: this.compactor,
    };
    return new Services([this.#members, new SpaceService(common), new ManifestService(common)]);
  }

  #makeEvictions({ device }: DeviceWatch): Evictions {
    const { superBlock, rid, leadership, clock, onFatal, log } = this.#options;
    return new Evictions({
      device,
      fsid: superBlock.fsid,
      rid,
      term: leadership.term,
      clock,
      committer: this.committer,
      ownMember: this.ownMember.promise,
      onDone: (member) => {
        this.membership.evicted(member);
        this.fencing.evicted(member);
      },
      onFatal,
      log,
    });
  }

  #makeLocks(): LockServerDriver {
    const { leadership, clock, log } = this.#options;
    return createLockServer({
      term: leadership.term,
      commandInvalidate: Command.invalidate,
      call: this.#call,
      gate: () => leadership.check(),
      manifestVersion: () => this.committer.committed.manifestVersion,
      onBadPeer: (member, reason) => this.membership.expel(member, reason),
      onAwaited: () => this.membership.lockIsAwaited(),
      clock,
      log,
    });
  }

  #makeMembership(): Membership {
    const { rid, leadership, clock, timing, sessions, formerQuiet, isBehindOutage, onFatal, log } =
      this.#options;
    return new Membership(
      {
        own: rid,
        isLastTerm: () => isLastTerm(this.region, leadership),
        former: leadership.adopted.writer,
        isBehindOutage,
        clock,
        timing,
        committer: this.committer,
        members: this.#members,
        services: this.services,
        locks: this.locks,
        evictions: this.evictions,
        compactor: this.compactor,
        formerQuiet,
        evidenceOf: (member) => this.fencing.evidenceOf(member),
        onAwaited: (member) => this.fencing.awaited(member),
        bar: (member) => sessions.evict(member),
        onFatal,
        log,
      },
      this.ownMember,
    );
  }

  #makeRequestRouter(): RequestRouter {
    const { status, sessions, onFatal, log } = this.#options;
    return new RequestRouter({
      membership: this.membership,
      services: this.services,
      locks: this.locks,
      status,
      fence: (body) => this.fencing.fence(body),
      forgetSession: (member) => sessions.forget(member),
      onFatal,
      log,
    });
  }
}
