/*
 * Renewal of the term slots, off line: what `holdfast renew` does.
 *
 * A renewal is unsafe while another process may still write to the slots: a late write would land on blocks of the new
 * generation. So it is refused while a voter is alive, or while the volume records a process whose end is not confirmed. Silence
 * is no confirmation. An end is confirmed by evidence on the volume, by the absence of a process of this host, by the fence
 * agent, or by the operator. The renewal records these ends, and makes spares if there are none (renewed-state.ts).
 *
 * The super block is written twice. The first write marks the renewal as under way and names its process; the second marks it as
 * done. In between, the volume cannot be opened. Readers use the first copy of the super block, so that copy is written first at
 * the start and last at the end. While it says "under way", the renewal can be run again; repeating a finished step changes nothing.
 */
import {
  type BlockDevice,
  blockOffset,
  CancelledError,
  type Clock,
  defer,
  type FenceAgent,
  type FenceTarget,
  hexId,
  HoldfastError,
  type Processes,
  onAbort,
} from "@holdfast/environment/internal";
import {
  areTermsUsedUp,
  type CommitRecord,
  CorruptionError,
  firstTerm,
  type IoPorts,
  lastTerm,
  newestLap,
  nextGeneration,
  type QuorumRegion,
  readNewestRecord,
  readRecordToRenew,
  renewQuorum,
} from "@holdfast/quorum/internal";
import { currentBootOf, wouldCutOff } from "./fenced-host.ts";
import { VOLUME_FORMAT_HASH } from "./formats.ts";
import { grownLayout } from "./geometry.ts";
import { recordedWriters, type Suspect } from "./recorded-writers.ts";
import { type EvidenceKind, wallTime } from "./records/owner-record.ts";
import { fenceRemedy, growCommand, renewCommand } from "./remedies.ts";
import { renewedState, type TermRenewalSource } from "./renewed-state.ts";
import { layoutFor, type VolumeLayout } from "./layout.ts";
import { livingVoters, type WatchPorts } from "./living-voters.ts";
import { NodeBatch, NodeStore } from "./node-store.ts";
import { isProvenGone, NO_PROCESS, ownProcess, willSeeEnd } from "./process-record.ts";
import { quorumRegionOf } from "./quorum-region.ts";
import { takeRenewalTicket } from "./renewal-ticket.ts";
import { readSuperToRenew, sealSuper, type SuperBlock } from "./super-block.ts";
import { canOpen } from "./spares.ts";
import { VolumeState } from "./volume-state.ts";

/** The renewing process, and what it knows of the others. */
export interface RenewOptions extends Pick<WatchPorts, "wakeVoters"> {
  /** The volume. No other process on this host should have it open. */
  readonly device: BlockDevice;
  readonly clock: Clock;
  /** Identity of the renewer: random, not 0, new each time. */
  readonly rid: bigint;
  /** Knows of processes of this host. */
  readonly processes?: Processes;
  /** Is asked about each process whose end has no other evidence. */
  readonly fenceAgent?: FenceAgent;
  /** The machine id of this host. */
  readonly machineId?: string;
  /** Members of which the operator says that they can never write again. */
  readonly fenced: ReadonlySet<bigint>;
  /** Gives up asking the agent. */
  readonly signal: AbortSignal;
  /** True if no operator is present. A new renewal then needs used-up terms or spares, and a ticket that excludes other renewers. */
  readonly isUnattended?: boolean;
}

/** The result of a renewal of the term slots. */
export interface RenewReport {
  readonly fsid: bigint;
  readonly generation: number;
  /** The first of the terms that exist after the renewal. This term is already used. */
  readonly firstTerm: bigint;
  readonly lastTerm: bigint;
  /** True if this renewal resumed an interrupted one. */
  readonly wasResumed: boolean;
  /** Ids in `fenced` that the volume does not record. Empty if an interrupted renewal was resumed, because that renewal knew them. */
  readonly strangers: readonly bigint[];
}

const REASONS = {
  alive: "while these are alive and voting: stop every member, then try again: ",
  unconfirmed: "while these are not confirmed dead: ",
  renewing: "by two processes at once: wait until this one is done: ",
  "renewing-elsewhere":
    'by two processes at once: wait until this one is done; if it has died, make sure that it can never write to the device again, then try again with "--fenced RID": ',
  worn: 'automatically any more, since too many renewals were interrupted, or blocks for them cannot be read: run "holdfast renew" while nothing else has the volume open',
} as const;

/** The term slots cannot be renewed now. */
export class RenewRefusedError extends HoldfastError<
  "ERR_HOLDFAST_RENEW_REFUSED",
  { readonly members: string }
