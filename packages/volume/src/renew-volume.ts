/*
 * Renewal of the term slots, off line: what `holdfast renew` does.
 *
 * A renewal is unsafe while another process may still write to the slots: a late write would land on blocks of the new
 * generation. So it is refused while a voter is alive, or while the volume records a process whose end is not confirmed. Silence
 * is no confirmation. An end is confirmed by evidence on the volume, by the absence of a process of this host, by the fence
 * agent, or by the operator.
 *
 * The super block is written twice. The first write marks the renewal as under way and names its process; the second marks it as
 * done. In between, the volume cannot be opened. Readers use the first copy of the super block, so that copy is written first at
 * the start and last at the end. While it says "under way", the renewal can be run again; repeating a finished step changes nothing.
 */
import { BTree } from "@holdfast/btree";
import {
  type BlockDevice,
  blockOffset,
  type Clock,
  type FenceAgent,
  type FenceTarget,
  hexId,
  HoldfastError,
  type Processes,
  onAbort,
} from "@holdfast/environment";
import {
  areTermsUsedUp,
  type CommitRecord,
  CorruptionError,
  type IoPorts,
  lastTerm,
  newestLap,
  nextGeneration,
  type QuorumRegion,
  readRecordToRenew,
  renewQuorum,
} from "@holdfast/quorum";
import { VOLUME_FORMAT_HASH } from "./formats.ts";
import { MemberRecords } from "./records/member-records.ts";
import { FIRST_FORMAT_VERSION } from "./format-version.ts";
import { layoutFor, type VolumeLayout } from "./layout.ts";
import { livingVoters } from "./living-voters.ts";
import { NodeStore } from "./node-store.ts";
import { isProvenGone, ownProcess, type ProcessRecord, willSeeEnd } from "./process-record.ts";
import { quorumRegionOf } from "./quorum-region.ts";
import { takeTicket } from "./renewal-ticket.ts";
import { sizesFor } from "./sizes.ts";
import { readSuperToRenew, sealSuper, type SuperBlock } from "./super-block.ts";
import { withSpares } from "./spares.ts";
import { VolumeState } from "./volume-state.ts";

/** The renewing process, and what it knows of the others. */
export interface RenewOptions {
  /** The volume. No other process on this host should have it open. */
  readonly device: BlockDevice;
  readonly clock: Clock;
  /** Identity of the renewer: random, not 0, new each time. */
  readonly rid: bigint;
  /** Knows of processes of this host. */
  readonly processes?: Processes;
  /** Is asked about each process whose end has no other evidence. */
  readonly fenceAgent?: FenceAgent;
  /** Members of which the operator says that they can never write again. */
  readonly fenced: ReadonlySet<bigint>;
  /** Gives up asking the agent. */
  readonly signal: AbortSignal;
  /** True if no operator is present. A new renewal then needs used-up terms and a ticket that excludes other renewers. */
  readonly isUnattended?: boolean;
}

/** What a renewal has done. */
export interface RenewReport {
  readonly fsid: bigint;
  readonly generation: number;
  /** The terms there are now: the first is taken. */
  readonly firstTerm: bigint;
  readonly lastTerm: bigint;
  /** True if an earlier one had been interrupted. */
  readonly wasResumed: boolean;
  /** Ids in `fenced` that the volume does not record. Empty if an interrupted renewal was resumed: that one knew them. */
  readonly strangers: readonly bigint[];
}

/** A process that may still write to the term slots. */
export interface Suspect {
  readonly rid: bigint;
  /** For people. */
  readonly name: string;
  readonly address: string;
  readonly process: ProcessRecord;
}

const REASONS = {
  alive: "while these are alive and voting: stop every member, then try again: ",
  unconfirmed:
    'while these are not confirmed dead: make sure that each can never write to the device again, then try again with "--fenced RID" for each: ',
  renewing: "by two at once: wait until this one is done: ",
  "renewing-elsewhere":
    'by two at once: wait until this one is done; if it has died, make sure that it can never write to the device again, then try again with "--fenced RID": ',
  worn: 'by itself any more, since too many renewals were interrupted, or blocks for them cannot be read: run "holdfast renew" while nothing else has the volume open',
} as const;

