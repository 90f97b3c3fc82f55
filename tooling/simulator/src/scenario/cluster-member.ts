/*
 * The cluster that is put to the test: real members of a real volume, on simulated ports.
 */
import {
  type BlockDevice,
  type BlockExtent,
  HoldfastError,
  invariant,
  type Logger,
  makeAborter,
  utf8,
} from "@holdfast/environment/internal";
import { confirmEnds, type ConfirmEndsOptions, openMember, type Member } from "@holdfast/member/internal";
import {
  formatVolume,
  layoutFor,
  quorumRegionOf,
  readSuper,
  type RenewOptions,
  RenewRefusedError,
  renewVolume,
  VOLUME_FORMAT_HASH,
  type VolumeLayout,
} from "@holdfast/volume/internal";
import { NOBODY } from "@holdfast/server/internal";
import type { Dataset } from "@holdfast/datasets/internal";
import type { ObjectTreeEntry } from "@holdfast/object-store/internal";
import { type CommitRecord, CorruptionError, type QuorumRegion, type TermExtent } from "@holdfast/quorum";
import type { Anatomy } from "../atlas/anatomy.ts";
import { VolumeAnatomy } from "../atlas/volume-anatomy.ts";
import { ElectionWatch } from "../coverage/election-watch.ts";
import { MemberWatch } from "../coverage/member-watch.ts";
import { snapshotPointsOf } from "../coverage/snapshot-points.ts";
import { TrafficWatch } from "../coverage/traffic-watch.ts";
import type { OperatorCommand } from "../liveness/printed-command.ts";
import { LockLoad } from "../locks/lock-load.ts";
import type { Locker } from "../locks/locker.ts";
import { objectOptionsOf } from "../objects/member-options.ts";
import { hasItems } from "../plan/run-config.ts";
import { serveRemoteClients } from "../remote/remote-ports.ts";
import { countQuickGets, restOptionsOf } from "../rest/resting-member.ts";
import { audit } from "../shadow/audit.ts";
import { datasetLeftovers } from "../shadow/dataset-audit.ts";
import { checkDurable, objectLeftovers } from "../shadow/object-audit.ts";
import { type CommittedVolume, ShadowMap } from "../shadow/shadow-map.ts";
import { makeSideDataset, needsSideDataset } from "../snapshots/side-dataset.ts";
import type { LandingWrite } from "../world/landings.ts";
import type { SimulatedPorts } from "../world/ports.ts";
import type { SimulatedProcess } from "../world/process.ts";
import { SimulatedKernels } from "../world/shared-files.ts";
import { SocketFolder } from "../world/socket-folder.ts";
import { QueueLoad } from "../queues/queue-load.ts";
import { WatchLoad } from "../watches/watch-load.ts";
import { ageVolume, GONE } from "./aged-volume.ts";
import type {
  Cluster,
  ClusterMember,
  ClusterStatus,
  ClusterWorld,
  DatasetMember,
  KeyWrite,
  ObjectMember,
  OpenOptions,
} from "./cluster.ts";
import { DatasetLoad } from "./dataset-load.ts";
import { IdLoad } from "./id-load.ts";
import { batch, countLaneCalls } from "./lane-calls.ts";
import { timingOf } from "./member-timing.ts";
import { RecordWatch } from "./record-watch.ts";

/** Audits of one run beside the last: every so many commits. */
const COMMITS_PER_AUDIT = 100;

/** A copy of 40 KiB takes several segments and commits. */
const RECEIVE_LIMITS = { segmentBlocks: 8, segmentsPerStage: 1 };

/** In a run with the lane, so many processes see the sockets. The requests of the others go by the session. */
const NEAR_SHARE = 0.85;

/** What judges a volume, once there is one. */
interface Judges {
  readonly region: QuorumRegion;
  readonly records: RecordWatch;
  readonly shadow: ShadowMap;
  readonly layout: VolumeLayout;
  readonly mkfs: BlockExtent;
  readonly anatomy: VolumeAnatomy;
  readonly elections: ElectionWatch;
  readonly members: MemberWatch;
}

