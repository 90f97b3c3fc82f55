/*
 * Implements `holdfast fence`: an operator confirms that processes have ended, in any state of the volume.
 *
 * The requests are sent before joining, since a journal may not fit. If no server runs, this process becomes one, with borrowed blocks if
 * there is no spare. If no term is left either, it renews the terms first.
 */
import { type Processes, type Random, sleep } from "@holdfast/environment";
import { JournalDamagedError } from "@holdfast/item-store";
import { TermsExhaustedError } from "@holdfast/quorum";
import { NoSpareError } from "@holdfast/server";
import {
  Command,
  DEFAULT_MEMBER_TIMING,
  FenceReply,
  fenceRefused,
  FenceRefusedError,
  FenceRequest,
  NoSpaceError,
  OperationRefusedError,
  renewVolume,
} from "@holdfast/volume/internal";
import type { Member } from "../wiring/member.ts";
import type { FirstFences, OpenMemberOptions } from "../wiring/member-options.ts";
import { type DevicePorts, isAbsent, unconfirmedEnds, type UnconfirmedProcess } from "./unconfirmed-ends.ts";

/** Selects the processes to fence. `absent` and `host` skip processes that vote, serve, are connected, or live on this host. */
export type EndsChoice =
  | { readonly type: "absent" }
  | { readonly type: "host"; readonly hostName: string }
  | { readonly type: "member"; readonly rid: bigint; readonly isForced: boolean };

/** Options of {@link confirmEnds}. */
export interface ConfirmEndsOptions extends DevicePorts {
  readonly random: Random;
  readonly processes?: Processes;
  readonly choice: EndsChoice;
  /** The operator's name, for display. */
  readonly operator: string;
  /** True for a process that has ended, and is not merely cut off. Its locks then do not wait for its lease. */
  readonly hasEnded?: (rid: bigint) => boolean;
  /** Opens the volume as a voter, adding these options to the caller's own. */
  readonly open: (
    options: Pick<OpenMemberOptions, "fencesFirst" | "votes">,
  ) => Promise<Pick<Member, "fence" | "close">>;
  /** How long living members get to find a new server, in milliseconds. */
  readonly recoveryMs?: number;
  readonly signal: AbortSignal;
}

/** A process whose end is confirmed. */
export interface FencedProcess extends Omit<UnconfirmedProcess, "isMember" | "isVoting"> {
  /** True if it had to be evicted. */
  readonly wasMember: boolean;
  /** False if its blocks come back only when there is room to replay its journal. */
  readonly isReleased: boolean;
}

/** The result of {@link confirmEnds}. */
export interface EndsReport {
  readonly fenced: readonly FencedProcess[];
  /** The selected processes that turned out to be alive. */
  readonly living: readonly UnconfirmedProcess[];
  /** Why the volume still admits no member; undefined if this process has joined and left. */
  readonly shortage: NoSpaceError | JournalDamagedError | undefined;
}

/** This many requests are in flight at a time, so that they share commits and the wait for leases. */
const REQUESTS_AT_ONCE = 64;

/** The processes of a choice, living ones included. */
export function chosenOf(
  processes: readonly UnconfirmedProcess[],
  choice: EndsChoice,
): readonly UnconfirmedProcess[] {
  switch (choice.type) {
    case "absent":
      return processes;
    case "host":
      return processes.filter(({ hostName }) => hostName === choice.hostName);
    case "member": {
      const { rid } = choice;
      // Ask even for a rid that the device does not list: the server may know it.
      const unknown = { rid, name: "", hostName: "", pid: 0, blocks: 0, isMember: false, isVoting: false };
      return [processes.find((process) => process.rid === rid) ?? unknown];
    }
  }
}

/**
 * Declares that the chosen processes can never write again, and has their blocks released.
 *
 * @throws {@link FenceRefusedError} when a single member is connected, serves, or is unknown.
 * @throws {@link RenewRefusedError} when no server can start while other processes are unconfirmed; any error of `open`.
 */
export async function confirmEnds(options: ConfirmEndsOptions): Promise<EndsReport> {
  const { processes, hasVoters } = await unconfirmedEnds(options);
  const fences = new Fences(options, chosenOf(processes, options.choice));
  const open = (): Promise<EndsReport["shortage"]> => fences.send(hasVoters ? {} : { votes: 1 });
  let shortage: EndsReport["shortage"];
  try {
    shortage = await open();
  } catch (error) {
    if (!(error instanceof TermsExhaustedError) && !(error instanceof NoSpareError)) throw error;
    await renewVolume({ ...options, rid: options.random.u64() | 1n, fenced: fences.fenced });
    fences.renewed();
    shortage = await open();
  }
  return { ...fences.report(), shortage };
}

/** The requests of one confirmation, and their outcomes. */
class Fences {
  readonly #options: ConfirmEndsOptions;
  readonly #chosen: readonly UnconfirmedProcess[];
  /** The processes for which a fence request is sent. */
  readonly #asked: readonly UnconfirmedProcess[];
  readonly #done: Map<bigint, FencedProcess> = new Map();
  readonly #refusals: Map<bigint, FenceRefusedError> = new Map();

  constructor(options: ConfirmEndsOptions, chosen: readonly UnconfirmedProcess[]) {
    this.#options = options;
    this.#chosen = chosen;
    this.#asked = options.choice.type === "member" ? chosen : chosen.filter(isAbsent);
  }