> {
  static override readonly name: string = "RenewRefusedError";

  /** The processes that prevent the renewal. */
  readonly suspects: readonly Suspect[];
  /** True if one of the suspects is already renewing the term slots. */
  readonly isUnderWay: boolean;
  /** True if waiting does not help: the death of the suspects must be confirmed. */
  readonly needsConfirmation: boolean;

  /**
   * @param strangers - Ids that were given as fenced, but are unknown to the volume. Usually they are mistyped.
   * @param command - The command that renews the terms once the suspects are dead.
   */
  constructor(
    suspects: readonly Suspect[],
    why: keyof typeof REASONS,
    strangers: readonly bigint[] = [],
    command?: string,
  ) {
    const members = suspects
      .map(({ rid, name }) => `${hexId(rid)}${name === "" ? "" : ` (${name})`}`)
      .join(", ");
    const unknown =
      strangers.length === 0
        ? ""
        : `; unknown to the volume, but given as fenced: ${strangers.map(hexId).join(", ")}`;
    const remedy =
      command === undefined
        ? ""
        : `; make sure that each can never write to the device again, then run "${command}"`;
    super(
      "ERR_HOLDFAST_RENEW_REFUSED",
      "conflict",
      `the terms cannot be renewed ${REASONS[why]}${members}${remedy}${unknown}`,
      {
        members,
      },
    );
    this.suspects = suspects;
    this.needsConfirmation = why === "unconfirmed";
    this.isUnderWay = why === "renewing" || why === "renewing-elsewhere";
  }
}

/** The terms are renewed, but the volume is not ready for a server. */
export class RenewIncompleteError extends HoldfastError<
  "ERR_HOLDFAST_RENEW_INCOMPLETE",
  { readonly device: string }
> {
  static override readonly name: string = "RenewIncompleteError";

  constructor(device: string, reason: string, options?: ErrorOptions) {
    const message = `the terms of ${device} are renewed, but ${reason}`;
    super("ERR_HOLDFAST_RENEW_INCOMPLETE", "conflict", message, { device }, options);
  }
}

/**
 * Starts the term slots of a volume afresh. Terms go on rising. It resolves only after reading back a record from which a server can start.
 *
 * @throws {@link RenewIncompleteError} `ERR_HOLDFAST_RENEW_INCOMPLETE` when that record has no spare, or lacks the evidence.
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
  const isAsked = !isUnattended || superBlock.isRenewing;
  if (!isAsked && !(await needsRenewal(superBlock, { device, clock })))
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
      ? await renewSlots(options, {
          ...before,
          strangers: before.strangers.filter((rid) => !ticket.passed.has(rid)),
        })
      : undefined;
  } finally {
    await ticket.giveBack();
  }
}

/** True if the volume has no term or no spare for another server. */
export async function needsRenewal(superBlock: SuperBlock, ports: IoPorts): Promise<boolean> {
  if (await areTermsUsedUp(regionOf(superBlock), ports)) return true;
  const record = await readNewestRecord(regionOf(superBlock), ports);
  return record !== undefined && !canOpen(VolumeState.decode(record.payload));
}

/** The volume as it is to be renewed. */
interface BeforeRenewal {
  readonly superBlock: SuperBlock;
  /** Undefined if a renewal is to go on. */
  readonly record: CommitRecord | undefined;
  readonly strangers: readonly bigint[];
  /** How the end of each suspect is confirmed. */
  readonly evidence: ReadonlyMap<bigint, EvidenceKind>;
}