/** The term slots cannot be renewed now. */
export class RenewRefusedError extends HoldfastError<
  "ERR_HOLDFAST_RENEW_REFUSED",
  { readonly members: string }
> {
  /** The processes that prevent the renewal. */
  readonly suspects: readonly Suspect[];
  /** True if one of them is about to do what was asked for. */
  readonly isUnderWay: boolean;

  /** @param strangers - Given as fenced, and unknown to the volume: mostly mistyped. */
  constructor(suspects: readonly Suspect[], why: keyof typeof REASONS, strangers: readonly bigint[] = []) {
    const members = suspects
      .map(({ rid, name }) => `${hexId(rid)}${name === "" ? "" : ` (${name})`}`)
      .join(", ");
    const unknown =
      strangers.length === 0
        ? ""
        : `; unknown to the volume, but given as fenced: ${strangers.map(hexId).join(", ")}`;
    super(
      "ERR_HOLDFAST_RENEW_REFUSED",
      "conflict",
      `the terms cannot be renewed ${REASONS[why]}${members}${unknown}`,
      {
        members,
      },
    );
    this.suspects = suspects;
    this.isUnderWay = why === "renewing" || why === "renewing-elsewhere";
  }
}

/**
 * Starts the term slots of a volume afresh. Terms go on rising.
 *
 * @throws {@link RenewRefusedError} `ERR_HOLDFAST_RENEW_REFUSED`; nothing was written then.
 * @throws {@link CorruptionError} `ERR_HOLDFAST_RECORD_CORRUPT` when the newest record is damaged.
 * @throws {@link VolumeError} when it is no volume; {@link DeviceError}: run it again.
 */
export async function renewVolume(options: RenewOptions): Promise<RenewReport> {
  const { device } = options;
  const { superBlock: first } = await readSuperToRenew(device, VOLUME_FORMAT_HASH);
  for (let superBlock = first; ;) {
    const done = await renewOnce(options, superBlock);
    if (done !== undefined) return done;
    // Another renewer was faster.
    ({ superBlock } = await readSuperToRenew(device, VOLUME_FORMAT_HASH));
    if (superBlock.generation > first.generation && !superBlock.isRenewing)
      return reportOf(superBlock, { wasResumed: false, strangers: [] });
  }
}

/** Resolves with nothing when the volume has changed meanwhile. */
async function renewOnce(options: RenewOptions, superBlock: SuperBlock): Promise<RenewReport | undefined> {
  const { device, clock, isUnattended = false } = options;
  const region = regionOf(superBlock);
  const isAsked = !isUnattended || superBlock.isRenewing;
  if (!isAsked && !(await areTermsUsedUp(region, { device, clock })))
    return reportOf(superBlock, { wasResumed: false, strangers: [] });
  let before: BeforeRenewal;
  try {
    before = await lookAt(options, superBlock);
  } catch (error) {
    // The records of a generation look damaged when the next one takes their place.
    const isDamage = error instanceof CorruptionError;
    if (isDamage && !(await isSameSuper(device, superBlock))) return undefined;
    throw error;
  }
  const ticket = await takeTicketFor(options, superBlock);
  try {
    // Another renewer may have been faster between the look and the ticket.
    return (await isUnchanged(device, clock, before))
      ? await renewSlots(
          options,
          superBlock,
          before.strangers.filter((rid) => !ticket.passed.has(rid)),
        )
      : undefined;
  } finally {
    await ticket.giveBack();
  }
}

/** The volume as it is to be renewed. */
interface BeforeRenewal {
  readonly superBlock: SuperBlock;
  /** Undefined if a renewal is to go on. */
  readonly record: CommitRecord | undefined;
  readonly strangers: readonly bigint[];
}

/** Checks that no other process can still write to the slots. @throws {@link RenewRefusedError} */
async function lookAt(options: RenewOptions, superBlock: SuperBlock): Promise<BeforeRenewal> {
  const { device, clock } = options;
  const region = regionOf(superBlock);
  const voters = await livingVoters(region, { device, clock });
  if (voters.length > 0) throw new RenewRefusedError(voters.map(asSuspect), "alive");
  const record = superBlock.isRenewing ? undefined : await readNewest(superBlock, { device, clock });
  const { possible, confirmed } =
    record === undefined
      ? { possible: [formerRenewer(superBlock)], confirmed: options.fenced }
      : await suspectsOf(record, device, region);
  const known = new Set([...confirmed, ...possible.map((suspect) => suspect.rid)]);
  const strangers = [...options.fenced].filter((fenced) => !known.has(fenced));
  const suspects = await unconfirmed(possible, options);
  if (suspects.length > 0) throw new RenewRefusedError(suspects, "unconfirmed", strangers);
  return { superBlock, record, strangers };
}