  /** The processes whose blocks may be used before a server has answered. */
  get fenced(): ReadonlySet<bigint> {
    return new Set(this.#asked.filter(({ isVoting }) => !isVoting).map(({ rid }) => rid));
  }

  /** Sends the requests, joins, and leaves. Resolves with the error if there is no room to join, or a journal needs a repair first. */
  async send(votes: Pick<OpenMemberOptions, "votes">): Promise<EndsReport["shortage"]> {
    const { open, operator, signal } = this.#options;
    let hasAsked = false;
    const ask: FirstFences["ask"] = async (request) => {
      await this.#askFirst(request);
      hasAsked = true;
    };
    const fencesFirst: FirstFences = { fenced: this.fenced, ask };
    let member: Pick<Member, "fence" | "close">;
    try {
      member = await open({ ...votes, fencesFirst });
    } catch (error) {
      if (error instanceof NoSpaceError || (error instanceof JournalDamagedError && hasAsked)) return error;
      throw error;
    }
    try {
      // A server replays journals only when its own member has joined.
      const waiting = this.#asked.filter(({ rid }) => this.#done.get(rid)?.isReleased === false);
      await this.#each(waiting, (rid) => member.fence(rid, { operator, signal }));
    } finally {
      await member.close();
    }
    return undefined;
  }

  /**
   * Marks the processes as fenced after a renewal. The renewal has recorded their ends, so the next server may release their blocks
   * unasked.
   */
  renewed(): void {
    for (const process of this.#asked.filter(({ blocks }) => blocks > 0))
      this.#done.set(process.rid, fencedOf(process, { wasMember: process.isMember, isReleased: false }));
  }

  /** @throws {@link FenceRefusedError} for a single member. */
  report(): Omit<EndsReport, "shortage"> {
    const [refusal] = this.#refusals.values();
    if (refusal !== undefined && this.#options.choice.type === "member") throw refusal;
    const isRefused = (rid: bigint): boolean =>
      this.#refusals.has(rid) && !isUnknown(this.#refusals.get(rid));
    const isLiving = (process: UnconfirmedProcess): boolean =>
      !this.#done.has(process.rid) && (!isAbsent(process) || isRefused(process.rid));
    return {
      fenced: this.#chosen.flatMap(({ rid }) => this.#done.get(rid) ?? []),
      living: this.#chosen.filter(isLiving),
    };
  }

  async #askFirst(request: Parameters<FirstFences["ask"]>[0]): Promise<void> {
    const { clock, choice, operator, signal, recoveryMs = DEFAULT_MEMBER_TIMING.recoveryMs } = this.#options;
    const isForced = choice.type === "member" && choice.isForced;
    const open = this.#asked.filter(({ rid }) => this.#done.get(rid)?.isReleased !== true);
    // Give living members time to connect: a new server refuses to fence a member only once that member has connected.
    if (!isForced && open.some(({ isMember }) => isMember)) await sleep(clock, recoveryMs, signal);
    await this.#each(open, async (rid) => {
      const hasEnded = this.#options.hasEnded?.(rid);
      try {
        return FenceReply.decode(
          await request(Command.fence, FenceRequest.encode({ rid, isForced, hasEnded, operator })),
        );
      } catch (error) {
        throw (error instanceof OperationRefusedError ? fenceRefused(rid, error) : undefined) ?? error;
      }
    });
  }

  async #each(
    processes: readonly UnconfirmedProcess[],
    fence: (rid: bigint) => Promise<FenceReply>,
  ): Promise<void> {
    for (let from = 0; from < processes.length; from += REQUESTS_AT_ONCE) {
      const some = processes.slice(from, from + REQUESTS_AT_ONCE);
      await Promise.all(some.map((process) => this.#note(process, fence(process.rid))));
    }
  }

  async #note(process: UnconfirmedProcess, asked: Promise<FenceReply>): Promise<void> {
    const { rid } = process;
    const before = this.#done.get(rid);
    try {
      const { blocks, wasMember } = await asked;
      const isReleased = blocks > 0 || !wasMember;
      const held = { ...process, blocks: blocks > 0 ? blocks : process.blocks };
      this.#done.set(rid, fencedOf(held, { wasMember: wasMember || before?.wasMember === true, isReleased }));
      this.#refusals.delete(rid);
    } catch (error) {
      if (!(error instanceof FenceRefusedError)) throw error;
      // The volume listed this process a moment ago. If the server no longer knows it, the server has found evidence itself, or an
      // earlier answer was lost.
      const isReleased = isUnknown(error) && process.blocks > 0;
      if (isReleased) this.#done.set(rid, fencedOf(process, { wasMember: process.isMember, isReleased }));
      else this.#refusals.set(rid, error);
    }
  }
}

function isUnknown(refusal: FenceRefusedError | undefined): boolean {
  return refusal?.code === "ERR_HOLDFAST_FENCE_UNKNOWN";
}

function fencedOf(
  { rid, name, hostName, pid, blocks }: UnconfirmedProcess,
  outcome: Pick<FencedProcess, "wasMember" | "isReleased">,
): FencedProcess {
  return { rid, name, hostName, pid, blocks, ...outcome };
}