/** Checks that no other process can still write to the slots. @throws {@link RenewRefusedError} */
async function lookAt(options: RenewOptions, superBlock: SuperBlock): Promise<BeforeRenewal> {
  const { device, clock } = options;
  const region = regionOf(superBlock);
  const voters = await livingVoters(region, options);
  if (voters.length > 0) throw new RenewRefusedError(voters.map(asSuspect), "alive");
  const record = superBlock.isRenewing ? undefined : await readNewest(superBlock, { device, clock });
  const { possible, confirmed } =
    record === undefined
      ? { possible: [formerRenewer(superBlock)], confirmed: options.fenced }
      : await recordedWriters(record, new NodeStore(device, region.fsid));
  const known = new Set([...confirmed, ...possible.map((suspect) => suspect.rid)]);
  const strangers = [...options.fenced].filter((fenced) => !known.has(fenced));
  const evidence = await evidenceOf(possible, options);
  const suspects = possible.filter(({ rid }) => !evidence.has(rid));
  if (suspects.length === 0) return { superBlock, record, strangers, evidence };
  const given = [...options.fenced].filter((rid) => known.has(rid));
  const command = renewCommand(device.url, [...given, ...suspects.map(({ rid }) => rid)]);
  throw new RenewRefusedError(suspects, "unconfirmed", strangers, command);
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
  const outcome = await takeRenewalTicket({
    device,
    clock,
    fsid,
    generation: generation + 1,
    rid,
    process,
    isGone: async (holder) => {
      const isGone = (await evidenceOf([{ ...holder, name: "", address: "" }], options)).size > 0;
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

async function renewSlots(options: RenewOptions, before: BeforeRenewal): Promise<RenewReport> {
  const { device, clock, rid, processes } = options;
  const { superBlock, strangers } = before;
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
  const isEndless = superBlock.formatVersion > 1;
  const outcome: { damage?: Error } = {};
  const renewed = async (payload: Uint8Array, record: CommitRecord): Promise<Uint8Array> => {
    const term = firstTerm(nextGeneration(region));
    const batch = new NodeBatch(device, { fsid: region.fsid, term, writer: rid });
    let changed: Uint8Array;
    try {
      changed = await stateAfter(record, { ...options, before, batch, seq: term << 40n });
    } catch (error) {
      // A tree that cannot be read must not keep the renewal from ending: the volume could not even be read until then.
      if (!(error instanceof HoldfastError) || error instanceof CancelledError) throw error;
      outcome.damage = error;
      return payload;
    }
    await batch.write();
    return changed;
  };
  const first = await renewQuorum(region, { device, clock }, renewed, isEndless);
  const { generation, termBase } = nextGeneration(region);
  const done = { ...renewing, generation, termBase, isRenewing: false };
  await writeSupers(device, done, "first-copy-last");
  const { damage } = outcome;
  if (damage !== undefined)
    throw new RenewIncompleteError(device.url, `its trees cannot be read: ${damage.message}`, {
      cause: damage,
    });
  await checkRenewed(first, { device, before });
  return reportOf(done, { wasResumed: superBlock.isRenewing, strangers });
}

/** The payload that follows `record`. Only processes with evidence count as dead: one may have been elected since the first look. */
async function stateAfter(
  record: CommitRecord,
  options: RenewOptions & Pick<TermRenewalSource, "batch" | "seq"> & { readonly before: BeforeRenewal },
): Promise<Uint8Array> {
  const { device, clock, before, batch, seq } = options;
  const nodes = new NodeStore(device, before.superBlock.fsid);
  const { possible, confirmed } = await recordedWriters(record, nodes);
  const evidence = before.record === undefined ? await evidenceOf(possible, options) : before.evidence;
  const atMs = wallTime(clock.wallMs());
  const ends = possible.flatMap((suspect) => {
    const kind = evidence.get(suspect.rid);
    return kind === undefined ? [] : [{ ...suspect, evidence: { kind, by: "a renewal", atMs } }];
  });
  const { addedBlocks } = VolumeState.decode(record.payload);
  const { dataBlock, dataCount } = grownLayout(layoutOf(before.superBlock), addedBlocks);
  const data = { start: dataBlock, lengthBlocks: Number(dataCount) };
  return await renewedState({ record, nodes, data, ends, confirmed, batch, seq });
}

/** @throws {@link RenewIncompleteError} unless a server can start from `record`, and finds the evidence there. */
async function checkRenewed(
  record: CommitRecord,
  { device, before }: { readonly device: BlockDevice; readonly before: BeforeRenewal },
): Promise<void> {
  // The next generation was in use already.
  if (record.writer !== 0n) return;
  const { possible } = await recordedWriters(record, new NodeStore(device, before.superBlock.fsid));
  const isRecorded = possible.every(({ rid }) => !before.evidence.has(rid));
  if (isRecorded && canOpen(VolumeState.decode(record.payload))) return;
  const { url, sizeBytes } = device;
  const reason = possible.every(({ rid }) => before.evidence.has(rid))
    ? `it has no run of unused blocks for a server: run "${growCommand(url, sizeBytes)}"`
    : `no server can start: ${fenceRemedy(url)}`;
  throw new RenewIncompleteError(url, reason);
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

/** How the end of each suspect is confirmed. Those that may still write are left out. */
async function evidenceOf(
  suspects: readonly Suspect[],
  { device, processes, fenceAgent, fenced, signal, machineId: ownId = "" }: RenewOptions,
): Promise<ReadonlyMap<bigint, EvidenceKind>> {
  const judge = ownProcess(processes, device);
  const own = { process: judge, machineId: ownId };
  const evidence = new Map<bigint, EvidenceKind>();
  for (const suspect of suspects) {
    const { rid, address, process, machineId = "", fenceTag: tag = "" } = suspect;
    const host = { process, machineId };
    const currentBootId = currentBootOf(host, [own]);
    const isTagInUse = tag !== "" && tag === fenceAgent?.tag;
    const target = {
      rid,
      address,
      ...host,
      currentBootId,
      tag,
      isTagInUse,
      reason: "the term slots are to be renewed",
    };
    const mayAsk = fenceAgent !== undefined && !wouldCutOff(fenceAgent, host, own);
    if (fenced.has(rid)) evidence.set(rid, "operator");
    else if (await isProvenGone(processes, judge, suspect)) evidence.set(rid, "process");
    else if (mayAsk && (await isFenced(fenceAgent, target, signal))) evidence.set(rid, "agent");
  }
  return evidence;
}

async function isFenced(agent: FenceAgent, target: FenceTarget, signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return false;
  const { answer, cancel } = agent.fence(target);
  using _ = defer(onAbort(signal, cancel));
  const { rid, isConfirmed } = await answer;
  return isConfirmed && rid === target.rid;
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
  return { rid, name: "", address, process: NO_PROCESS };
}