/** A cluster of members as `@holdfast/member` makes them. */
export class MemberCluster implements Cluster {
  readonly #sockets: SocketFolder = new SocketFolder();
  #world: ClusterWorld | undefined;
  #judges: Judges | undefined;
  #datasets: DatasetLoad | undefined;
  #idLoad: IdLoad | undefined;
  #lockLoad: LockLoad | undefined;
  #watchLoad: WatchLoad | undefined;
  #queueLoad: QueueLoad | undefined;
  #kernels: SimulatedKernels | undefined;
  #sideId: bigint | undefined;
  #unfinished: readonly string[] | undefined;
  #commitCount = 0;
  /** True while an operator may be renewing the terms, which writes where no member may. */
  #mayRenew = false;

  readonly anatomy: Anatomy = {
    placeOf: (block) => this.#judges?.anatomy.placeOf(block),
    recordTwin: (block) => this.#judges?.anatomy.recordTwin(block),
    blocksOf: (kind) => this.#judges?.anatomy.blocksOf(kind) ?? [],
  };

  useWorld(world: ClusterWorld): void {
    this.#world = world;
    this.#datasets = new DatasetLoad(world, () => this.#judges?.shadow.newest?.image.datasets ?? []);
    this.#idLoad = new IdLoad(world);
    this.#lockLoad = new LockLoad(world);
    this.#watchLoad = new WatchLoad(world);
    this.#queueLoad = new QueueLoad(world);
    this.#kernels = new SimulatedKernels(world.random.fork("kernels"), (point) => world.counters.add(point));
  }

  readonly judgeLanding = (write: LandingWrite): string | undefined => {
    if (this.#mayRenew) return undefined;
    this.#judges?.elections.landed(write);
    return this.#judges?.records.judge(write) ?? this.#judges?.shadow.judge(write);
  };

  leftovers(): readonly string[] {
    return [
      ...this.#quarantined(),
      ...this.#unreturned(),
      ...objectLeftovers(this.objectEntries()),
      ...this.#datasetLeftovers(),
      ...(this.#datasets?.leftovers() ?? []),
      ...(this.#lockLoad?.leftovers() ?? []),
      ...(this.#watchLoad?.leftovers() ?? []),
      ...(this.#queueLoad?.leftovers() ?? []),
    ];
  }

  objectEntries(): readonly ObjectTreeEntry[] {
    return this.#judges?.shadow.newest?.image.objects ?? [];
  }

  /** Asked after each event, so it is computed once for each commit. */
  #datasetLeftovers(): readonly string[] {
    const image = this.#judges?.shadow.newest?.image;
    return image === undefined ? [] : (this.#unfinished ??= datasetLeftovers(image));
  }

  /** In a run without items, members take blocks for objects only, and return those that they did not record. */
  #unreturned(): readonly string[] {
    const config = this.#world?.config;
    if (config === undefined || hasItems(config)) return [];
    return [...(this.#judges?.shadow.newest?.image.members ?? [])]
      .filter(([rid, { grants }]) => rid !== NOBODY && grants.length > 0)
      .map(([rid]) => `member ${rid} has not returned its blocks`);
  }

  /** Blocks of dead members that an agent could have confirmed. */
  #quarantined(): readonly string[] {
    const newest = this.#judges?.shadow.newest;
    if (newest === undefined || this.#world?.config.volume.isFenced !== true) return [];
    return [...newest.image.quarantine]
      .filter(([owner]) => owner !== NOBODY && owner !== GONE && !newest.image.members.has(owner))
      .map(([owner, runs]) => `${runs.length} extents of member ${owner} are in quarantine`);
  }

  takeLocks(locker: Locker): void {
    this.#lockLoad?.start(locker);
  }

  inspect(): readonly string[] {
    return this.#audit();
  }

  async format(ports: SimulatedPorts): Promise<void> {
    const { device, random } = ports;
    const world = this.#world;
    invariant(world !== undefined, "the world is given before the run");
    const { volume } = world.config;
    const options = { label: "simulated", votes: volume.votes, termsMax: volume.termsMax };
    const superBlock = await formatVolume(device, options, random);
    const { fsid, termsMax } = superBlock;
    const layout = layoutFor(device.sizeBytes, termsMax);
    world.counters.add(volume.isAged ? "volume aged" : "volume fresh");
    const mkfs = volume.isAged
      ? await ageVolume({ device, fsid, layout, random: world.random })
      : { start: layout.dataBlock, lengthBlocks: 1 };
    this.#judges = makeJudges({
      world,
      layout,
      mkfs,
      region: quorumRegionOf(superBlock, layout),
      onCommitted: (record) => this.#committed(record),
    });
  }

  async renew(ports: SimulatedPorts): Promise<void> {
    const { fenceAgent } = ports;
    await this.#renew(ports, { fenceAgent, fenced: new Set() }).catch((error: unknown) => {
      if (!(error instanceof RenewRefusedError)) throw error;
      // Every process is dead and nothing is under way: the operator says so of those whom the agent does not know.
      return this.#renew(ports, { fenceAgent, fenced: new Set(error.suspects.map(({ rid }) => rid)) });
    });
  }

  async runCommand(command: OperatorCommand, options: Pick<OpenOptions, "ports" | "process">): Promise<void> {
    switch (command.type) {
      case "renew":
        return await this.#renew(options.ports, { fenced: command.fenced });
      case "fence-absent":
        return await this.#fenceAbsent(options);
    }
  }

  async #renew(
    { device, clock, random, processes }: SimulatedPorts,
    evidence: Pick<RenewOptions, "fenced" | "fenceAgent">,
  ): Promise<void> {
    const { signal } = makeAborter();
    this.#mayRenew = true;
    try {
      await renewVolume({ device, clock, rid: random.u64() | 1n, processes, signal, ...evidence });
    } finally {
      await this.#followRenewal(device);
    }
  }

  async #fenceAbsent({ ports, process }: Pick<OpenOptions, "ports" | "process">): Promise<void> {
    const { fenceAgent: _, ...own } = ports;
    const log = this.#overheard(ports.log, process);
    const open: ConfirmEndsOptions["open"] = async (first) => {
      await this.#followRenewal(ports.device);
      process.rid = undefined;
      const listenAddress = `sim://${process.host}:0`;
      try {
        return await openMember({ ...own, ...first, log, listenAddress, name: process.name });
      } catch (error) {
        this.#mayRenew = true;
        throw error;
      }
    };
    const { signal } = makeAborter();
    try {
      await confirmEnds({ ...own, choice: { type: "absent" }, operator: process.name, open, signal });
    } finally {
      await this.#followRenewal(ports.device);
    }
  }