async function isUnchanged(
  device: BlockDevice,
  clock: Clock,
  { superBlock, record }: BeforeRenewal,
): Promise<boolean> {
  if (!(await isSameSuper(device, superBlock))) return false;
  if (record === undefined) return true;
  const { term, seq } = await readNewest(superBlock, { device, clock });
  return term === record.term && seq === record.seq;
}

/** True if no renewal has begun or ended since `before` was read. */
async function isSameSuper(device: BlockDevice, before: SuperBlock): Promise<boolean> {
  const { superBlock } = await readSuperToRenew(device, VOLUME_FORMAT_HASH);
  return (["generation", "isRenewing", "renewer"] as const).every(
    (name) => superBlock[name] === before[name],
  );
}

/** The right to renew. */
interface HeldTicket {
  readonly giveBack: () => Promise<void>;
  /** Earlier renewers that are gone. */
  readonly passed: ReadonlySet<bigint>;
}

/** One renews at a time. @throws {@link RenewRefusedError} */
async function takeTicketFor(options: RenewOptions, { fsid, generation }: SuperBlock): Promise<HeldTicket> {
  const { device, clock, rid, processes, isUnattended = false } = options;
  const process = ownProcess(processes, device);
  const passed = new Set<bigint>();
  const outcome = await takeTicket({
    device,
    clock,
    fsid,
    generation: generation + 1,
    rid,
    process,
    isGone: async (holder) => {
      const isGone = (await unconfirmed([{ ...holder, name: "", address: "" }], options)).length === 0;
      if (isGone) passed.add(holder.rid);
      return isGone;
    },
  });
  switch (outcome.type) {
    case "taken":
      return { giveBack: outcome.giveBack, passed };
    case "busy": {
      const { holder } = outcome;
      const why = willSeeEnd(process, holder.process) ? "renewing" : "renewing-elsewhere";
      throw new RenewRefusedError([{ ...holder, name: "", address: "" }], why);
    }
    case "none":
      if (isUnattended) throw new RenewRefusedError([], "worn");
      return { giveBack: () => Promise.resolve(), passed };
  }
}

async function renewSlots(
  { device, clock, rid, processes }: RenewOptions,
  superBlock: SuperBlock,
  strangers: readonly bigint[],
): Promise<RenewReport> {
  // A process that resumes this renewal finds the same slots in the super block.
  const region = await regionToRenew(superBlock, { device, clock });
  const { generation: former, termBase: formerBase } = region;
  const renewing = {
    ...superBlock,
    generation: former,
    termBase: formerBase,
    renewer: rid,
    renewerProcess: ownProcess(processes, device),
  };
  await writeSupers(device, { ...renewing, isRenewing: true }, "first-copy-first");
  const { grantBlocks } = sizesFor(layoutOf(superBlock).dataCount);
  const isEndless = superBlock.formatVersion > FIRST_FORMAT_VERSION;
  const renewed = (payload: Uint8Array): Promise<Uint8Array> =>
    withSpares(payload, { nodes: new NodeStore(device, region.fsid), grantBlocks });
  await renewQuorum(region, { device, clock }, renewed, isEndless);
  const { generation, termBase } = nextGeneration(region);
  const done = { ...renewing, generation, termBase, isRenewing: false };
  await writeSupers(device, done, "first-copy-last");
  return reportOf(done, { wasResumed: superBlock.isRenewing, strangers });
}

function reportOf(superBlock: SuperBlock, how: Pick<RenewReport, "wasResumed" | "strangers">): RenewReport {
  const { fsid, generation, termBase } = superBlock;
  return { fsid, generation, firstTerm: termBase + 1n, lastTerm: lastTerm(regionOf(superBlock)), ...how };
}

