/*
 * The calls of a member, for a process that may only read the device. The process does not join, so it is invisible to members and holds
 * no locks or blocks.
 */
import {
  BLOCK_BYTES,
  checkLive,
  makeAborter,
  optionsOf,
  signalOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { LIST_LOCKS_OPTIONS } from "@holdfast/lock-client/internal";
import { answerPartials } from "@holdfast/server/internal";
import { ClosedError, type SuperBlock } from "@holdfast/volume";
import { writeRestingBackup } from "./backup-at-rest.ts";
import { type EndpointMember, type EndpointParts, volumeEndpoint } from "@holdfast/volume-endpoint/internal";
import type { Member } from "../wiring/member.ts";
import { listPartials } from "../receiving/receiving.ts";
import { damageAtRest, type DamageCalls } from "./damage-at-rest.ts";
import { refuseWrite } from "./item-store-at-rest.ts";
import type { MemberCalls, Write } from "./member-calls.ts";
import { ObjectsAtRest } from "./objects-at-rest.ts";
import { type PortsAtRest, VolumeAtRest } from "./volume-at-rest.ts";

const WRITES: Pick<Member, Write> = {
  createDataset: refuseWrite,
  renameDataset: refuseWrite,
  destroyDataset: refuseWrite,
  transaction: refuseWrite,
  batch: refuseWrite,
  snapshot: refuseWrite,
  dropObjectStore: refuseWrite,
  endpoint: refuseWrite,
  tune: refuseWrite,
  fence: refuseWrite,
};

/** Opens a volume for reading; every write rejects with {@link ReadOnlyError}. @throws as {@link VolumeAtRest.recover}. */
export async function openReadOnly(superBlock: SuperBlock, ports: PortsAtRest): Promise<MemberCalls> {
  return readOnlyMember(await VolumeAtRest.recover(superBlock, ports), superBlock, ports).calls;
}

/** Like {@link openReadOnly}, with backups and an endpoint that only reads. @throws as {@link VolumeAtRest.recover}. */
export async function openForCopies(
  superBlock: SuperBlock,
  ports: PortsAtRest,
): Promise<MemberCalls & Pick<Member, "backup">> {
  return withBackups(await VolumeAtRest.recover(superBlock, ports), superBlock, ports);
}

/** Like {@link openForCopies}, but also works while members are running. @throws as {@link VolumeAtRest.ofNewestCommit}. */
export async function openNewestCommit(
  superBlock: SuperBlock,
  ports: PortsAtRest,
): Promise<MemberCalls & Pick<Member, "backup">> {
  return withBackups(await VolumeAtRest.ofNewestCommit(superBlock, ports), superBlock, ports);
}

/**
 * Like {@link openForCopies}, using {@link VolumeAtRest.salvage}. Its backups can skip damage, and it lists the data that a repair would
 * lose.
 */
export async function openSalvaged(
  superBlock: SuperBlock,
  ports: PortsAtRest,
): Promise<MemberCalls & Pick<Member, "backup"> & { readonly damage: DamageCalls }> {
  const volume = await VolumeAtRest.salvage(superBlock, ports);
  return { ...withBackups(volume, superBlock, ports), damage: damageAtRest(volume, superBlock.fsid, ports) };
}

function withBackups(
  volume: VolumeAtRest,
  superBlock: SuperBlock,
  ports: PortsAtRest,
): MemberCalls & Pick<Member, "backup"> {
  const { calls: reader, objects } = readOnlyMember(volume, superBlock, ports);
  return {
    ...reader,
    async endpoint(options) {
      const receiving: EndpointMember["receiving"] = {
        partials: () => listPartials((from) => volume.readTrees((trees) => answerPartials(trees, from))),
        tokenEpoch: async () => volume.tokenEpoch,
        begin: refuseWrite,
        discard: refuseWrite,
      };
      const parts: EndpointParts = {
        member: { ...reader, receiving },
        clock: ports.clock,
        sizeBytes: volume.sizeBytes,
        stores: async (signal) => objects.plainStores(signal),
        putStore: refuseWrite,
      };
      return volumeEndpoint(parts, options);
    },
    async *backup(options) {
      const { sizeBytes, tokenEpoch } = volume;
      const parts = { reader, objects: objects.keep(), sizeBytes, tokenEpoch };
      yield* writeRestingBackup({ ...parts, wallMs: ports.clock.wallMs() }, options);
    },
  };
}

function readOnlyMember(
  volume: VolumeAtRest,
  superBlock: SuperBlock,
  ports: PortsAtRest,
): { readonly calls: MemberCalls; readonly objects: ObjectsAtRest } {
  const ending = makeAborter();
  const identity = { rid: 0n, fsid: superBlock.fsid, label: superBlock.label };
  const objects = new ObjectsAtRest(volume, ports, ending.signal);
  const unlessAborted = (options: SignalOptions | undefined): VolumeAtRest => {
    checkLive(signalOf(options), "the read");
    return volume;
  };
  const calls: MemberCalls = {
    ...identity,
    ...WRITES,
    ending: ending.signal,
    mayStillWrite: false,
    olderProcesses: undefined,
    namedLocks: {
      lock: refuseWrite,
      tryLock: refuseWrite,
      leader: refuseWrite,
      locks: async (options) =>
        unlessAborted({ signal: optionsOf(options, LIST_LOCKS_OPTIONS).signal }).readTrees(async () => ({
          locks: [],
          omittedCount: 0,
          cycles: [],
          recoveryMs: 0,
        })),
    },
    catalog: { port: async (name, options) => unlessAborted(options).port(name), createPort: refuseWrite },
    dataset: async (name, options) => unlessAborted(options).dataset(name),
    datasets: async (options) => unlessAborted(options).datasets(),
    datasetInfos: (options) => volume.datasetInfos(options),
    objects: async (name, options) => objects.open(name, options),
    objectStores: async (options) => objects.list(options),
    space: (options) => volume.space(options),
    status: async (options) => unlessAborted(options).status(),
    statfs: async (options) =>
      unlessAborted(options).readTrees(async ({ dataBlocks, free }) => ({
        blockBytes: BLOCK_BYTES,
        totalBlocks: BigInt(dataBlocks),
        freeBlocks: BigInt(free.freeBlocks),
        availableBlocks: 0n,
      })),
    report: () => ({ ...identity, term: volume.term, isConnected: false, isServing: false }),
    async close() {
      volume.close();
      ending.abort(new ClosedError());
    },
  };
  return { calls, objects };
}