  /** What was committed is judged by the records of a generation: those of the next one are judged afresh. */
  async #followRenewal(device: BlockDevice): Promise<void> {
    if (!this.#mayRenew) return;
    const [world, judges] = [this.#world, this.#judges];
    invariant(world !== undefined && judges !== undefined, "only a formatted volume is renewed");
    const { layout, mkfs } = judges;
    const region = quorumRegionOf((await readSuper(device, VOLUME_FORMAT_HASH)).superBlock, layout);
    this.#mayRenew = false;
    if (region.generation === judges.region.generation) return;
    this.#judges = makeJudges({
      world,
      layout,
      mkfs,
      region,
      onCommitted: (record) => this.#committed(record),
    });
  }

  async open(options: OpenOptions): Promise<ClusterMember> {
    const { process, listenAddress, onLost } = options;
    const { fenceAgent, ...ports } = options.ports;
    const volume = this.#world?.config.volume;
    this.#judges?.members.watch(process);
    const hasLane = this.#world?.config.hasLane === true;
    const resting = this.#world?.config.silenceMs === undefined ? undefined : this.#world;
    const isNear = resting !== undefined || (hasLane && process.random.fork("sockets").chance(NEAR_SHARE));
    const member = await openMember({
      ...ports,
      ...(resting && restOptionsOf(resting, ports.clock)),
      servesDatasets: this.#world?.config.isFolder === true,
      ...(isNear ? { sockets: this.#sockets.socketsOf(ports.transport) } : {}),
      ...(volume?.isFenced === true ? { fenceAgent } : {}),
      log: this.#overheard(ports.log, process),
      ...(listenAddress === undefined ? {} : { listenAddress }),
      name: process.name,
      lockLeaseMs: this.#lockLoad?.leaseOf(process),
      ...(this.#world && objectOptionsOf(this.#world.config, timingOf(this.#world.config, process))),
      receiveLimits: RECEIVE_LIMITS,
      sharedFiles: this.#kernels?.filesOf(process.machine),
      storeLimits: {
        feedBytes: this.#kernels?.feedBytes,
        memtableBytesMax: volume?.memtableBytes,
        readCacheBytesMax: volume?.readCacheBytes,
        blockCacheBytesMax: volume?.blockCacheBytes,
      },
      onLost,
    });
    process.rid = member.rid;
    if (this.#world !== undefined) countLaneCalls(member.store, this.#world.counters);
    for (const load of [this.#datasets, this.#idLoad]) load?.join(member, ports.clock);
    this.#lockLoad?.start({ process, clock: ports.clock, locks: member.namedLocks });
    for (const load of [this.#watchLoad, this.#queueLoad])
      load?.join({ member, process, clock: ports.clock });
    if ((this.#world?.config.remoteCount ?? 0) > 0)
      await serveRemoteClients(member, process.host, options.ports);
    const objects = { stores: member, process, clock: ports.clock };
    if (this.#world !== undefined && needsSideDataset(this.#world.config))
      this.#sideId ??= await makeSideDataset(member);
    const datasets = { member, clock: ports.clock, sideId: this.#sideId, hasLane };
    const dataset = await member.dataset();
    const get = resting === undefined ? (key: string) => dataset.get(key) : countQuickGets(dataset, resting);
    return new SimulatedMember({ datasets, objects, get }, dataset, (value) =>
      this.#acknowledged(member.rid, value),
    );
  }

  /** The log of a member, heard by the judges as well. */
  #overheard(log: Logger, process: SimulatedProcess): Logger {
    const heard =
      (level: "debug" | "info" | "warn") =>
      (facts: object, message: string): void => {
        this.#judges?.members.heard(process, facts as Readonly<Record<string, unknown>>);
        this.#judges?.records.heard(facts);
        this.#identify(facts, process);
        log[level](facts, message);
      };
    const error = (facts: object, message: string): void => {
      this.#judges?.members.heard(process, facts as Readonly<Record<string, unknown>>);
      this.#judgeHalt(facts);
      log.error(facts, message);
    };
    return { ...log, debug: heard("debug"), info: heard("info"), warn: heard("warn"), error };
  }

  /** Elections may halt only where both copies of a half are damaged. */
  #judgeHalt(facts: object): void {
    const { event, err } = facts as Readonly<Record<string, unknown>>;
    if (event !== "election.halted" || !(err instanceof CorruptionError)) return;
    if (err.code !== "ERR_HOLDFAST_RECORD_CORRUPT") return;
    this.#world?.counters.add("elections halted");
    const { term } = err.facts;
    const isExplained = this.#world?.halted(
      (half, copy) => this.#judges?.anatomy.isRecordUnreadable(term, half, copy) === true,
    );
    if (isExplained === false)
      this.#world?.complain(`elections halted over term ${term}, but each half has a copy that can be used`);
  }

  /** A member that has joined, or was elected, may die before it knows. */
  #identify(facts: object, process: SimulatedProcess): void {
    const { event, rid, name } = facts as Readonly<Record<string, unknown>>;
    if (typeof rid !== "bigint") return;
    if (event === "election.won") process.rid ??= rid;
    if (event === "member.joined" && typeof name === "string") this.#world?.identify(name, rid);
  }

  #acknowledged(rid: bigint, value: string): void {
    const complaint = this.#judges?.shadow.acknowledged(rid, value);
    if (complaint !== undefined) this.#world?.complain(complaint);
  }

  #committed(record: CommitRecord): void {
    this.#world?.counters.add("commit recorded");
    try {
      this.#judges?.shadow.committed(record);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      const message = `the committed record (${record.term}, ${record.seq}) reaches what is not there`;
      this.#world?.complain(`${message}: ${error.message}`);
      return;
    }
    if (this.#world !== undefined)
      checkDurable(this.objectEntries(), this.#world.medium).forEach(this.#world.complain);
    const image = this.#judges?.shadow.newest?.image;
    for (const point of image === undefined ? [] : snapshotPointsOf(image)) this.#world?.counters.add(point);
    this.#unfinished = undefined;
    this.#commitCount += 1;
    if (this.#commitCount % COMMITS_PER_AUDIT !== 0) return;
    for (const complaint of this.#audit()) this.#world?.complain(complaint);
  }

  #audit(): readonly string[] {
    const judges = this.#judges;
    const newest = judges?.shadow.newest;
    if (judges === undefined || newest === undefined) return [];
    const { shadow, layout, mkfs } = judges;
    const free = shadow.reader.freeOf(newest.image.state);
    this.#world?.counters.add("audit");
    return audit({ image: newest.image, free, layout, mkfs }).map(
      (complaint) => `in the committed record (${newest.term}, ${newest.seq}): ${complaint}`,
    );
  }
}

interface JudgesOptions {
  readonly world: ClusterWorld;
  readonly layout: VolumeLayout;
  readonly mkfs: BlockExtent;
  readonly region: QuorumRegion;
  readonly onCommitted: (record: CommitRecord) => void;
}

/** The judges of one generation of term slots. */
function makeJudges(options: JudgesOptions): Judges {
  const { world, layout, mkfs } = options;
  // All judges share this list, which grows with the commits.
  const extents: TermExtent[] = [];
  const region = { ...options.region, extents };
  const onCommitted = (record: CommitRecord): void => {
    extents.push(...(record.terms?.extents.slice(extents.length) ?? []));
    options.onCommitted(record);
  };
  const { counters, medium, watched, complain, note } = world;
  const shadow = new ShadowMap({ medium, layout, region, counters });
  const newest = (): CommittedVolume | undefined => shadow.newest;
  const elections = new ElectionWatch({ region, counters, medium });
  const traffic = new TrafficWatch(counters);
  watched.network.tap = traffic.sent;
  return {
    region,
    records: new RecordWatch({ region, counters, onCommitted, complain, note }),
    shadow,
    layout,
    mkfs,
    anatomy: new VolumeAnatomy({ layout, region, medium, newest }),
    elections,
    members: new MemberWatch({ ...watched, counters, elections, traffic }),
  };
}

type Get = (key: string) => Promise<Uint8Array | undefined>;

class SimulatedMember implements ClusterMember {
  readonly objects: ObjectMember;
  readonly datasets: DatasetMember;
  readonly #member: Member;
  readonly #dataset: Dataset;
  readonly #get: Get;
  readonly #onAcknowledged: (value: string) => void;
  /** The last deputy that it has named. */
  #deputy: bigint | undefined;

  constructor(
    {
      datasets,
      objects,
      get,
    }: { readonly get: Get; readonly datasets: DatasetMember; readonly objects: ObjectMember },
    dataset: Dataset,
    onAcknowledged: (value: string) => void,
  ) {
    this.objects = objects;
    this.datasets = datasets;
    this.#member = datasets.member;
    this.#dataset = dataset;
    this.#get = get;
    this.#onAcknowledged = onAcknowledged;
  }

  get store(): Member["store"] {
    return this.#member.store;
  }

  async put(key: string, value: string): Promise<void> {
    if (this.datasets.hasLane) return await this.transact([{ key, value }]);
    await this.#dataset.put(key, value);
    this.#onAcknowledged(value);
  }

  async del(key: string): Promise<void> {
    if (this.datasets.hasLane) return await this.transact([{ key, value: undefined }]);
    await this.#dataset.delete(key);
  }

  async transact(writes: readonly KeyWrite[]): Promise<void> {
    await batch(
      this.#dataset,
      writes.map(({ key, value }) => (value === undefined ? { key } : { key, value })),
      this.datasets.hasLane,
    );
    for (const { value } of writes) if (value !== undefined) this.#onAcknowledged(value);
  }

  readTogether(keys: readonly string[]): Promise<readonly (string | undefined)[]> {
    return this.#dataset.transaction(async (transaction) => {
      const values: (string | undefined)[] = [];
      for (const key of keys) {
        const value = await transaction.get(key);
        values.push(value === undefined ? undefined : utf8.decode(value));
      }
      return values;
    });
  }

  async get(key: string): Promise<string | undefined> {
    const value = await this.#get(key);
    return value === undefined ? undefined : utf8.decode(value);
  }

  async scan(): Promise<ReadonlyMap<string, string>> {
    const found = new Map<string, string>();
    for await (const { key, value } of this.#dataset.scan()) found.set(utf8.decode(key), utf8.decode(value));
    return found;
  }

  async handOver(successor: bigint, deputyMs: number | undefined): Promise<boolean> {
    const { clock } = this.datasets;
    if (deputyMs !== undefined) {
      clock.at(clock.now() + deputyMs, () => void this.#member.appoint(undefined));
      this.#deputy = successor;
      await this.#member.appoint(successor);
    }
    return await this.#member.handOver(successor);
  }

  close(): Promise<void> {
    return this.#member.close();
  }

  status(): ClusterStatus {
    const { isServing, term } = this.#member.report();
    // A principal says that it serves while its deputy does, which runs on another host here.
    const isByDeputy = this.#deputy !== undefined && this.#member.monitoring.servers[0]?.rid === this.#deputy;
    return { isServing: isServing && !isByDeputy, term };
  }
}