function layoutOf({ blockCount, termsMax }: SuperBlock): VolumeLayout {
  return layoutFor(blockOffset(blockCount), termsMax);
}

function regionOf(superBlock: SuperBlock): QuorumRegion {
  return quorumRegionOf(superBlock, layoutOf(superBlock));
}

/** The slots in their newest lap: a renewal begins the one behind it. */
async function regionToRenew(superBlock: SuperBlock, ports: IoPorts): Promise<QuorumRegion> {
  const region = regionOf(superBlock);
  return superBlock.isRenewing ? region : newestLap(region, ports);
}

async function readNewest(superBlock: SuperBlock, ports: IoPorts): Promise<CommitRecord> {
  return readRecordToRenew(await regionToRenew(superBlock, ports), ports);
}

/** The process of an interrupted renewal. Its late writes would damage the new generation. */
function formerRenewer({ renewer, renewerProcess }: SuperBlock): Suspect {
  return { rid: renewer, name: "an interrupted renewal", address: "", process: renewerProcess };
}

/** The processes that the volume records, divided by whether their end is confirmed. */
async function suspectsOf(
  record: CommitRecord,
  device: BlockDevice,
  region: QuorumRegion,
): Promise<{ readonly possible: readonly Suspect[]; readonly confirmed: ReadonlySet<bigint> }> {
  const state = VolumeState.decode(record.payload);
  const members = new MemberRecords(new BTree(state.membersRoot, new NodeStore(device, region.fsid)));
  const suspects = new Map<bigint, Suspect>();
  const confirmed = new Set<bigint>();
  for (const [rid, { name, address, process }] of await members.list())
    suspects.set(rid, { rid, name, address, process });
  for (const [rid, { name, address, process, evidence }] of await members.owners()) {
    if (evidence.kind === "none") suspects.set(rid, { rid, name, address, process });
    else confirmed.add(rid);
  }
  // Servers that no member record tells of: they died before their own member had joined.
  const servers = state.orphans.filter(({ isDrained }) => !isDrained).map(({ owner }) => owner);
  if (!state.isResigned) servers.push(record.writer);
  for (const rid of servers) {
    if (suspects.has(rid) || confirmed.has(rid)) continue;
    const { process, address } =
      rid === record.writer ? { process: state.server, address: record.address } : { ...NOBODY_KNOWN };
    suspects.set(rid, { rid, name: "", address, process });
  }
  return { possible: [...suspects.values()], confirmed };
}

/** The suspects that may still write. */
async function unconfirmed(
  suspects: readonly Suspect[],
  { device, processes, fenceAgent, fenced, signal }: RenewOptions,
): Promise<readonly Suspect[]> {
  const judge = ownProcess(processes, device);
  const left: Suspect[] = [];
  for (const suspect of suspects) {
    const { rid, address, process } = suspect;
    if (fenced.has(rid) || (await isProvenGone(processes, judge, suspect))) continue;
    const target = { rid, address, process, reason: "the term slots are to be renewed" };
    if (fenceAgent === undefined || !(await isFenced(fenceAgent, target, signal))) left.push(suspect);
  }
  return left;
}

async function isFenced(agent: FenceAgent, target: FenceTarget, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return false;
  const { answer, cancel } = agent.fence(target);
  const unwatch = onAbort(signal, cancel);
  try {
    const { rid, isConfirmed } = await answer;
    return isConfirmed && rid === target.rid;
  } finally {
    unwatch();
  }
}

/** Writes both copies, each durable before the other. */
async function writeSupers(
  device: BlockDevice,
  superBlock: SuperBlock,
  order: "first-copy-first" | "first-copy-last",
): Promise<void> {
  const copies = sealSuper(superBlock);
  for (const { address, block } of order === "first-copy-first" ? copies : copies.toReversed())
    await device.write(blockOffset(address), block, { isDurable: true });
}

function asSuspect({ rid, address }: { readonly rid: bigint; readonly address: string }): Suspect {
  return { rid, name: "", address, process: NOBODY_KNOWN.process };
}

const NOBODY_KNOWN: { readonly process: ProcessRecord; readonly address: string } = {
  process: ownProcess(undefined, { isLocal: false }),
  address: "",
};
