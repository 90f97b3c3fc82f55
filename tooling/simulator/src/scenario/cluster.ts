/*
 * What the scenario knows of the thing it tests: a cluster of members that store text under text.
 */
import type { Clock } from "@holdfast/environment";
import type { ItemStore } from "@holdfast/sharing";
import type { Member } from "@holdfast/member";
import type { ObjectTreeEntry } from "@holdfast/object-store/internal";
import type { Anatomy } from "../atlas/anatomy.ts";
import type { FaultAtlas } from "../atlas/fault-atlas.ts";
import type { OperatorCommand } from "../liveness/printed-command.ts";
import type { Locker } from "../locks/locker.ts";
import type { RunConfig } from "../plan/run-config.ts";
import type { LandingJudge } from "../world/landings.ts";
import type { SimulatedDisk } from "../world/disk.ts";
import type { Medium } from "../world/medium.ts";
import type { SimulatedNetwork } from "../world/network.ts";
import type { SimulatedPorts } from "../world/ports.ts";
import type { SimulatedProcess } from "../world/process.ts";
import type { RandomStream } from "../world/random-stream.ts";
import type { SimulatedWorld } from "../world/world.ts";
import type { Counters } from "./counters.ts";

/** One write of a transaction; without a value it deletes. */
export interface KeyWrite {
  readonly key: string;
  readonly value: string | undefined;
}

/** What a member says of itself. */
export interface ClusterStatus {
  /** True if it serves the others now. */
  readonly isServing: boolean;
  /** Newest term it knows. */
  readonly term: bigint;
}

/** A member as the load on objects uses it. */
export interface ObjectMember {
  readonly stores: Pick<Member, "objects" | "objectStores" | "dropObjectStore" | "report">;
  readonly process: SimulatedProcess;
  readonly clock: Clock;
}

/** A member as the load of snapshots uses it. */
export interface DatasetMember {
  readonly member: Member;
  readonly clock: Clock;
  /** The number of the dataset of contending clients and pacers, in runs where it needs a name. */
  readonly sideId: bigint | undefined;
  /** True if its plain writes take the lane. */
  readonly hasLane: boolean;
}

/** A member that has opened the volume. */
export interface ClusterMember {
  /** For the load of contending clients, which skips members without one. */
  readonly store?: ItemStore;
  /** The same for the load on objects. */
  readonly objects?: ObjectMember;
  /** The same for the load of snapshots. */
  readonly datasets?: DatasetMember;
  /** Resolves when the write is acknowledged. */
  put(key: string, value: string): Promise<void>;
  /** Resolves when the deletion is acknowledged; an absent key is no error. */
  del(key: string): Promise<void>;
  /** Writes several keys at once or none. */
  transact(writes: readonly KeyWrite[]): Promise<void>;
  /** Values of several keys as of one moment. */
  readTogether(keys: readonly string[]): Promise<readonly (string | undefined)[]>;
  get(key: string): Promise<string | undefined>;
  /** All keys; each value was the key's at some moment during the call. */
  scan(): Promise<ReadonlyMap<string, string>>;
  /** Gives the server's role to that voter, which is its deputy for `deputyMs` if that is given. False if nothing was done. */
  handOver?(successor: bigint, deputyMs: number | undefined): Promise<boolean>;
  /** Leaves the cluster. */
  close(): Promise<void>;
  status(): ClusterStatus | Promise<ClusterStatus>;
}

/** The calls on items that members and clients without the disk both have. */
export type TextItems = Pick<ClusterMember, "put" | "del" | "transact" | "readTogether" | "get" | "scan">;

/** What a member is opened with. */
export interface OpenOptions {
  readonly ports: SimulatedPorts;
  /** The process it runs in; whoever knows its identity on the volume sets `process.rid`. */
  readonly process: SimulatedProcess;
  /** Where it listens; a member without an address never votes. */
  readonly listenAddress: string | undefined;
  /** Told when the membership ended by itself; the process is replaced then. */
  readonly onLost: (error: unknown) => void;
}

/** Where a cluster's watchers may look. */
export interface WatchedWorld {
  readonly world: SimulatedWorld;
  readonly network: SimulatedNetwork;
  readonly disk: SimulatedDisk;
}

/** What a cluster may use of the world it lives in, for judging and for drawing what the seed decides. */
export interface ClusterWorld {
  readonly config: RunConfig;
  /** For events worth counting. */
  readonly counters: Counters;
  /** Chance for the volume alone. */
  readonly random: RandomStream;
  /** The bytes of the device, past all ports. */
  readonly medium: Medium;
  /** Tells the atlas that elections have halted for want of a record; false if no damage to records explains that. */
  readonly halted: FaultAtlas["halted"];
  /** Tells the world who a process is on the volume, as soon as somebody says so. */
  readonly identify: (process: string, rid: bigint) => void;
  /** Told at once what is wrong with the whole. */
  readonly complain: (message: string) => void;
  /** Notes an event for people who read the log of a run; asked for the words only if somebody does. */
  readonly note: (process: string, what: () => string) => void;
  readonly watched: WatchedWorld;
}

/** A cluster that a scenario can put to the test. One object serves one run. */
export interface Cluster {
  /** Makes a fresh volume. */
  format(ports: SimulatedPorts): Promise<void>;
  open(options: OpenOptions): Promise<ClusterMember>;
  /** Starts the term slots afresh, while nobody is a member. */
  renew?(ports: SimulatedPorts): Promise<void>;
  /** Does what a command of an operator does, in its process. */
  runCommand?(command: OperatorCommand, options: Pick<OpenOptions, "ports" | "process">): Promise<void>;
  /** Lets a client without the disk contend for the named locks of the members. Call it within its process. */
  takeLocks?(locker: Locker): void;
  /** Judges each write that lands on the device. */
  readonly judgeLanding?: LandingJudge;
  /** Asked after everything was healed, until it is nothing: what must come to an end by itself, in words. */
  leftovers?(): readonly string[];
  /** Asked once everything is quiet and everybody has left: what is wrong with the whole, one complaint each. */
  inspect?(): readonly string[];
  /** The objects tree of the newest committed record. */
  objectEntries?(): readonly ObjectTreeEntry[];
  /** Given once before the run. */
  useWorld?(world: ClusterWorld): void;
  /** What may be damaged; without it nothing is. */
  readonly anatomy?: Anatomy;
}
